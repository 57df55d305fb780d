/** Commands share pipes, sockets and terminals with other programs, as `cat` and `flock` do. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { connect, type EnsembleClient } from "../../src/client/index.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import { writeEnsembleScript } from "../support/ensemble-script.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { eventually } from "../support/eventually.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const O_NONBLOCK = 0o4000;
/** More than all buffers between a command and its test hold. */
const LARGE = "x".repeat(900_000);

/** Node.js connects its children by sockets, as systemd does. */
const REDIRECTIONS = { pipe: "< <(cat) > >(cat) 2>&1", socket: "2>&1" };

let ensemble: TestEnsemble;
let client: EnsembleClient;

beforeAll(async () => {
  ensemble = await TestEnsemble.start(1);
  client = await connect(ensemble.connectString());
  await client.create("/large", LARGE);
});

afterAll(async () => {
  await client.close();
  await ensemble.dispose();
});

/** Runs lines of bash in which `ensemble` is the command. */
function inBash(lines: string, wrap = (line: string) => line) {
  const folder = temporaryFolder();
  writeEnsembleScript(folder);
  writeFileSync(join(folder, "lines"), lines);
  const PATH = `${folder}:${process.env["PATH"] ?? ""}`;
  const env = { PATH, ENSEMBLE_SERVER: ensemble.connectString() };
  return runCommand("bash", ["-c", wrap("bash lines")], { cwd: folder, env });
}

const until = (condition: string) =>
  `for _ in $(seq 6000); do ${condition} && break; sleep 0.05; done`;

/** Writes the flags of standard output to the file `flags`. */
const PRINT_FLAGS = "grep flags /proc/self/fdinfo/3 3>&1 >flags";

describe.each(["pipe", "socket"] as const)("on a %s", (kind) => {
  /** Starts a command whose output nobody reads yet. `preload` is code that runs before it. */
  function start(args: string[], preload = "", env = {}) {
    const module = `data:text/javascript,${encodeURIComponent(preload)}`;
    const words = [process.execPath, "--import", module, ENTRY_POINT, ...args];
    const child = spawn("bash", ["-c", `exec "$@" ${REDIRECTIONS[kind]}`, "-", ...words], {
      env: { ...process.env, ENSEMBLE_SERVER: ensemble.connectString(), ...env },
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    let output = "";
    child.stdout.on("data", (chunk: Buffer) => (output += chunk.toString())).pause();
    const closed = once(child.stdout, "close");
    const flagsOf = (descriptor: number): number => {
      const info = readFileSync(`/proc/${child.pid}/fdinfo/${descriptor}`, "utf8");
      return Number.parseInt(/^flags:\s*(\d+)/mu.exec(info)![1]!, 8);
    };
    return {
      child,
      exit: once(child, "exit"),
      nonBlocking: () => [0, 1, 2].filter((descriptor) => flagsOf(descriptor) & O_NONBLOCK),
      async readUntil(text: string) {
        child.stdout.resume();
        await eventually(`it prints ${text}`, () => output.includes(text));
      },
      async readAll() {
        child.stdout.resume();
        await closed;
        return output;
      },
    };
  }

  /** Starts a server that runs `onSignal` at SIGUSR2. Its pool has a single thread. */
  async function startServer(onSignal: string) {
    const folder = temporaryFolder();
    const [port] = await findFreePorts(1);
    const [file, mark] = [join(folder, "zoo.cfg"), join(folder, "signalled")];
    const address = `clientPort=${port}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false`;
    writeFileSync(file, `dataDir=${folder}/data\n${address}\n`);
    const touch = `process.getBuiltinModule("fs").writeFileSync(${JSON.stringify(mark)}, "")`;
    const preload = `process.on("SIGUSR2", () => { ${touch}; ${onSignal} })`;
    const run = start(["server", file], preload, { UV_THREADPOOL_SIZE: "1" });
    const user = await connect(`127.0.0.1:${port}`, { firstConnectTimeoutMs: DEADLINE_MS });
    onTestFinished(() => user.close());
    const signal = async (): Promise<void> => {
      run.child.kill("SIGUSR2");
      await eventually("it has handled the signal", () => existsSync(mark));
    };
    return { ...run, user, signal };
  }

  const FLOOD = `console.error("x".repeat(${LARGE.length}));`;

  test.each([
    ["blocking", "", []],
    ["non-blocking", "process.stdin; process.stdout;", [0, 1, 2]],
  ])("a script leaves %s streams so, and keeps their order", async (name, preload, expected) => {
    const run = start(["shell"], preload);
    const path = `/${kind}-${name}`;
    run.child.stdin.write(`get /large\nls /missing\nget /large\ncreate -e ${path}\n`);
    await run.readUntil(path);
    expect(run.nonBlocking()).toEqual(expected);
    // Its input stays open.
    run.child.stdin.write("quit\n");
    await run.exit;
    run.child.stdin.end();
    const output = (await run.readAll()).replaceAll(LARGE, "LARGE");
    expect(output).toMatch(/^LARGE\n.*\/missing.*\nLARGE\nCreated .*\n1 of 4 commands failed\n$/u);
  });

  test("a stalled reader costs no session", async () => {
    const run = start(["shell", "--session-timeout", "2s"]);
    const path = `/${kind}-stalled`;
    run.child.stdin.write(`create -e ${path}\nget /large\n`);
    await eventually("the znode exists", async () => (await client.exists(path)) !== null);
    // A later session that stops sending expires first.
    const witness = start(["shell", "--session-timeout", "4s"]);
    witness.child.stdin.write(`create -e ${path}-witness\n`);
    await witness.readUntil("Created");
    witness.child.kill("SIGKILL");
    await eventually("it expires", async () => (await client.exists(`${path}-witness`)) === null);
    expect(await client.exists(path)).not.toBeNull();
    run.child.stdin.end();
    expect(await run.readAll()).toContain(LARGE);
    expect(await run.exit).toEqual([0, null]);
  });

  test("watch keeps its session for a stalled reader, and accounts for each event", async () => {
    const path = `/${kind}-backlog`;
    const child = `${path}/${"x".repeat(10_000)}`;
    for (const each of [path, child]) await client.create(each);
    const run = start(["watch", "-R", "--count", "2000", path]);
    await run.readUntil("Watching");
    run.child.stdout.pause();
    await Promise.all(Array.from({ length: 2000 }, () => client.setData(child, "")));
    const output = (await run.readAll()).replaceAll(child, "CHILD");
    const printed = output.match(/Z {2}changed {3}CHILD\n/gu)?.length ?? 0;
    const dropped = /Events dropped: (\S+)\n.*Z {2}resumed/gu;
    const counts = [...output.matchAll(dropped)].map(([, count]) => count!.replace(",", ""));
    expect(counts).not.toEqual([]);
    expect(counts.reduce((sum, count) => sum + Number(count), printed)).toBe(2000);
    expect(output).not.toContain("The session is");
    expect(await run.exit).toEqual([0, null]);
  });

  test("a stalled reader keeps a server neither from writing nor from stopping", async () => {
    const server = await startServer(FLOOD);
    await server.signal();
    await server.user.create("/written", "");
    expect(server.nonBlocking()).toEqual([]);
    await server.user.close();
    server.child.kill("SIGTERM");
    expect(await server.exit).toEqual([0, null]);
  });

  test("the backlog of a stalled reader holds no memory besides its records", async () => {
    const result = join(temporaryFolder(), "pools");
    const server = await startServer(`${FLOOD}
      const before = process.memoryUsage().arrayBuffers;
      for (let count = 0; count < 500; count++) {
        for (let part = 0; part < 4; part++) Buffer.allocUnsafe(Buffer.poolSize / 4);
        console.error("record");
      }
      process.getBuiltinModule("v8").setFlagsFromString("--expose-gc");
      process.getBuiltinModule("vm").runInNewContext("gc(); gc();");
      const pools = (process.memoryUsage().arrayBuffers - before) / Buffer.poolSize;
      process.getBuiltinModule("fs").writeFileSync(${JSON.stringify(result)}, String(pools));`);
    await server.signal();
    await server.user.exists("/");
    expect(Number(readFileSync(result, "utf8"))).toBeLessThan(100);
  });

  test("a stalled reader does not keep a crashed server alive", async () => {
    const server = await startServer(`${FLOOD} throw new Error("Planted");`);
    await server.signal();
    expect(await server.exit).toEqual([1, null]);
  });

  test.each([
    ["an uncaught error", 'throw new Error("Planted")', /first\nlast\nError: Planted\n/u],
    ["a rejection", 'Promise.reject(new Error("Planted"))', /first\nlast\nError: Planted\n/u],
    ["an exit", "process.exit(3)", /first\nlast\n$/u],
    ["SIGKILL", 'process.kill(process.pid, "SIGKILL")', /first\nlast\n$/u],
  ])("the last records survive %s", async (_, end, expected) => {
    const server = await startServer(`console.error("first"); console.error("last"); ${end};`);
    await server.signal();
    expect(await server.readAll()).toMatch(expected);
  });

  test("a crash waits for a reader that is behind", async () => {
    const server = await startServer(`${FLOOD} console.error("last"); throw new Error("Planted");`);
    const [output] = await Promise.all([server.readAll(), server.signal()]);
    expect(output.replace(LARGE, "LARGE")).toContain("LARGE\nlast\nError: Planted\n");
  });

  test("a reader that leaves is no error", async () => {
    const run = start(["shell", "get", "/large"]);
    run.child.stdout.destroy();
    expect(await run.exit).toEqual([0, null]);
  });
});

test("a second lock leaves the first one's command its pipe", async () => {
  const job = `touch started; ${until("[ -e go ]")}; touch writing; head -c 1000000 /dev/zero`;
  const { stdout } = await inBash(`{
    ensemble lock /shared -- sh -c '${job}' &
    ${until("[ -e started ]")}
    ensemble lock /shared -- true &
    ${until("ensemble shell ls /shared </dev/null 2>&1 | grep -q ,")}
    touch go; wait; ${PRINT_FLAGS}
  } | { ${until("[ -e writing ]")}; sleep 0.5; wc -c; }; cat flags`);
  expect(stdout).toBe("1000000\nflags:\t01\n");
});

test("an exit does not bring back a flag that another program has removed", async () => {
  const other = `process.stdout; process.stdin.resume(); fs.writeFileSync("set", "")`;
  const { stdout } = await inBash(`{
    ${until("[ -e started ]")} | { '${process.execPath}' -e '${other}'; touch removed; } &
    ${until("[ -e set ]")}
    ensemble lock /flag -- sh -c 'touch started; ${until("[ -e removed ]")}'
    ${PRINT_FLAGS}
  } | cat; cat flags`);
  expect(stdout).toBe("flags:\t01\n");
});

test("an exit removes the flag that a preloaded module has set", async () => {
  const { stdout } = await inBash(`{
    NODE_OPTIONS=--import=data:text/javascript,process.stdout ensemble shell sync / >&2
    ${PRINT_FLAGS}
  } 2>&1 | cat >/dev/null; cat flags`);
  expect(stdout).toBe("flags:\t01\n");
});

test("watch passes inherited descriptors on", async () => {
  const { stdout } = await inBash(`
    ensemble watch /watched -- sh -c 'echo done >&3' 3>status >/dev/null 2>&1 &
    ${until("ensemble shell create /watched >&2; ensemble shell delete /watched; [ -s status ]")}
    kill $!; wait; head -1 status`);
  expect(stdout).toBe("done\n");
});

test("a terminal keeps the modes that another program has set", async () => {
  const lines = "ensemble lock /modes -- stty -echo; stty -a";
  const { stdout } = await inBash(lines, (line) => `script -qec '${line}' /dev/null`);
  expect(stdout).toMatch(/ -echo /u);
});

test("a script that quits on a terminal exits while its input is open", async () => {
  const lines = `{ echo 'ls /missing'; echo quit; ${until("[ -e exited ]")}; ls exited >&2; } |
    { ensemble shell; echo "code $?"; touch exited; }`;
  const { stdout } = await inBash(lines, (line) => `script -qec '${line}' /dev/null`);
  expect(stdout).toMatch(/commands failed\r\ncode 3\r\nexited\r\n$/u);
});

test("an exit while input is open needs no other program than Node.js", async () => {
  const withoutPrograms = `const { execve, execPath } = process;
    process.execve = (file, ...rest) => execve(file === execPath ? file : "/missing", ...rest);`;
  const { stdout } = await inBash(`echo '${withoutPrograms}' >preload.cjs
    { echo quit; ${until("[ -e exited ]")}; } |
    { NODE_OPTIONS='--require ./preload.cjs' ensemble shell; echo "code $?"; touch exited; }`);
  expect(stdout).toBe("code 0\n");
});
