/** `ensemble lock`, `elect` and `run-once` as scripts use them, on three real servers. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { connect, type EnsembleClient } from "../../src/client/index.ts";
import { Lock, childrenOf } from "../../src/recipes/index.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { freezeProcess } from "../support/freeze-process.ts";
import { ScriptSite, UNTIL_FINISHED, endOf, whenQueued } from "./support/script-site.ts";
import { SlowLink } from "./support/slow-link.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";

let ensemble: TestEnsemble;
let client: EnsembleClient;
let site: ScriptSite;

beforeAll(async () => {
  ensemble = await TestEnsemble.start(3, { maxSessionTimeout: 60_000, syncLimit: 20 });
  client = await connect(ensemble.connectString());
});

beforeEach(() => {
  site = new ScriptSite(ensemble.connectString());
});

afterAll(async () => {
  await client.close();
  await ensemble.dispose();
});

async function deleteHolder(path: string): Promise<void> {
  await client.sync();
  const { children } = await client.getChildren(path);
  await client.delete(`${path}/${children[0]!}`);
}

describe("lock", () => {
  test("has an exit code for each end", async () => {
    await using hold = await new Lock(client, "/taken", { id: "web\x1b1" }).acquire();
    const ends = await Promise.all([
      site.run("lock /own", "exit 42"),
      site.run("lock /killed", "kill -9 $$"),
      site.run("lock /taken --wait 200ms", "echo ran"),
      site.run("lock /zookeeper/config/x", "echo ran"),
      site.run("lock /folder -- /"),
      site.run("lock /missing -- ./missing"),
      site.run("lock /separator grep -s x"),
    ]);
    expect(ends).toEqual([
      [42, ""],
      [137, ""],
      [124, "ensemble: Cannot acquire '/taken' within 200ms: web\\x1b1 holds it\n"],
      [125, expect.stringMatching(/^ensemble: Cannot create '\/zookeeper\/config\/x/u)],
      [126, "ensemble: Cannot run '/': it is not an executable file\n"],
      [127, "ensemble: Cannot run './missing': not found\n"],
      [125, "ensemble: Expected '--' before the command 'grep'\n"],
    ]);
    await client.sync();
    const { children } = await client.getChildren("/taken");
    expect(children.map((name) => `/taken/${name}`)).toEqual([hold.path]);
  });

  /** Runs a line of bash in which `"$@"` is the `ensemble` command; returns all that it prints. */
  const inBash = (line: string) =>
    spawnSync("bash", ["-c", `{ ${line}; } 2>&1 | cat`, "-", process.execPath, ENTRY_POINT], {
      env: { ...process.env, ENSEMBLE_SERVER: ensemble.connectString() },
      encoding: "utf8",
    }).stdout;

  test("passes on inherited descriptors, and none of the runtime's", () => {
    const script = "echo a >&3; echo b >&8; echo c >&9; cat <&5; ls -l /proc/$$/fd";
    const output = inBash(`"$@" lock /fds -- sh -c '${script}' 3>&1 8>&1 9>&1 5<<<d`);
    expect(output).toMatch(/^a\nb\nc\nd\n/u);
    expect(output).not.toContain("anon_inode");
  });

  test("refuses an argument that is not UTF-8, but not the replacement character", () => {
    const echo = (word: string) => inBash(`"$@" lock /bytes -- echo ${word}; echo $?`);
    expect(echo(String.raw`$'caf\xe9'`)).toMatch(
      /^ensemble: Argument 5 is not valid UTF-8.*\n125\n$/u,
    );
    expect(echo("\uFFFD")).toBe("\uFFFD\n0\n");
  });

  test("refuses to pass on a variable that is not UTF-8, but not the replacement character", () => {
    const latin1 = String.raw`A=$'\xef\xbf\xbd' X=$'caf\xe9'`;
    const run = (variables: string, line: string) =>
      inBash(`env ${variables} "$@" ${line}; echo $?`);
    const refused = /^ensemble: The variable X is not valid UTF-8.*'env -u'.*\n125\n$/u;
    const output = run(latin1, "lock /variables -- echo ran");
    expect(output).toMatch(refused);
    expect(output).not.toContain("caf");
    expect(run(String.raw`$'N\xe9=1'`, "run-once /variables -- true")).toContain("N\uFFFD is not");
    expect(run(latin1, "shell watch /variables -- true")).toContain("X is not valid UTF-8");
    expect(run(latin1, "run-once /variables --status")).toBe("'/variables' has not run\n0\n");
    expect(run("X=\uFFFD", "lock /variables -- printenv X")).toBe("\uFFFD\n0\n");
  });

  test.each(["lock", "elect", "run-once"])("%s dies of SIGINT after its clean-up", async (name) => {
    const path = `/interrupted-${name}`;
    const run = site.start(`${name} ${path} --json`, UNTIL_FINISHED);
    await run.match(/started/u);
    run.child.kill("SIGINT");
    expect(await endOf(run)).toEqual([null, expect.stringContaining('"exitCode":130')]);
    expect(run.child.signalCode).toBe("SIGINT");
    await client.sync();
    const lockPath = name === "run-once" ? `${path}/lock` : path;
    expect(await childrenOf(client, lockPath, {})).toEqual([]);
  });

  test("exits with the code of a command that handles SIGINT, or has 130 without it", async () => {
    const run = site.start("lock /handled", `trap 'exit 7' INT; ${UNTIL_FINISHED}`);
    await run.match(/started/u);
    run.child.kill("SIGINT");
    expect(await run.exit).toBe(7);
    expect(await site.run("lock /handled", "exit 130")).toEqual([130, ""]);
  });

  test("outwaits --timeout while a throttling server answers", async () => {
    const limited = await TestEnsemble.start(1, {
      maxSessionTimeout: 60_000,
      "ensemble.limits.bytesPerSecond": 1,
    });
    onTestFinished(() => limited.dispose());
    const line = "lock /a/b --timeout 5s --session-timeout 16s";
    expect(await new ScriptSite(limited.connectString()).run(line, "exit 42")).toEqual([42, ""]);
  });

  test("gives its input, its words as they are, and a growing token to the command", async () => {
    const before = await new Lock(client, "/io").run(({ token }) => token);
    const script = 'cat; echo "$0 $ENSEMBLE_LOCK_TOKEN"';
    const args = ["lock", "/io", "-s", ensemble.connectString(), "--json", "--id", "me"];
    const words = [ENTRY_POINT, ...args, "--", "sh", "-c", script, "$HOME; -V"];
    const { stdout } = await runCommand(process.execPath, words, { input: "input\n" });
    const token = /-V (\d+)\n/u.exec(stdout)?.[1] ?? "";
    const result = JSON.stringify({ path: "/io", id: "me", token, exitCode: 0 });
    expect(stdout).toBe(`input\n$HOME; -V ${token}\n${result}\n`);
    expect(BigInt(token)).toBeGreaterThan(before);
  });

  test("passes signals to the command, and ends a wait or a hold without one", async () => {
    const traps = "trap 'echo usr1' USR1; trap 'exit 7' TERM";
    const running = site.start("lock /signals", `${traps}; exec 2>&-; ${UNTIL_FINISHED}`);
    const holding = site.start("lock /signals-held");
    await Promise.all([running.match(/started/u), holding.match(/^\d+\n/u)]);
    const waiting = site.start("lock /signals", "echo ran");
    await whenQueued(client, "/signals", 2);
    waiting.child.kill("SIGINT");
    expect(await endOf(waiting)).toEqual([null, ""]);
    expect(waiting.child.signalCode).toBe("SIGINT");
    running.child.kill("SIGUSR1");
    await running.match(/usr1/u);
    running.child.kill("SIGTERM");
    holding.child.kill("SIGTERM");
    expect(await Promise.all([running.exit, holding.exit])).toEqual([7, 0]);
    await client.sync();
    expect(await new Lock(client, "/signals-held").tryAcquire()).not.toBeNull();
  });

  test("admits as many as --holders says", async () => {
    const runs = [1, 2].map(() => site.start("lock /two --holders 2", UNTIL_FINISHED));
    await Promise.all(runs.map((run) => run.match(/started/u)));
    expect(await site.run("lock /two --holders 2 --wait 0", "echo ran")).toEqual([
      124,
      "ensemble: Cannot acquire '/two': it has 2 holders already\n",
    ]);
  });
});

test("elect runs one command at a time, and --observe prints each leader", async () => {
  const observer = site.start("elect /election --observe");
  const first = site.start("elect /election --id first", UNTIL_FINISHED);
  await first.match(/started/u);
  const second = site.start("elect /election --id second");
  await Promise.all([whenQueued(client, "/election", 2), observer.match(/first\n/u)]);
  expect(second.output).toBe("");
  site.finish();
  const [, token] = await second.match(/^(\d+)\n/u);
  const status = JSON.stringify({ path: "/election", leader: { id: "second", token } });
  expect(await site.run("elect /election --status --json")).toEqual([0, `${status}\n`]);
  await observer.match(/second\n/u);
  await deleteHolder("/election");
  expect(await second.exit).toBe(125);
  await observer.match(/first\nsecond\n\(nobody\)\n$/u);
});

describe("run-once", () => {
  test("does not run beside a lock or a semaphore on its path, nor they beside it", async () => {
    const refused = [125, expect.stringContaining("belongs to another recipe")];
    const others = ["lock /rivals", "lock /rivals --holders 3"];
    const hold = await new Lock(client, "/rivals").acquire();
    for (const line of ["run-once /rivals", others[1]!]) {
      expect(await site.run(line, "echo ran")).toEqual(refused);
    }
    await hold.release();
    const runner = site.start("run-once /rivals", UNTIL_FINISHED);
    await runner.match(/started/u);
    for (const line of others) expect(await site.run(line, "echo ran")).toEqual(refused);
    site.finish();
    expect(await runner.exit).toBe(0);
    expect(await site.run("lock /rivals", "echo ran")).toEqual([0, "ran\n"]);
  });

  test("gives all the code of one run, which only --retry and --reset repeat", async () => {
    const runner = site.start("run-once /once --id a", `${UNTIL_FINISHED}; exit 3`);
    await runner.match(/started/u);
    const waiter = site.start("run-once /once", "echo ran");
    const [, status] = await site.run("run-once /once --status");
    expect(status).toMatch(/^'\/once' has been running on a since \S+\n$/u);
    await whenQueued(client, "/once/lock", 2);
    site.finish();
    expect(await Promise.all([runner.exit, endOf(waiter)])).toEqual([
      3,
      [3, expect.stringMatching(/^'\/once' failed with code 3 on a at \S+ To run it again.*\n$/u)],
    ]);
    const retries = [1, 2].map(() => site.run("run-once /once --retry --id b", "echo ran"));
    expect((await Promise.all(retries)).toSorted()).toEqual([
      [0, expect.stringMatching(/^'\/once' succeeded on b at \S+\n$/u)],
      [0, "ran\n"],
    ]);
    expect(await site.run("run-once /once --reset")).toEqual([0, "'/once' has not run\n"]);
    expect((await site.run("run-once /once -- ./missing"))[0]).toBe(127);
    await client.sync();
    expect(await client.exists("/once/result")).toBeNull();
  });

  test("records no result without the lock, and does not repeat an interrupted run", async () => {
    const runner = site.start("run-once /half --id a", `echo $PPID; ${UNTIL_FINISHED}`);
    const [, watchdog] = await runner.match(/^(\d+)\nstarted/u);
    // The command ends well, but its runner learns that only after it has lost the lock.
    await freezeProcess(runner.child.pid!);
    site.finish();
    await eventually("the watchdog ends", () => stateOf(Number(watchdog)) === "Z");
    await deleteHolder("/half/lock");
    runner.child.kill("SIGCONT");
    expect(await endOf(runner)).toEqual([125, expect.stringContaining("exited with code 0, but")]);
    expect(await site.run("run-once /half", "echo ran")).toEqual([
      125,
      expect.stringMatching(/^ensemble: '\/half' was interrupted: a started it .*--retry\n$/u),
    ]);
  });

  test("leaves a node of somebody else as it is", async () => {
    await client.create("/foreign/result", "mine", { parents: "persistent" });
    expect(await site.run("run-once /foreign --reset")).toEqual([
      125,
      "ensemble: '/foreign/result' is not a run-once record: use another path\n",
    ]);
    expect(String((await client.getData("/foreign/result")).data)).toBe("mine");
  });
});

/** Returns the letter by which Linux shows the state of a process. */
function stateOf(pid: number): string {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  return stat.charAt(stat.lastIndexOf(")") + 2);
}

/** A command and its child that only SIGKILL ends. Both keep the kernel's lock on `file`. */
function stubborn(file: string, end = "wait; wait"): string {
  const child = `exec 9>${file}; flock 9; trap '' TERM; sleep 100 &`;
  return `${child} trap 'echo term' TERM; echo "started $$ $PPID"; ${end}`;
}

/** Takes the lock next, and fails if a process of the former holder is left. */
async function expectNoOverlap(name: string): Promise<void> {
  await using hold = await new Lock(client, `/${name}`).acquire();
  const probe = ["--nonblock", join(site.folder, name), "true"];
  const { exitCode } = await runCommand("flock", probe, { allowFailure: true });
  expect([name, exitCode, hold.isHeld]).toEqual([name, 0, true]);
}

async function startStubborn(name: string, flags = "", end?: string) {
  const run = site.start(`lock /${name} --session-timeout 8000${flags}`, stubborn(name, end));
  onTestFinished(() => void run.child.kill("SIGCONT"));
  const [, , watchdog] = await run.match(/started (\d+) (\d+)\n/u);
  return { run, watchdog: Number(watchdog) };
}

test("no process of a command outlives its lock, whatever happens to the holder", async () => {
  const lost = [125, expect.stringMatching(/term\nensemble: Lost .* 'sh' was stopped\n$/u)];
  const faults = {
    async frozen() {
      const { run } = await startStubborn("frozen");
      await freezeProcess(run.child.pid!);
      await expectNoOverlap("frozen");
      run.child.kill("SIGCONT");
      expect(await endOf(run)).toEqual(lost);
    },
    async killed() {
      const { run } = await startStubborn("killed-holder");
      run.child.kill("SIGKILL");
      await expectNoOverlap("killed-holder");
      expect(await endOf(run)).toEqual([null, expect.stringMatching(/term\n$/u)]);
    },
    async cutOff() {
      const link = await SlowLink.distant(ensemble.clientPort(1), 0);
      const { run } = await startStubborn("cut", ` -s 127.0.0.1:${link.port}`);
      link.close();
      await expectNoOverlap("cut");
      expect(await endOf(run)).toEqual(lost);
      expect(run.output).toContain("the session was not confirmed in time");
    },
    async unguarded() {
      const { run, watchdog } = await startStubborn("unguarded");
      // The watchdog reports the start before it can handle an order.
      run.child.kill("SIGTERM");
      await run.match(/term\n/u);
      process.kill(watchdog, "SIGKILL");
      await expectNoOverlap("unguarded");
      expect(await endOf(run)).toEqual([125, expect.stringContaining("watchdog's process died")]);
    },
    async leftBehind() {
      const { run } = await startStubborn("left", "", "exit 5");
      await expectNoOverlap("left");
      expect(await run.exit).toBe(5);
    },
    async suspended() {
      // Ctrl-Z works only on the job of a shell with job control.
      const flags = ["/suspended", "-s", ensemble.connectString(), "--session-timeout", "8000"];
      const words = [process.execPath, ENTRY_POINT, "lock", ...flags, "--", "sh", "-c"];
      const job = 'set -m; "$@" & read; kill -TSTP $!; read; kill -CONT $!; wait -f $!';
      const args = ["-c", job, "bash", ...words, stubborn("suspended")];
      const shell = spawn("bash", args, { cwd: site.folder });
      onTestFinished(() => void shell.stdin.end());
      const [started] = (await once(shell.stdout, "data")) as [Buffer];
      shell.stdin.write("\n");
      const pid = Number(String(started).split(" ")[1]);
      await eventually("the command is suspended, too", () => stateOf(pid) === "T");
      await expectNoOverlap("suspended");
      shell.stdin.write("\n");
      expect(await once(shell, "exit")).toEqual([125, null]);
    },
  };
  await Promise.all(Object.values(faults).map((fault) => fault()));
});

test("a command outlives the ensemble's leader", async () => {
  const leader = await ensemble.whenLed();
  // It runs past the deadline that was in force when the leader died.
  const run = site.start("lock /long --session-timeout 18000", `${UNTIL_FINISHED}; sleep 9`);
  await run.match(/started/u);
  await ensemble.kill(leader);
  site.finish();
  const nobody = site.run(`lock /long -s ${ensemble.connectString([leader])} -t 200`, "echo ran");
  expect(await nobody).toEqual([125, expect.stringMatching(/^ensemble: Cannot connect to/u)]);
  expect(await endOf(run)).toEqual([0, "started\n"]);
});
