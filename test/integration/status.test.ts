/** `ensemble status` and `ensemble top` on three real servers, while these fail one by one. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { askServer } from "../../src/admin/ask-word.ts";
import { explainNoServer } from "../../src/admin/connect-once.ts";
import { findMembers } from "../../src/admin/find-members.ts";
import type { Members } from "../../src/admin/member.ts";
import { registerAdminCommands } from "../../src/cli/admin/command.ts";
import { ZkError } from "../../src/client/index.ts";
import type { Load } from "../../src/diagnose/load/load-result.ts";
import { evaluateStatus } from "../../src/diagnose/status/evaluate-status.ts";
import { gatherStatus } from "../../src/diagnose/status/gather-status.ts";
import { Perms, formatHex, openAcl } from "../../src/wire/index.ts";
import { runCommands } from "../cli/support/run-commands.ts";
import { askAdminJson } from "../support/clients/admin-client.ts";
import { canHaveDiskFaults, diskFaultsIn } from "../support/disk-faults-library.ts";
import type { DiskFaults } from "../support/disk-faults-library.ts";
import { describeWithDiskFaults } from "../support/disk-faults.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { eventually } from "../support/eventually.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { CommandRun } from "./support/command-run.ts";
import { startLeader } from "./support/in-process-server.ts";

const patient = { timeoutMs: 30_000 };

let ensemble: TestEnsemble;
let adminPorts: number[];
let members: Members;
let faults: DiskFaults | undefined;

beforeAll(async () => {
  // No election starts by itself, however busy the machine is.
  const config = { syncLimit: 600, "4lw.commands.whitelist": "srvr", "admin.enableServer": true };
  ensemble = await TestEnsemble.layOut(3, config);
  adminPorts = await findFreePorts(3);
  faults = canHaveDiskFaults() ? diskFaultsIn(ensemble.member(1).folder) : undefined;
  for (const id of ensemble.ids) {
    const { zooCfgPath } = ensemble.member(id);
    const workers = id === 2 ? "ensemble.clientWorkers=1\n" : "";
    await appendFile(zooCfgPath, `admin.serverPort=${adminPorts[id - 1]}\n${workers}`);
    for (const other of ensemble.ids.map((each) => ensemble.member(each))) {
      const { client, quorum, election } = other.ports;
      await appendFile(
        zooCfgPath,
        `server.${other.id}=127.0.0.1:${quorum}:${election};127.0.0.1:${client}\n`,
      );
    }
    await ensemble.startServer(id, { env: faults?.env });
  }
  await ensemble.whenLed(ensemble.ids);
  await ensemble.whenServing();
  members = await findMembers(ensemble.connectString([1]), patient);
});

afterAll(() => ensemble.dispose());

function run(command: string, id: number, ...flags: string[]): CommandRun {
  return new CommandRun(".", command, "-s", ensemble.connectString([id]), "-t", "30000", ...flags);
}

function administer(command: string, ...words: string[]) {
  const servers = ["-s", ensemble.connectString([1]), "-t", "30000"];
  return runCommands([registerAdminCommands], [command, ...servers, ...words]);
}

async function statusNow(options = patient) {
  return evaluateStatus(await gatherStatus(members, options), "doctor");
}

test("status finds all servers from one, and ends with 0 when they are well", async () => {
  const status = run("status", 1, "--json");
  expect(await status.exit).toBe(0);
  expect(JSON.parse(status.output)).toMatchObject({
    state: "well",
    leader: await ensemble.whenLed(),
    mayFail: 1,
    members: ensemble.ids.map((id) => ({ id, name: ensemble.connectString([id]), lag: 0 })),
    // `mntr` is not allowed, so the latencies come from the admin ports.
    unknown: [],
  });
});

test("srvr more lists the members only to callers that could read them anyway", async () => {
  const configOf = async (settings: string) => {
    const port = await startLeader(`admin.enableServer=false\n${settings}`);
    const answer = await askServer({ host: "127.0.0.1", port }, patient);
    return answer.ok ? answer.value.config?.servers.size : answer;
  };
  const closed = "enforce.auth.enabled=true\nenforce.auth.schemes=digest\n";
  expect(await configOf("")).toBe(1);
  expect(await configOf(closed)).toBeUndefined();
  expect(await configOf(`${closed}4lw.commands.whitelist=conf`)).toBe(1);
});

test("traffic counts exactly, also behind a worker", async () => {
  const client = await connect(ensemble.connectString([2]));
  onTestFinished(() => client.close());
  await client.create("/exact", "x".repeat(1000));
  const ask = () => askAdminJson(adminPorts[1]!, "/commands/traffic");
  expect(await ask()).toMatchObject({ seconds: 0, server_id: 2 });
  await client.addWatch("/exact", () => undefined);
  await Promise.all([client.setData("/exact", "y".repeat(1000)), client.getData("/exact")]);
  await client.exists("/exact/a/b/c");
  let report: Record<string, unknown> = {};
  await eventually("a report", async () => (report = await ask())["seconds"] !== 0);
  expect(report).toMatchObject({
    exact: true,
    paths: [
      { path: "/exact", reads: 2, writes: 1, events: 1, bytes: expect.closeTo(2200, -2) },
      { path: "/exact/a/b", reads: 1, writes: 0 },
    ],
    sessions: [{ session_id_hex: formatHex(client.sessionId), reads: 3, writes: 1, watches: 1 }],
  });
});

/** Reads a path through server 3 until the test ends. */
async function hammer(path: string): Promise<string> {
  const client = await connect(ensemble.connectString([3]));
  let isOver = false;
  const reading = (async () => {
    while (!isOver) await client.exists(path);
  })();
  onTestFinished(async () => {
    isOver = true;
    await reading;
    await client.close();
  });
  return formatHex(client.sessionId);
}

test("top names the path and the client, on whichever server they are", async () => {
  const session = await hammer("/hot/a/b/c");
  const top = run("top", 1, "--json");
  const [line] = await top.match(/^\{.*"paths":\[\{"path":"\/hot.*\n/mu);
  const { clients, paths, unknown } = JSON.parse(line) as Load;
  expect(paths[0]).toMatchObject({ path: "/hot/a/b", writes: 0 });
  expect(clients[0]).toMatchObject({ session, server: ensemble.connectString([3]) });
  expect(unknown).toEqual([]);
  top.child.stdout?.destroy();
  expect(await top.exit).toBe(0);
});

test("top obeys its keys, and gives the terminal back", async () => {
  const top = `${process.execPath} ${ENTRY_POINT} top -s ${ensemble.connectString()} -t 30000`;
  const terminal = spawn("script", ["-qec", `${top}; echo code $?; stty -a`, "/dev/null"], {
    env: { ...process.env, TERM: "xterm", SHELL: "/bin/sh" },
  });
  onTestFinished(() => void terminal.kill());
  let text = "";
  terminal.stdout.on("data", (chunk: Buffer) => (text += chunk.toString()));
  const shows = (pattern: RegExp) => () => pattern.test(text.split("\x1b[H").at(-1) ?? "");
  await eventually("both tables", shows(/PATH.*CLIENT.*q quit/su));
  terminal.stdin.write("c");
  await eventually("only clients", shows(/^(?!.*PATH).*CLIENT.*q quit/su));
  terminal.stdin.write("q");
  await once(terminal, "close");
  expect(text.split("\x1b[?25h\x1b[?1049l")[1]).toMatch(/^code 0.* icanon .* echo /su);
});

test("lock says that its session has ended after end-session", async () => {
  const lock = run("lock", 2, "/ended", "--session-timeout", "60000");
  await lock.match(/^\d+\n/u);
  const [id = ""] = (await administer("sessions", "/ended")).lines[1]?.split(" ") ?? [];
  await administer("end-session", id);
  expect(await lock.exit).toBe(125);
  expect(lock.output).toContain("Lost '/ended': the session has ended (it expired, or an admin");
});

test("sessions finds the holder of a node, and end-session frees the node", async () => {
  const [holder, other] = await Promise.all(
    [3, 2].map((id) => connect(ensemble.connectString([id]))),
  );
  onTestFinished(async () => {
    await Promise.all([holder!.close(), other!.close()]);
  });
  await holder!.addAuth("digest", "eve\u202e:blue");
  await holder!.create("/held", "", { mode: "ephemeral" });
  const id = formatHex(holder!.sessionId);
  const row = new RegExp(`^${id} +127\\S+ +3 .* digest:eve\\\\u\\{202e\\}$`, "u");
  expect(await administer("sessions", "/held")).toMatchObject({
    lines: [expect.stringMatching(/^SESSION /u), expect.stringMatching(row)],
    remarks: [expect.stringMatching(/^Listed 1 of \d+$/u)],
    exitCode: 0,
  });
  const first = await administer("sessions", "--json", "--sort", "ephemerals", "--limit", "1");
  expect(JSON.parse(first.lines.join())).toMatchObject({ sessions: [{ id }], isComplete: true });
  const nodes = `the session ${id}, with 1 ephemeral node`;
  expect((await administer("end-session", "--dry-run", id)).lines).toEqual([
    "/held",
    `Would end ${nodes}`,
  ]);
  expect(await holder!.exists("/held")).not.toBeNull();
  expect((await administer("end-session", id)).lines).toEqual(["/held", `Ended ${nodes}`]);
  await other!.sync("/");
  expect(await other!.exists("/held")).toBeNull();
  expect((await administer("end-session", "0x2a")).error).toMatchObject({ exitCode: 3 });
  expect((await administer("end-session", "42")).error).toMatchObject({ exitCode: 2 });
});

test("transfer-leader moves the leadership, with a login where the root needs one", async () => {
  const client = await connect(ensemble.connectString([await ensemble.whenLed()]));
  await client.addAuth("digest", "ada:blue");
  await client.setAcl("/", [{ perms: Perms.all, id: { scheme: "auth", id: "" } }]);
  onTestFinished(async () => {
    await client.setAcl("/", openAcl);
    await client.close();
  });
  const [leader, [target]] = [await ensemble.whenLed(), await ensemble.followers()];
  expect((await administer("transfer-leader")).error).toMatchObject({
    exitCode: 6,
    message: expect.stringContaining("The command must log in as an administrator"),
  });
  const file = join(temporaryFolder(), "ada.auth");
  await appendFile(file, "digest:ada:blue\n");
  const moveTo = (id: unknown) =>
    administer("transfer-leader", "--auth-file", file, "--to", String(id));
  expect((await moveTo(9)).error).toMatchObject({ exitCode: 3 });
  expect((await moveTo(leader)).lines).toEqual([`Server ${leader} is already the leader`]);
  expect((await moveTo(target)).lines.join()).toContain(`Server ${target} is now the leader`);
  expect(await ensemble.whenLed()).toBe(target);
  await ensemble.whenServing();
  await moveTo(leader);
  expect(await ensemble.whenLed()).toBe(leader);
  await ensemble.whenServing();
});

describeWithDiskFaults("A follower whose disk hangs", () => {
  test("is behind, long before it reports a stall itself", async () => {
    const [follower = 0] = await ensemble.followers();
    faults?.begin("hang", ensemble.member(follower).dataFolder);
    onTestFinished(() => faults?.end());
    const client = await connect(ensemble.connectString([await ensemble.whenLed()]));
    await client.close();
    const { state, members: rows } = await statusNow();
    expect([state, rows[follower - 1]?.problem]).toEqual(["degraded", "behind"]);
    expect(rows[follower - 1]?.lag).toBeGreaterThan(0);
  });
});

test("status tells a frozen server from a stopped one", async () => {
  const [follower = 0] = await ensemble.followers();
  await ensemble.pause(follower);
  onTestFinished(() => ensemble.resume(follower));
  // With so short a limit, a busy server may look frozen too; then the test looks again.
  await expect
    .poll(() => statusNow({ timeoutMs: 500 }))
    .toMatchObject({
      state: "degraded",
      next: expect.arrayContaining([expect.stringContaining(`check whether server ${follower}`)]),
    });
});

test("status follows an outage, and the last server tells why it does not serve", async () => {
  const leader = await ensemble.whenLed();
  const [first = 0, last = 0] = await ensemble.followers();
  const watch = run("status", last, "--watch");
  await watch.match(/^WELL /mu);
  await ensemble.kill(first);
  await watch.match(
    new RegExp(`^DEGRADED .*one more failure[^]*^Next: start server ${first}`, "mu"),
  );
  const degraded = run("status", last);
  expect(await degraded.exit).toBe(1);

  await ensemble.kill(leader);
  await watch.match(/^DOWN .*it has no leader, and 1 of 3 servers responded/mu);
  const down = run("status", last);
  expect(await down.exit).toBe(4);
  expect(down.output).toContain("The server is looking for a leader");
  const [start] = /^Next: start .*/mu.exec(down.output) ?? [];
  expect(start).toContain(`server ${leader} (${ensemble.connectString([leader])})`);
  expect(await run("top", last, "--once").exit).toBe(4);
  const lost = new ZkError("connectionLoss", "No session");
  const explain = async () => String(await explainNoServer(lost, ensemble.connectString([last])));
  await expect.poll(explain).toContain("is running but has no quorum");
});

test("sessions does not call a search complete if it cannot see ephemeral nodes", async () => {
  const alone = await TestEnsemble.start(1, { "4lw.commands.whitelist": "srvr,cons" });
  onTestFinished(() => alone.dispose());
  const line = ["sessions", "/held", "--json", "-s", alone.connectString(), "-t", "20000"];
  const { lines, exitCode } = await runCommands([registerAdminCommands], line);
  expect(JSON.parse(lines.join())).toMatchObject({ sessions: [], isComplete: false });
  expect(lines.join()).toContain("Ephemeral znodes are unknown");
  expect(exitCode).toBe(1);
});
