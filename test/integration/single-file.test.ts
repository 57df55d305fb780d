/** The single file as a user gets it: alone in an empty folder, run by Node.js. */
import { spawn } from "node:child_process";
import { copyFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../src/client/index.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { expectServedPage } from "./console/support/served-page.ts";
import { ANY_PORTS, CommandRun } from "./support/command-run.ts";
import { startRefuser, writeKubeconfig } from "./support/refuser.ts";
import { eventually } from "../support/eventually.ts";
import { manifest } from "../../src/system/installation.ts";

test("the single file is the whole program", async () => {
  const built = join(temporaryFolder(), "ensemble.mjs");
  await runCommand(process.execPath, ["scripts/build/bundle-single.ts", built]);
  const folder = temporaryFolder();
  const entry = join(folder, "ensemble.mjs");
  copyFileSync(built, entry);
  const start = (...args: string[]) => new CommandRun({ folder, entry }, ...args);
  const run = (args: string[], env: Record<string, string> = {}, file = entry) =>
    runCommand(process.execPath, [file, ...args], { cwd: folder, env, allowFailure: true });

  expect((await run(["docs", "doctor.md#voters"])).stdout).toMatch(/^#+ `?voters`?\n/u);
  expect(await run(["version"])).toEqual({
    stdout: `${manifest.version}\n`,
    stderr: "",
    exitCode: 0,
  });
  const text = readFileSync(entry, "utf8");
  for (const name of ["commander", "node-forge", "@kubernetes/client-node"]) {
    const [firstLine] = readFileSync(`node_modules/${name}/LICENSE`, "utf8").trim().split("\n");
    expect(text).toContain(`\n// ${name} `);
    expect(text).toContain(firstLine);
  }

  // Members, their admin servers and metrics, the console, the shell, and the watchdog.
  const up = start("up", ...ANY_PORTS);
  const [member] = await up.members();
  const [, metrics] = await up.match(/^1 .* (127\S+) +\d+$/mu);
  expect(existsSync(join(folder, "data/quickstart.yaml"))).toBe(true);
  expect((await fetch(`http://127.0.0.1:${member!.adminPort}/commands/ruok`)).ok).toBe(true);
  expect(await (await fetch(`http://${metrics!}/metrics`)).text()).toContain("znode_count");
  await expectServedPage(await up.consoleAddress(), "default/quickstart");
  const servers = ["-s", `127.0.0.1:${member!.port}`];
  expect((await run(["shell", ...servers, "ls", "/"])).stdout).toBe("[zookeeper]\n");
  expect((await run(["lock", "/a", ...servers, "--", "sh", "-c", "exit 9"])).exitCode).toBe(9);

  // The thread of a drill.
  const archiver = start("backup", "archive", "archive", ...servers, "--base-after", "20");
  await archiver.match(/^Base /mu);
  await using client = await connect(servers[1]!);
  await Promise.all(Array.from({ length: 50 }, (_, at) => client.create(`/n${at}`)));
  await archiver.match(/^Successful restore test of /mu);

  // Workers for clients, and the packages for key stores.
  const [port, securePort] = await findFreePorts(2);
  const settings = `dataDir=alone
admin.enableServer=false
ensemble.clientWorkers=1
clientPort=${port!}
clientPortAddress=127.0.0.1
secureClientPort=${securePort!}
secureClientPortAddress=127.0.0.1
ssl.clientAuth=none
ssl.keyStore.location=${resolve("test/fixtures/tls/openssl-3.p12")}
ssl.keyStore.password=p\\u00e4ssw\\u00f6rd
`;
  writeFileSync(join(folder, "zoo.cfg"), settings);
  await start("server", "zoo.cfg").match(/"serving":true/u);
  await using other = await connect(`127.0.0.1:${port!}`);
  expect(await other.create("/through-a-worker")).toBe("/through-a-worker");

  // The clients of the object stores and of Kubernetes. The name of the file selects the plugin.
  const { url, requests } = await startRefuser();
  const keys = {
    ...{ AWS_ACCESS_KEY_ID: "a", AWS_SECRET_ACCESS_KEY: "b", AWS_REGION: "here" },
    STORAGE_EMULATOR_HOST: url,
    AZURE_STORAGE_CONNECTION_STRING: `BlobEndpoint=${url}/a;SharedAccessSignature=sig=b`,
  };
  for (const store of [`s3://bucket/x?endpoint=${url}`, "gs://bucket/x", "azblob://bucket/x"]) {
    expect((await run(["backup", "list", store], keys)).stderr).toContain("HTTP 403");
  }
  const env = { KUBECONFIG: writeKubeconfig(folder, url) };
  const plugin = join(folder, "kubectl-ensemble");
  copyFileSync(entry, plugin);
  expect((await run(["--help"], env, plugin)).stdout).toMatch(/^Usage: kubectl ensemble /u);
  await run(["status", "three"], env, plugin);
  expect(requests.splice(0).join()).toContain("/apis/ensemble.dev/");
  const ports = ["--health-port", "0", "--metrics-port", "0"];
  const words = [entry, "operator", "--image", "x", "--no-leader-elect", ...ports];
  const operator = spawn(process.execPath, words, { cwd: folder, env, stdio: "ignore" });
  onTestFinished(() => void operator.kill("SIGKILL"));
  const asksApi = () => requests.some((path) => path.startsWith("/api"));
  await eventually("the operator asks Kubernetes", asksApi);
});
