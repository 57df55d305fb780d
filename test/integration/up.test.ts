/**
 * `ensemble up` and `ensemble server` as a user runs them: the real command, real servers, on
 * ports that happen to be free.
 */
import { existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { connect as openSocket } from "node:net";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { formatHost } from "../../src/base/index.ts";
import { SECOND_LOOPBACK } from "../support/network/second-loopback.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { SLOW } from "../support/scale.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { connect } from "../support/strict-client.ts";
import { allowExit } from "../support/processes/exit-watch.ts";
import { ANY_PORTS, CommandRun, type ShownMember } from "./support/command-run.ts";

const YAML = "apiVersion: ensemble.dev/v1\nkind: Ensemble\nmetadata: {name: demo}\n";

function folderWith(yaml: string): string {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "e.yaml"), yaml);
  return folder;
}

async function fourLetterWord(port: number, word: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let reply = "";
    const socket = openSocket(port, "127.0.0.1", () => socket.write(word));
    socket.on("data", (chunk) => (reply += chunk.toString()));
    socket.on("error", reject);
    socket.on("close", () => resolve(reply));
  });
}

describe("ensemble up", () => {
  test("checks a shipped example without a trace, and runs it", SLOW, async () => {
    const folder = folderWith(readFileSync("manifests/examples/three.yaml", "utf8"));
    const check = CommandRun.up(folder, "--check");
    expect(await check.exit).toBe(0);
    expect(check.output).toContain("e.yaml is valid. Ensemble default/three: 3 members");
    expect(readdirSync(folder)).toEqual(["e.yaml"]);
    const run = CommandRun.up(folder, ...ANY_PORTS);
    expect(await run.members()).toHaveLength(3);
    expect(run.output.match(/^Ignored outside Kubernetes: .*spec\.resources/gmu)).toHaveLength(1);
  });

  test("serves, survives the death of its leader, stops at Ctrl-C and starts again", async () => {
    // Only the kill may replace the leader.
    const folder = folderWith(`${YAML}spec: {config: {ensemble.election.timeout: 10000}}`);
    const first = CommandRun.up(folder, ...ANY_PORTS);
    const members = await first.members();
    expect(members.map(({ id }) => id)).toEqual([1, 2, 3]);
    expect(members.map(({ role }) => role).sort()).toEqual(["follower", "follower", "leader"]);
    const addresses = members.map(({ port }) => `127.0.0.1:${port}`).join(",");
    expect(first.output).toContain(`Connection string: ${addresses}\n`);
    expect(await fourLetterWord(members[0]!.port, "ruok")).toBe("imok");
    // One line of another form makes telegraf discard all.
    const mntr = (await fourLetterWord(members[0]!.port, "mntr")).trimEnd().split("\n");
    expect(mntr.filter((line) => !/^zk_\w[\w.-]*\t[\w.-]+/u.test(line))).toEqual([]);
    expect(mntr.join()).toMatch(/zk_avg_fsynctime\t.*zk_fsynctime_count\t/u);

    const leader = members.find(({ role }) => role === "leader")!;
    const client = await connect(addresses);
    await client.create("/kept", Buffer.from("before the leader died"));
    await client.close();
    const seen = first.output.length;
    allowExit("SIGKILL");
    process.kill(leader.pid, "SIGKILL");
    await first.match(
      new RegExp(`Member ${leader.id} exited unexpectedly \\(SIGKILL\\)`, "u"),
      seen,
    );
    await first.match(/Member \d is leader|Quorum restored/u, seen);
    await first.match(new RegExp(`Member ${leader.id} is follower`, "u"), seen);

    first.child.kill("SIGINT");
    expect(await first.exit).toBe(0);
    expect(first.output).toMatch(/Stopped; the data stays in data\/default\/demo\n$/u);
    for (const { pid } of members) expect(() => process.kill(pid, 0)).toThrow();

    const second = CommandRun.up(folder);
    expect((await second.members()).map(({ port }) => port)).toEqual(
      members.map(({ port }) => port),
    );
    const again = await connect(addresses);
    expect(Buffer.from((await again.getData("/kept")).data ?? []).toString()).toBe(
      "before the leader died",
    );
    await again.close();
    second.child.kill("SIGTERM");
    expect(await second.exit).toBe(0);
  });

  test(
    "moves to another address and admin port, and prints events for programs",
    SLOW,
    async () => {
      const folder = folderWith(`${YAML}spec: {replicas: 1}`);
      const first = CommandRun.up(folder, ...ANY_PORTS);
      const [{ port }] = (await first.members()) as [ShownMember];
      first.child.kill("SIGINT");
      await first.exit;

      const [adminPort] = await findFreePorts(1);
      const flags = ["--json", "--host", SECOND_LOOPBACK, "--admin-port-base", String(adminPort)];
      const run = CommandRun.up(folder, ...flags);
      const [serving] = await run.match(/^.*"event":"serving".*\n/mu);
      const host = formatHost(SECOND_LOOPBACK);
      const [clientAddress, adminAddress] = [`${host}:${port}`, `${host}:${adminPort}`];
      expect(JSON.parse(serving)).toMatchObject({
        connectionString: clientAddress,
        members: [{ id: 1, role: "leader", clientAddress, adminAddress, pid: expect.any(Number) }],
      });
      expect((await fetch(`http://${adminAddress}/commands/ruok`)).status).toBe(200);
      await expect(fourLetterWord(port, "ruok")).rejects.toThrow("ECONNREFUSED");
      writeFileSync(join(folder, "e.yaml"), `${YAML}spec: {replicas: 1, observers: 1}`);
      await run.match(/"event":"membersChanged"/u);
      const client = await connect(clientAddress);
      const lines = String((await client.getData("/zookeeper/config")).data).split("\n");
      const line = expect.stringMatching(/=127\.0\.0\.1:.*;(?:127\.0\.0\.2|\[[0:]+1\]):/u);
      expect(lines.slice(0, 2)).toEqual([line, line]);
      await client.close();
      run.child.kill("SIGINT");
      expect(await run.exit).toBe(0);
      const events = run.output
        .trimEnd()
        .split("\n")
        .map((text): unknown => JSON.parse(text));
      expect([events[0], events.at(-1)]).toMatchObject([
        { event: "starting" },
        { event: "stopped" },
      ]);
    },
  );

  test("writes each member's log as JSON lines", SLOW, async () => {
    const folder = folderWith(`${YAML}spec: {replicas: 1}`);
    const run = CommandRun.up(folder, ...ANY_PORTS, "--data-dir", "here");
    await run.members();
    run.child.kill("SIGINT");
    expect(await run.exit).toBe(0);
    const lines = readFileSync(join(folder, "here/member-1/server.log"), "utf8").trimEnd();
    for (const line of lines.split("\n")) {
      expect(JSON.parse(line)).toMatchObject({
        time: expect.any(String),
        level: expect.any(String),
      });
    }
  });

  test("leaves no server running when it is killed itself", SLOW, async () => {
    const folder = folderWith(`${YAML}spec: {replicas: 1}`);
    const run = CommandRun.up(folder, ...ANY_PORTS);
    const [member] = await run.members();
    run.child.kill("SIGKILL");
    await run.exit;
    // The next run waits until the member of the last run has released its port.
    const again = CommandRun.up(folder);
    const [successor] = await again.members();
    expect(successor).toMatchObject({ port: member!.port });
    expect(successor!.pid).not.toBe(member!.pid);
    again.child.kill("SIGINT");
    expect(await again.exit).toBe(0);
  });

  test.each([
    ["no such file", null, [], "Cannot read e.yaml: no such file"],
    ["bad YAML", "a: [1", [], /^ensemble: e\.yaml:\d+:\d+: invalid YAML: .+$/u],
    [
      "an unknown field",
      `${YAML}spec: {replica: 3}`,
      [],
      "e.yaml: spec.replica: unknown field; did you mean 'replicas'?",
    ],
    [
      "a field that is for Kubernetes",
      `${YAML}spec: {paused: true}`,
      [],
      "e.yaml: spec.paused: not supported by 'ensemble up' yet; remove it",
    ],
    [
      "an unknown setting",
      `${YAML}spec: {config: {tickTme: 3}}`,
      [],
      "e.yaml: spec.config.tickTme: unknown setting; did you mean 'tickTime'?",
    ],
    [
      "another kind",
      YAML.replace("kind: Ensemble", "kind: Pod"),
      [],
      "e.yaml: kind: expected 'Ensemble', found \"Pod\"",
    ],
    ["a bad option", YAML, ["--client-port-base", "x"], "Expected a port, 0 to 65535."],
    ["a bad option", YAML, ["--host", "zk1"], "Expected an IP address of this machine"],
    ["no room", YAML, ["--admin-port-base", "65535"], "--admin-port-base: expected room for 3"],
    ["no folder", YAML, ["--data-dir", ""], "Expected a directory."],
    ["a file in the way", YAML, ["--data-dir", "e.yaml/data"], /Cannot create .*not a directory/u],
  ])("refuses %s with a one-line error", SLOW, async (what, yaml, flags, message) => {
    const folder = yaml === null ? temporaryFolder() : folderWith(yaml);
    const run = CommandRun.up(folder, ...flags);
    const isUsage = what === "a bad option" || what === "no folder";
    expect(await run.exit).toBe(isUsage ? 2 : 1);
    expect(run.output.trimEnd()).toMatch(message);
    expect(run.output).toMatch(/^ensemble: .+\n$/u);
    expect(readdirSync(folder)).toEqual(yaml === null ? [] : ["e.yaml"]);
  });

  test("refuses an unwritable folder with its owner and the remedy", SLOW, async () => {
    const folder = folderWith(YAML);
    mkdirSync(join(folder, "locked"), 0o500);
    // Root may write anywhere, unless it gives up that right.
    const limit = process.getuid?.() === 0 ? ["setpriv", "--bounding-set=-dac_override"] : [];
    const up = [ENTRY_POINT, "up", "e.yaml", "--no-console", ...ANY_PORTS, "--data-dir", "locked"];
    const [program = "", ...args] = [...limit, process.execPath, ...up];
    expect(await runCommand(program, args, { cwd: folder, allowFailure: true })).toEqual({
      exitCode: 1,
      stdout: "",
      stderr: expect.stringMatching(
        /^ensemble: Cannot lock .*locked: permission denied\nensemble: .* with mode 500, .*chmod.*\n$/u,
      ),
    });
  });
});

describe("ensemble server", () => {
  test(
    "runs a standalone server from a ZooKeeper configuration until it is asked to stop",
    SLOW,
    async () => {
      const folder = temporaryFolder();
      const [port] = await findFreePorts(1);
      writeFileSync(
        join(folder, "zoo.cfg"),
        `tickTime=2000\ndataDir=${folder}/data\nclientPort=${port}\nclientPortAddress=127.0.0.1\n`,
      );
      const run = new CommandRun(folder, "server", "zoo.cfg");
      let reply = "";
      while (!reply.includes("Mode:")) {
        reply = await fourLetterWord(port!, "srvr").catch(() => "");
        if (run.child.exitCode !== null) throw new Error(run.output);
        await new Promise((resolve) => setTimeout(resolve, 50));
      }
      expect(reply).toMatch(/^Mode: standalone$/mu);
      run.child.kill("SIGTERM");
      expect(await run.exit).toBe(0);
      expect(existsSync(join(folder, "data/version-2"))).toBe(true);
    },
  );

  test("refuses an invalid configuration with a one-line error", SLOW, async () => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, "zoo.cfg"), "dataDir=/x\ntickTime=soon\n");
    const run = new CommandRun(folder, "server", "zoo.cfg");
    expect(await run.exit).toBe(2);
    expect(run.output).toBe(
      "ensemble: zoo.cfg:2: tickTime: expected a whole number of ms, 1 or more, found 'soon'\n",
    );
  });
});
