/**
 * The release's downloads for Linux, unpacked and linked as docs/start/install.md says, and run
 * without Node.js in PATH. The runtimes come from npm's registry. The slice `arm64` runs the other one.
 */
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import lock from "../../package-lock.json" with { type: "json" };
import { ARCHITECTURES, STANDALONE, STANDALONE_PLUGIN } from "../../scripts/release/files.ts";
import { writeStandalone } from "../../scripts/release/standalone.ts";
import { manifest } from "../../src/system/installation.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { expectServedPage } from "./console/support/served-page.ts";
import { ANY_PORTS, CommandRun } from "./support/command-run.ts";
import { packCheckout } from "./support/pack-checkout.ts";
import { startRefuser, writeKubeconfig } from "./support/refuser.ts";

const timeoutMs = 300_000;
const OWN = process.arch === "arm64" ? "arm64" : "amd64";
const ELF_MACHINES = { amd64: 0x3e, arm64: 0xb7 };

const folder = mkdtempSync(join(tmpdir(), "ensemble-standalone-"));
const optOf = (architecture: string): string => join(folder, `opt ${architecture}`);
const installed = join(optOf(OWN), "ensemble");
/** Stands for /usr/local/bin. It is the whole PATH. */
const bin = join(folder, "bin");
const env = { PATH: bin };

function run(command: string, ...args: string[]) {
  return runCommand(command, args, { cwd: folder, env, allowFailure: true });
}

function start(cwd: string, ...args: string[]): CommandRun {
  return new CommandRun({ folder: cwd, command: "ensemble", env }, ...args);
}

beforeAll(async () => {
  const sources = await packCheckout(folder, timeoutMs);
  const job = { sources, draft: folder, work: folder, signal: AbortSignal.timeout(2 * timeoutMs) };
  for (const architecture of ARCHITECTURES) {
    await writeStandalone(architecture, job);
    mkdirSync(optOf(architecture));
    const words = ["-xzf", join(folder, STANDALONE[architecture]), "-C", optOf(architecture)];
    await runCommand("tar", words, { timeoutMs });
  }
  rmSync(sources, { recursive: true });
  mkdirSync(bin);
  for (const name of ["ensemble", "kubectl_complete-ensemble"]) {
    symlinkSync(join(installed, "bin", name), join(bin, name));
  }
  // As krew links it.
  symlinkSync(join(optOf(OWN), STANDALONE_PLUGIN), join(bin, "kubectl-ensemble"));
  for (const name of ["bash", "dirname", "readlink", "sh"]) {
    const { stdout } = await runCommand("sh", ["-c", `command -v ${name}`]);
    symlinkSync(stdout.trim(), join(bin, name));
  }
}, 4 * timeoutMs);

afterAll(() => rmSync(folder, { recursive: true }));

test.for(ARCHITECTURES)("the one for %s has its runtime and all licences", async (architecture) => {
  const read = (file: string): Buffer => readFileSync(join(optOf(architecture), "ensemble", file));
  const runtime = read("runtime/bin/node");
  expect(runtime.toString("latin1", 0, 5)).toBe("\u007FELF\u0002");
  expect(runtime.readUInt16LE(18)).toBe(ELF_MACHINES[architecture]);
  expect(runtime.includes(`v${lock.packages["node_modules/node"].version}`)).toBe(true);
  expect(read("runtime/LICENSE").toString()).toMatch(/^Node\.js is licensed/u);
  expect(read("LICENSE").toString()).toContain("Apache License");
  expect(read("dist/NOTICES").toString()).toMatch(/^express \d/mu);

  // Only files and folders, for krew. All are root's, and the service's user can read them.
  const words = ["-tvzf", join(folder, STANDALONE[architecture])];
  const lines = (await runCommand("tar", words)).stdout.trimEnd().split("\n");
  const usual = /^(?:[-d]rwxr-xr-x|-rw-r--r--) 0\/0 .* ensemble\//u;
  expect(lines.filter((line) => !usual.test(line))).toEqual([]);
});

test("the commands, the manual and the plugin need no installed Node.js", async () => {
  expect((await run("sh", "-c", "command -v node")).stdout).toBe("");
  const version = { stdout: `${manifest.version}\n`, stderr: "", exitCode: 0 };
  expect(await run("ensemble", "version")).toEqual(version);
  expect(await run(join(installed, "bin/zkServer.sh"), "version")).toEqual(version);
  expect((await run("ensemble", "docs", "tools/doctor#voters")).stdout).toMatch(/^#+ `?voters/u);
  expect((await run("kubectl-ensemble", "--help")).stdout).toMatch(/^Usage: kubectl ensemble /u);
  expect((await run("kubectl_complete-ensemble", "stat")).stdout).toMatch(/^status\b/mu);
});

test("the plugin asks Kubernetes", async () => {
  const { url, requests } = await startRefuser();
  const KUBECONFIG = writeKubeconfig(temporaryFolder(), url);
  const options = { env: { ...env, KUBECONFIG }, allowFailure: true };
  await runCommand("kubectl-ensemble", ["status", "three"], options);
  expect(requests.join()).toContain("/apis/ensemble.dev/");
});

test("'up' starts its members and the console, and 'lock' its watchdog", async () => {
  const up = start(temporaryFolder(), "up", ...ANY_PORTS);
  const [, servers = ""] = await up.match(/^Connection string: (.*)\n/mu);
  await expectServedPage(await up.consoleAddress(), "default/quickstart");
  const locked = await run("ensemble", "lock", "/a", "-s", servers, "--", "sh", "-c", "exit 9");
  expect(locked.exitCode).toBe(9);
});

test("the shipped unit's commands run a server with a key store, and reload it", async () => {
  const cwd = temporaryFolder();
  const file = join(cwd, "zoo.cfg");
  const unit = readFileSync(join(installed, "manifests/machines/ensemble.service"), "utf8");
  const argsOf = (key: string): string[] => {
    const line = new RegExp(`^${key}=/usr/local/bin/ensemble (.*)$`, "mu").exec(unit)![1]!;
    return line.split(" ").map((word) => word.replace("/etc/zookeeper/zoo.cfg", file));
  };
  const [port, securePort] = await findFreePorts(2);
  const settings = `dataDir=${cwd}/data
admin.enableServer=false
4lw.commands.whitelist=*
ensemble.clientWorkers=1
clientPort=${port!}
clientPortAddress=127.0.0.1
secureClientPort=${securePort!}
secureClientPortAddress=127.0.0.1
ssl.clientAuth=none
ssl.keyStore.location=${resolve("test/fixtures/tls/openssl-3.p12")}
ssl.keyStore.password=p\\u00e4ssw\\u00f6rd
`;
  writeFileSync(file, settings);
  const server = start(cwd, ...argsOf("ExecStart"));
  await server.match(/"serving":true/u);
  const listed = await run("ensemble", "shell", "-s", `127.0.0.1:${port!}`, "ls", "/");
  expect(listed.stdout).toBe("[zookeeper]\n");
  writeFileSync(file, `${settings}maxClientCnxns=77\n`);
  expect(await run("ensemble", ...argsOf("ExecReload"))).toMatchObject({ exitCode: 0 });
  expect(await askFourLetterWord("127.0.0.1", port!, "conf")).toContain("Cnxns=77");
  // systemd signals the process that it has started.
  server.child.kill("SIGTERM");
  expect(await server.exit).toBe(0);
});

test("a copy of the command says that it must be a link", async () => {
  const copy = join(temporaryFolder(), "ensemble");
  copyFileSync(join(bin, "ensemble"), copy);
  expect(await run(copy, "version")).toEqual({
    stdout: "",
    stderr: `ensemble: expected ${copy} to be a link to bin/ensemble of the unpacked release, not a copy\n`,
    exitCode: 1,
  });
});
