/**
 * The package as a user installs it: packed, and unpacked in an empty folder. Its dependencies are
 * those of this clone, so that no registry is needed.
 */
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, test } from "vitest";
import { runCommand } from "../support/processes/run-command.ts";
import { expectServedPage } from "./console/support/served-page.ts";
import { ANY_PORTS, CommandRun } from "./support/command-run.ts";

interface Manifest {
  readonly bin: { readonly ensemble: string };
  readonly dependencies: Readonly<Record<string, string>>;
  readonly engines: { readonly node: string };
}

const root = fileURLToPath(new URL("../..", import.meta.url));
const folder = mkdtempSync(join(tmpdir(), "ensemble-package-"));
const installed = join(folder, "node_modules/ensemble");
const timeoutMs = 300_000;

function readManifest(): Manifest {
  return JSON.parse(readFileSync(join(installed, "package.json"), "utf8")) as Manifest;
}

beforeAll(async () => {
  // Packing builds the program again, so it is done in a copy.
  const copy = join(folder, "checkout");
  const leftOut = [".git", "node_modules", "dist", "data", "test"].map((name) => join(root, name));
  cpSync(root, copy, { recursive: true, filter: (path) => !leftOut.includes(path) });
  symlinkSync(join(root, "node_modules"), join(copy, "node_modules"));
  await runCommand("npm", ["pack", "--pack-destination", folder], { cwd: copy, timeoutMs });
  mkdirSync(installed, { recursive: true });
  const unpack = ["-xzf", join(folder, "ensemble-0.1.0.tgz"), "--strip-components=1"];
  await runCommand("tar", [...unpack, "-C", installed], { cwd: folder, timeoutMs });
  for (const name of Object.keys(readManifest().dependencies)) {
    const link = join(folder, "node_modules", name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(root, "node_modules", name), link);
  }
}, timeoutMs);

afterAll(() => rmSync(folder, { recursive: true }));

test(
  "the package runs an ensemble and its console, and exports the typed client library",
  async () => {
    const { bin } = readManifest();
    const up = new CommandRun({ folder, entry: join(installed, bin.ensemble) }, "up", ...ANY_PORTS);
    const [, servers = ""] = await up.match(/^Connection string: (.*)\n/mu);
    await expectServedPage(await up.consoleAddress(), "default/quickstart");
    const program = `
    import { connect } from "ensemble";
    import type { Stat } from "ensemble";
    const client = await connect("${servers}");
    const path: string = await client.create("/greeting", "hello");
    const { data, stat } = await client.getData(path);
    const { version }: Stat = stat;
    console.log(String(data), version);
    await client.close();
  `;
    writeFileSync(join(folder, "program.mts"), program);
    const { stdout } = await runCommand(process.execPath, ["program.mts"], {
      cwd: folder,
      timeoutMs,
    });
    expect(stdout).toBe("hello 0\n");
    const compiler = join(root, "node_modules/typescript/bin/tsc");
    const flags = ["--noEmit", "--strict", "--target", "es2024"];
    // No flag names types, because the package depends on those that its own types need.
    for (const module of ["--module node16", "--module esnext --moduleResolution bundler"]) {
      const command = [compiler, ...flags, ...module.split(" "), "program.mts"];
      await runCommand(process.execPath, command, { cwd: folder, timeoutMs });
    }
  },
  timeoutMs,
);

test("the bundled command finds the program of its workers", async () => {
  const spec = { replicas: 1, config: { "ensemble.clientWorkers": 1 } };
  const kind = { apiVersion: "ensemble.dev/v1", kind: "Ensemble" };
  const text = JSON.stringify({ ...kind, metadata: { name: "workers" }, spec });
  writeFileSync(join(folder, "workers.yaml"), text);
  const entry = join(installed, readManifest().bin.ensemble);
  const up = new CommandRun({ folder, entry }, "up", "workers.yaml", "--no-console", ...ANY_PORTS);
  const [, servers = ""] = await up.match(/^Connection string: (.*)\n/mu);
  const { stdout } = await runCommand(process.execPath, [entry, "shell", "-s", servers, "ls", "/"]);
  expect(stdout).toBe("[zookeeper]\n");
});

test("every part of the bundled command loads, and none waits for the command's end", async () => {
  const main = join(installed, "dist/main");
  const chunks = readdirSync(main).filter((name) => name.endsWith(".chunk.js"));
  expect(chunks).toContain("server.chunk.js");
  // A chunk that imported the command would run it, and so print its help.
  const program = chunks.map((name) => `import "./${name}";`).join("");
  const flags = ["--input-type=module", "--eval", program];
  const result = await runCommand(process.execPath, flags, { cwd: main, timeoutMs });
  expect(result).toEqual({ stdout: "", stderr: "", exitCode: 0 });
});

test("the command refuses an old Node.js with a one-line error", async () => {
  const { bin, engines } = readManifest();
  const file = join(installed, "package.json");
  const text = readFileSync(file, "utf8");
  // Requires a newer Node.js, so that this one counts as old.
  writeFileSync(file, text.replace(engines.node, ">=99.1"));
  const command = [join(installed, bin.ensemble), "version"];
  const result = await runCommand(process.execPath, command, { allowFailure: true });
  expect(result).toEqual({
    stdout: "",
    stderr: `ensemble: expected Node.js 99.1 or later, found ${process.versions.node}\n`,
    exitCode: 1,
  });
  writeFileSync(file, text);
});

test("the command asks for 'npm ci' in a clone without its packages", async () => {
  const clone = join(folder, "clone");
  cpSync(join(root, "bin"), join(clone, "bin"), { recursive: true });
  const result = await runCommand(join(clone, "bin/ensemble"), ["up"], { allowFailure: true });
  const stderr = `ensemble: run 'npm ci' in ${clone} first\n`;
  expect(result).toEqual({ stdout: "", stderr, exitCode: 1 });
});
