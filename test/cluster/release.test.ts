/**
 * Installs from the folder of a release alone, in each way of docs/start/install.md, and takes a
 * lock. ENSEMBLE_RELEASE names the folder; without it, the clean checkout is released first.
 */
import { mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { ARCHITECTURES, FILES, listFiles } from "../../scripts/release/files.ts";
import { ANY_PORTS, CommandRun } from "../integration/support/command-run.ts";
import { installKrew } from "../support/installs/krew.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import {
  EnsembleOnCluster,
  OPERATOR_NAMESPACE,
  removeDefinitions,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { eventually } from "./support/eventually.ts";
import { loadImage } from "./support/images.ts";
import { apply, clusterEnv, kubectl, must, run } from "./support/kubectl.ts";
import { VERSION } from "./support/versions.ts";

/** A little above the size that docs/operate/image.md states. */
const IMAGE_BYTES_MAX = 100e6;
const SMALL = {
  storage: { size: "100Mi" },
  resources: { requests: { cpu: "10m", memory: "64Mi" } },
};

const own = mkdtempSync(join(tmpdir(), "ensemble-released-"));
const given = process.env["ENSEMBLE_RELEASE"];
const release = resolve(given ?? join(own, "release"));
const pathOf = (file: keyof typeof FILES): string => join(release, FILES[file]);

beforeAll(async () => {
  const flags = ["--image", "localhost/released/ensemble", "--arch", "amd64"];
  if (given === undefined)
    console.log(await must("npm", ["run", "release", "--", release, ...flags]));
  await loadImage(pathOf("image"));
  await removeDefinitions();
}, 30 * 60_000);

afterAll(() => rmSync(own, { recursive: true }));

/** Returns the image's name, and the file with its settings. */
async function readImage(): Promise<{ name: string; config: string }> {
  const list = await must("tar", ["-xOf", pathOf("image"), "manifest.json"]);
  const [{ RepoTags, Config }] = JSON.parse(list) as [{ RepoTags: [string]; Config: string }];
  return { name: RepoTags[0], config: Config };
}

/** Returns a new project that has installed a package. */
async function install(tarball: string, ...flags: string[]): Promise<string> {
  const cwd = temporaryFolder();
  writeFileSync(join(cwd, "package.json"), "{}");
  const args = ["install", "--no-audit", "--no-fund", ...flags, tarball];
  await runCommand("npm", args, { cwd });
  return cwd;
}

/** Starts three servers, and uses them with a library that is installed in `cwd`. */
async function expectLock(entry: string, library: string, cwd: string): Promise<void> {
  const up = new CommandRun({ folder: temporaryFolder(), entry }, "up", ...ANY_PORTS);
  const [, servers = ""] = await up.match(/^Connection string: (.*)\n/mu);
  const program = `
    import { Lock, connect } from "${library}";
    const client = await connect("${servers}");
    await new Lock(client, "/lock").run(() => client.create("/greeting", "hello"));
    await client.close();`;
  await runCommand(process.execPath, ["--input-type=module", "-e", program], { cwd });
  expect((await runCommand(entry, ["version"])).stdout).toBe(`${VERSION}\n`);
  const read = await runCommand(entry, ["shell", "-s", servers], {
    input: "sync /\nget /greeting\n",
  });
  expect(read.stdout).toMatch(/^hello$/mu);
}

/** Takes a lock in the members' pods, which must run the archive's image. */
async function expectService(ensemble: EnsembleOnCluster): Promise<void> {
  const { namespace, name } = ensemble;
  expect((await ensemble.whenReady()).status?.readyReplicas).toBe(3);
  const digest = (await readImage()).config.replace("blobs/sha256/", "sha256:");
  const images = await kubectl(
    `get pods -n ${namespace} -o jsonpath={..containerStatuses..imageID}`,
  );
  expect(images.split(" ")).toEqual([digest, digest, digest]);
  const line = "ensemble lock /lock -- ensemble shell create /greeting hello";
  await kubectl(`exec -n ${namespace} ${name}-0 -- ${line}`);
  const shell = `exec -i -n ${namespace} ${name}-1 -- ensemble shell`;
  expect(await kubectl(shell, "sync /\nget /greeting\n")).toMatch(/^hello$/mu);
}

test("the checksums cover every file, and the SBOM has the version", async () => {
  const names = listFiles(given === undefined ? ["amd64"] : ARCHITECTURES).toSorted();
  expect(readdirSync(release).toSorted()).toEqual(names);
  const { stdout } = await runCommand("sha256sum", ["--check", FILES.checksums], { cwd: release });
  const others = names.filter((name) => name !== FILES.checksums);
  expect(stdout).toBe(others.map((name) => `${name}: OK\n`).join(""));
  expect(JSON.parse(readFileSync(pathOf("sbom"), "utf8"))).toMatchObject({
    bomFormat: "CycloneDX",
    metadata: { component: { name: "ensemble", version: VERSION } },
  });
});

test("the package is small, needs no registry, runs servers, and takes a lock", async () => {
  const project = await install(pathOf("package"), "--offline", "--cache", temporaryFolder());
  const { stdout } = await runCommand("du", ["--summarize", "--bytes", project]);
  expect(Number.parseInt(stdout, 10)).toBeLessThan(15e6);
  await expectLock(join(project, "node_modules/.bin/ensemble"), "ensemble", project);
});

test("the single file runs servers, and the client's package takes a lock", async () => {
  await expectLock(
    pathOf("single"),
    "ensemble-client",
    await install(pathOf("client"), "--offline"),
  );
});

test("the image is small, keeps its health check, and stands in for ZooKeeper's", async () => {
  expect(statSync(pathOf("image")).size).toBeLessThan(IMAGE_BYTES_MAX);
  const { name, config } = await readImage();
  expect(JSON.parse(await must("tar", ["-xOf", pathOf("image"), config]))).toMatchObject({
    config: {
      User: "1000:1000",
      Healthcheck: { Test: ["CMD", "ensemble-healthcheck"], Interval: 10e9 },
      Labels: { "org.opencontainers.image.version": VERSION },
    },
  });
  onTestFinished(async () => {
    await kubectl("delete pod released -n default --ignore-not-found");
  });
  await kubectl(`run released -n default --image=${name}`);
  const exec = (line: string) => ["exec", "released", "-n", "default", "--", "bash", "-ec", line];
  const isHealthy = async () => (await run("kubectl", exec("ensemble-healthcheck"))).code === 0;
  await eventually("the server is healthy", isHealthy);
  const inPod = (line: string): Promise<string> => must("kubectl", exec(line));
  expect(await inPod("echo srvr | nc localhost 2181")).toContain("Mode: standalone");
  expect(await inPod("zkCli.sh ls /")).toBe("[zookeeper]\n");
  expect(await inPod("openssl version")).toMatch(/^OpenSSL/u);
  expect(await inPod("stat -c '%u %a' /data /tmp")).toBe("1000 777\n0 1777\n");
  // Neither tools of the build nor the builder's certificate authorities
  expect(await inPod("command -v npm || ls -A /etc/ssl/certs")).toBe("");
});

test("install.yaml runs an ensemble, and the plugin from krew reports on it", async () => {
  const ensemble = new EnsembleOnCluster("released-plain", "three");
  onTestFinished(async () => {
    await kubectl(`delete namespace ${ensemble.namespace} --ignore-not-found --timeout=110s`);
    await removeOperator();
  });
  await must("kubectl", ["apply", "--server-side", "-f", pathOf("install")]);
  await kubectl(`rollout status deployment -n ${OPERATOR_NAMESPACE} --timeout=180s`);
  await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: ensemble.namespace } });
  await ensemble.want(SMALL);
  await expectService(ensemble);

  for (const [manifest, archive] of [
    ["krew", "plugin"],
    ["standaloneKrew", "standalone"],
  ] as const) {
    const root = temporaryFolder();
    const env = {
      KREW_ROOT: root,
      KREW_NO_UPGRADE_CHECK: "1",
      KUBECONFIG: clusterEnv()["KUBECONFIG"]!,
    };
    const from = [`--manifest=${pathOf(manifest)}`, `--archive=${pathOf(archive)}`];
    await runCommand(await installKrew(), ["install", ...from], { env });
    const plugin = join(root, "bin/kubectl-ensemble");
    const status = ["status", "-n", ensemble.namespace];
    const { stdout } = await runCommand(plugin, status, { env, allowFailure: true });
    expect(stdout).toContain(`members have version ${VERSION}`);
  }
});

test("the two charts run an ensemble", async () => {
  const ensemble = new EnsembleOnCluster("released-helm", "three");
  onTestFinished(async () => {
    await kubectl(`delete namespace ${ensemble.namespace} --ignore-not-found --timeout=110s`);
    await run("helm", ["uninstall", "ensemble-operator", "-n", OPERATOR_NAMESPACE]);
    await removeOperator();
  });
  const operator = ["ensemble-operator", pathOf("operatorChart"), "-n", OPERATOR_NAMESPACE];
  await must("helm", ["install", ...operator, "--create-namespace", "--wait"]);
  const three = ["three", pathOf("ensembleChart"), "-n", ensemble.namespace, "--create-namespace"];
  await must("helm", ["install", ...three, "-f", "-"], JSON.stringify({ spec: SMALL }));
  await expectService(ensemble);
});
