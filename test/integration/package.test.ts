/**
 * The packages `ensemble` and `ensemble-client` as a user installs them: packed, and installed in an
 * empty folder, without a registry.
 */
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { publint } from "publint";
import { afterAll, beforeAll, expect, test } from "vitest";
import * as library from "../../src/index.ts";
import { manifest as own } from "../../src/system/installation.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { expectServedPage } from "./console/support/served-page.ts";
import { ANY_PORTS, CommandRun } from "./support/command-run.ts";
import { packCheckout } from "./support/pack-checkout.ts";

interface Manifest {
  readonly bin: { readonly ensemble: string };
  readonly engines: { readonly node: string };
}

const root = fileURLToPath(new URL("../..", import.meta.url));
const folder = mkdtempSync(join(tmpdir(), "ensemble-package-"));
const installed = join(folder, "node_modules/ensemble");
const timeoutMs = 300_000;
const TARBALLS = {
  ensemble: join(folder, `ensemble-${own.version}.tgz`),
  "ensemble-client": join(folder, `client/ensemble-client-${own.version}.tgz`),
};

/** Runs Node.js in the user's folder, and returns its standard output. */
async function node(...args: string[]): Promise<string> {
  return (await runCommand(process.execPath, args, { cwd: folder, timeoutMs })).stdout;
}

/** Returns the program of one of this clone's packages, by the URL of its package.json. */
function programOf(manifest: string, name: string): string {
  const { bin } = JSON.parse(readFileSync(new URL(manifest), "utf8")) as {
    bin: string | Record<string, string>;
  };
  return fileURLToPath(new URL(typeof bin === "string" ? bin : (bin[name] ?? ""), manifest));
}

const ATTW = programOf(import.meta.resolve("@arethetypeswrong/cli/package.json"), "attw");
const JEST = programOf(import.meta.resolve("jest/package.json"), "jest");
const TSC = programOf(import.meta.resolve("typescript/package.json"), "tsc");
const VITEST = programOf(import.meta.resolve("vitest/package.json"), "vitest");

function readManifest(): Manifest {
  return JSON.parse(readFileSync(join(installed, "package.json"), "utf8")) as Manifest;
}

beforeAll(async () => {
  const copy = await packCheckout(folder, timeoutMs);
  const packClient = ["--prefix", copy, "run", "pack:client", "--", "client"];
  await runCommand("npm", packClient, { cwd: folder, timeoutMs });
  rmSync(copy, { recursive: true });
  writeFileSync(join(folder, "package.json"), "{}");
  const flags = ["--offline", "--cache", join(folder, "cache"), "--no-audit", "--no-fund"];
  const install = ["install", ...flags, ...Object.values(TARBALLS)];
  await runCommand("npm", install, { cwd: folder, timeoutMs });
  // Only the users of the client's package install these types themselves.
  const types = join(folder, "node_modules/ensemble-client/node_modules/@types/node");
  mkdirSync(dirname(types), { recursive: true });
  symlinkSync(join(root, "node_modules/@types/node"), types);
}, 3 * timeoutMs);

afterAll(() => rmSync(folder, { recursive: true }));

test(
  "the package runs an ensemble and its console, and exports the client library",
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
  },
  timeoutMs,
);

test("the package installs no other, and takes less than 25 MB of a disk", async () => {
  const packages = readdirSync(dirname(installed)).filter((name) => !name.startsWith("."));
  expect(packages.toSorted()).toEqual(Object.keys(TARBALLS));
  const { stdout } = await runCommand("du", ["--summarize", "--block-size=1", installed]);
  expect(Number.parseInt(stdout, 10)).toBeLessThan(25e6);
});

test("the SBOM lists exactly the packages whose licences the package has", async () => {
  const cwd = temporaryFolder();
  for (const name of ["package.json", "package-lock.json"])
    cpSync(join(root, name), join(cwd, name));
  await runCommand(process.execPath, [join(root, "scripts/dependencies/sbom.ts")], { cwd });
  const sbom = readFileSync(join(cwd, "sbom.cdx.json"), "utf8");
  const { components } = JSON.parse(sbom) as { components: { "bom-ref": string }[] };
  const read = (file: string): string => readFileSync(join(installed, "dist", file), "utf8");
  const page = JSON.parse(read("console/page.json")) as { "licences.txt": string };
  const titles = `${read("NOTICES")}${page["licences.txt"]}`.matchAll(
    /^(?:\/\/ )?(\S+) (\d+\.\d+\.\S+) \(.*\)$/gmu,
  );
  const noticed = new Set([...titles].map(([, name, version]) => `${name!}@${version!}`));
  noticed.delete(`ensemble@${own.version}`);
  expect(new Set(components.map((one) => one["bom-ref"]))).toEqual(noticed);
  const libraries = [
    "@kubernetes/client-node",
    "express",
    "js-yaml",
    "winston",
    "jks-js",
    "preact",
  ];
  for (const name of libraries) expect(sbom).toContain(`"bom-ref": "${name}@`);
  expect(sbom).not.toMatch(/"scope": "optional"|cdx:npm:package:development/u);
});

test("the client's package needs no other, and is smaller than 1.5 MB", () => {
  const client = join(folder, "client");
  const manifest = JSON.parse(readFileSync(join(client, "package.json"), "utf8")) as object;
  expect(Object.keys(manifest).filter((key) => /dependencies|scripts/iu.test(key))).toEqual([]);
  const files = readdirSync(client, { recursive: true, encoding: "utf8" });
  // On a disk, and with its tarball.
  const bytes = files.reduce((sum, file) => sum + statSync(join(client, file)).blocks * 512, 0);
  expect(bytes).toBeLessThan(1_500_000);
});

test.for(Object.keys(TARBALLS))("the types of %s have no internal members", (name) => {
  const file = join(folder, "node_modules", name, "dist/library/declarations.d.cts");
  const text = readFileSync(file, "utf8");
  expect(text).toContain("get sessionId(): bigint;");
  expect(text).not.toMatch(/@internal|\b(?:watchAside|batchMax|tlsOf|Caller)\b/u);
});

test.for(Object.keys(TARBALLS))("%s gives the library, and loads nothing else", async (name) => {
  const program = `
    const { registerHooks } = require("node:module");
    const loaded = [];
    registerHooks({ load: (url, context, next) => (loaded.push(url), next(url, context)) });
    const required = require("${name}");
    import("${name}").then((imported) => {
      const misnamed = Object.keys(imported).filter((key) => (imported[key].name ?? key) !== key);
      const files = loaded.filter((url) => !url.startsWith("node:"));
      console.log(JSON.stringify({
        names: [imported, required].map((each) => Object.keys(each).sort()),
        misnamed,
        isShared: imported.ZkError === required.ZkError,
        others: files.filter((url) => !/\\/${name}\\/dist\\/(index|library\\/[\\w-]+)\\.c?js$/.test(url)),
      }));
    });`;
  const names = Object.keys(library).sort();
  const found = { names: [names, names], misnamed: [], others: [] };
  expect(JSON.parse(await node("--eval", program))).toEqual({ ...found, isShared: true });
  const commonJs = await node("--no-experimental-require-module", "--eval", program);
  expect(JSON.parse(commonJs)).toEqual({ ...found, isShared: false });
});

test("the package shows the pages that its messages name", async () => {
  const program = join(installed, "dist/main/start.js");
  expect(await node(program, "docs", "tools/doctor#voters")).toMatch(/^#+ `?voters`?\n/u);
});

test("the package exports what is documented, and nothing else", () => {
  const { resolve } = createRequire(join(folder, "program.js"));
  const programs = ["start", "ensemble", "kubectl-ensemble"].map((name) => `dist/main/${name}.js`);
  const [crd] = readdirSync(join(installed, "crds"));
  const data = ["manifests/install.yaml", `crds/${crd}`, "charts/ensemble/Chart.yaml"];
  for (const file of ["package.json", "dist/index.js", ...programs, ...data]) {
    expect(resolve(`ensemble/${file}`)).toBe(join(installed, file));
  }
  for (const file of ["dist/main/server.chunk.js", "README.md"]) {
    expect(statSync(join(installed, file)).isFile()).toBe(true);
    expect(() => resolve(`ensemble/${file}`)).toThrow('is not defined by "exports"');
  }
});

test.for(Object.entries(TARBALLS))("publint and attw find no fault in %s", async ([name, file]) => {
  const tarball = new Uint8Array(readFileSync(file)).buffer;
  expect((await publint({ pack: { tarball } })).messages).toEqual([]);
  const entries = ["--entrypoints", ".", ...(name === "ensemble" ? ["./testing"] : [])];
  const report = await node(ATTW, file, "--no-definitely-typed", ...entries);
  expect(report).toContain("No problems found");
});

test.for([
  "--module commonjs --moduleResolution node10 --ignoreDeprecations 6.0 --target es5",
  "--module node16 --skipLibCheck",
  "--module nodenext --skipLibCheck",
  "--module esnext --moduleResolution bundler --skipLibCheck",
])("TypeScript finds the types with %s", async (flags) => {
  const program = `
    import { Lock, Queue, Transaction, type EnsembleClient, type Stat } from "ensemble";
    import { startEnsemble } from "ensemble/testing";
    import { connect } from "ensemble-client";
    export async function run(): Promise<Stat | null> {
      await using ensemble = await startEnsemble({ servers: 3 });
      const own: EnsembleClient = await ensemble.connect();
      await new Lock(own, "/lock").run(async () => undefined);
      await new Queue(own, "/queue").put("job");
      const client = await connect(ensemble.connectString);
      // @ts-expect-error The types are not 'any'.
      await client.create(1);
      // @ts-expect-error Only a client makes one.
      new Transaction();
      return client.exists("/");
    }`;
  const files = ["typed.cts", "typed.mts"];
  for (const file of files) writeFileSync(join(folder, file), program);
  // No flag names types or libraries, because the packages name those that they need.
  const words = `--noEmit --strict --skipDefaultLibCheck ${flags}`.split(" ");
  expect(await node(TSC, ...words, ...files)).toBe("");
});

/** A user's test. `test`, `assert` and what the packages export are in its scope. */
const USERS_TEST = `
  test("a lock ends with its session", async () => {
    const ensemble = await startEnsemble();
    try {
      const client = await ensemble.connect();
      const hold = await new Lock(client, "/lock").acquire();
      await assert.rejects(client.getData("/none"), ZkError);
      const other = await connect(ensemble.connectString);
      await ensemble.expireSession(client);
      await other.create("/after", Buffer.from("a"));
      assert.equal((await other.exists("/lock"))?.numChildren ?? 0, 0);
      if (!hold.signal.aborted) await new Promise((resolve) => (hold.signal.onabort = resolve));
      await other.close();
      // The code for Kerberos is loaded on demand.
      const sasl = { mechanism: "kerberos", keytab: "none.keytab", kdcs: [ensemble.connectString] };
      await assert.rejects(connect(ensemble.connectString, { sasl }), /none\\.keytab/);
    } finally {
      await ensemble.close();
    }
  }, ...LIMIT);`;

test.for([
  { runner: "Jest", file: "jest.test.js", passed: /Tests: +1 passed, 1 total/u },
  { runner: "vitest", file: "vitest.test.mjs", passed: /Tests +1 passed \(1\)/u },
  { runner: "node:test", file: "node.test.cjs", passed: /pass 1\n/u },
])("a test with real servers passes under $runner", async ({ runner, file, passed }) => {
  const imports = {
    "{ Lock, ZkError }": "ensemble",
    "{ startEnsemble }": "ensemble/testing",
    "{ connect }": "ensemble-client",
    assert: "node:assert",
    ...(runner === "node:test" ? { "{ test }": "node:test" } : {}),
  };
  const lines = Object.entries(imports).map(([names, from]) => {
    return file.endsWith(".mjs")
      ? `import ${names} from "${from}";`
      : `const ${names} = require("${from}");`;
  });
  const limit = runner === "node:test" ? "" : String(timeoutMs);
  const cwd = join(folder, file.replaceAll(".", "-"));
  mkdirSync(cwd);
  writeFileSync(join(cwd, "package.json"), "{}");
  writeFileSync(join(cwd, file), lines.join("\n") + USERS_TEST.replace("...LIMIT", limit));
  const command = {
    Jest: [JEST, "--cacheDirectory", join(cwd, "cache")],
    vitest: [VITEST, "run", "--globals"],
  }[runner] ?? ["--test"];
  const options = { cwd, timeoutMs, env: { NO_COLOR: "1", FORCE_COLOR: "0" } };
  const { stdout, stderr } = await runCommand(process.execPath, command, options);
  expect(stdout + stderr).toMatch(passed);
});

test("the program in docs/develop/test-servers.md prints what the page says", async () => {
  const page = readFileSync(join(installed, "docs/develop/test-servers.md"), "utf8");
  const [code = "", output] = ["ts", "text"].map(
    (kind) => page.split(`\`\`\`${kind}\n`)[1]?.split("```")[0],
  );
  writeFileSync(join(folder, "page.mts"), code);
  expect(await node("page.mts")).toBe(output);
});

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
  cpSync(join(root, "package.json"), join(clone, "package.json"));
  const result = await runCommand(join(clone, "bin/ensemble"), ["up"], { allowFailure: true });
  const stderr = `ensemble: run 'npm ci' in ${clone} first\n`;
  expect(result).toEqual({ stdout: "", stderr, exitCode: 1 });
  const start = ["start", "--silent", "--prefix", clone];
  expect(await runCommand("npm", start, { allowFailure: true })).toEqual(result);
});
