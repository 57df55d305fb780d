/** The console that `ensemble up` starts. The tests read its process from Linux's /proc. */
import { once } from "node:events";
import { existsSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { Perms } from "../../../src/wire/index.ts";
import { eventually } from "../../support/eventually.ts";
import { connect } from "../../support/strict-client.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { ANY_PORTS, CommandRun } from "../support/command-run.ts";
import { ConsoleAddress } from "./support/console-process.ts";
import { expectServedPage } from "./support/served-page.ts";

function startUp(...flags: string[]) {
  const folder = temporaryFolder();
  const write = (replicas: number): void => {
    const kind = "apiVersion: ensemble.dev/v1\nkind: Ensemble\nmetadata: {name: demo}";
    writeFileSync(join(folder, "e.yaml"), `${kind}\nspec: {replicas: ${replicas}}`);
  };
  write(1);
  const run = new CommandRun(folder, "up", "e.yaml", "--data-dir", "here", ...ANY_PORTS, ...flags);
  return { run, write, data: join(folder, "here") };
}

/** Returns nothing for a process that has ended. */
function readProcess(pid: number | string, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8");
  } catch {
    return "";
  }
}

function consolePidOf({ child }: CommandRun): number {
  const pid = readdirSync("/proc").find((each) => {
    const isChild = readProcess(each, "status").includes(`\nPPid:\t${child.pid!}\n`);
    return isChild && readProcess(each, "cmdline").includes("--for-up");
  });
  if (pid === undefined) throw new Error("Expected a process of the console");
  return Number(pid);
}

describe.skipIf(!existsSync("/proc/self/status"))("the console of ensemble up", () => {
  test("follows the members, logs changes, keeps its token secret, and stops at Ctrl-C", async () => {
    const { run, write, data } = startUp();
    const address = await run.consoleAddress();
    expect(run.output).toMatch(/to stop\nConsole: http:\/\/127\.0\.0\.1:\d+\/#token=[\w-]{32}\n$/u);
    const [first] = await run.members();
    const sessions = await fetch(`http://127.0.0.1:${first!.adminPort}/commands/monitor`);
    expect(await sessions.json()).toMatchObject({ global_sessions: 0 });
    await expectServedPage(address, "default/demo");

    const from = run.output.length;
    write(2);
    await run.match(/^Connection string: .*,.*\nConsole: .*\n/mu, from);
    expect(await run.consoleAddress(from)).toBe(address);

    const site = new ConsoleAddress(address);
    const client = await connect(`127.0.0.1:${first!.port}`);
    // From now on, only the operator has any right.
    const acl = [{ perms: Perms.all, id: { scheme: "ip", id: "192.0.2.1" } }];
    await client.setAcl("/", acl);
    await client.close();
    const value = { encoding: "text", content: "new" } as const;
    await site.call("createNode", { path: "/a", value, isSequential: false, isOpen: true });
    const shown = async () => (await site.first("overview", { events: 0 })).handOver;
    const choice = { leader: 1, targets: [{ id: 2, hindrance: null }] };
    await expect.poll(shown).toEqual(choice);
    expect(await site.call("handOver", { leader: 1, target: 2 })).toEqual({ leader: 2 });

    const pid = consolePidOf(run);
    expect(readProcess(pid, "cmdline") + readProcess(pid, "environ")).not.toContain(site.token);
    run.child.kill("SIGINT");
    expect(await run.exit).toBe(0);
    expect(run.output).not.toContain("The console");
    expect(readProcess(pid, "cmdline")).toBe("");
    const log = readFileSync(join(data, "web-console.log"), "utf8").trim().split("\n");
    expect(log.map((line): unknown => JSON.parse(line))).toMatchObject([
      { message: "Change made", ensemble: "default/demo", path: "/a" },
      { message: "Change made", call: "handOver" },
    ]);
    for (const file of readdirSync(data, { recursive: true, withFileTypes: true })) {
      if (!file.isFile()) continue;
      expect(readFileSync(join(file.parentPath, file.name)).includes(site.token)).toBe(false);
    }
  });

  test("comes back at the same address, and ends when up is killed", async () => {
    const { run } = startUp();
    const address = await run.consoleAddress();
    const [member] = await run.members();
    const from = run.output.length;
    process.kill(consolePidOf(run), "SIGKILL");
    await run.consoleAddress(from);
    expect(run.output.slice(from)).toBe(
      `The console exited unexpectedly (SIGKILL). Restarting it\nConsole: ${address}\n`,
    );
    await expectServedPage(address, "default/demo");
    const pids = [consolePidOf(run), member!.pid];
    run.child.kill("SIGKILL");
    const areGone = () => pids.every((pid) => readProcess(pid, "cmdline") === "");
    await eventually("the console and the member end", areGone);
  });

  test("leaves the ensemble running when its port is taken", async () => {
    const other = createServer().listen(0, "127.0.0.1");
    onTestFinished(() => void other.close());
    await once(other, "listening");
    const { port } = other.address() as AddressInfo;
    const { run } = startUp("--console-port", String(port));
    const [line] = await run.match(/^The console .*\n/mu);
    expect(line).toContain(`port ${port} is in use; choose another with --console-port`);
    expect(line).toMatch(/^The console cannot start .* The ensemble runs without it\n/u);
    const [member] = await run.members();
    await using client = await connect(`127.0.0.1:${member!.port}`);
    expect(await client.create("/served")).toBe("/served");
    run.child.kill("SIGINT");
    expect(await run.exit).toBe(0);
  });
});
