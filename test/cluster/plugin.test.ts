/** `kubectl ensemble` through the real kubectl, on three members with a store and a schedule. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import type { LogRecord } from "../../src/cli/kubectl/log-lines.ts";
import type { EnsembleStatus } from "../../src/operator/inspect/read-status.ts";
import { findSecrets } from "../support/secrets/find-secrets.ts";
import { BackupObjects } from "./support/backup-objects.ts";
import {
  EnsembleOnCluster,
  OPERATOR_NAMESPACE,
  installOperator,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { apply, clusterEnv, get, kubectl, must, run, type Ran } from "./support/kubectl.ts";
import { NODES, ONE_IN_EACH_ZONE } from "./support/nodes.ts";

const withRetry = { interval: 200 };

const namespace = "backups";
const ensemble = new EnsembleOnCluster(namespace, "three");

/** Runs a command of the plugin in the ensemble's namespace. */
function plugin(line: string): Promise<Ran> {
  return run("kubectl", ["ensemble", "-n", namespace, ...line.split(" ")]);
}

/** Starts a program that runs until the test ends. */
function start(program: string, ...args: string[]) {
  const child = spawn(program, args, { env: clusterEnv() });
  const exit = once(child, "close");
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (chunk: Buffer) => (output += chunk.toString()));
  }
  onTestFinished(async () => {
    child.kill();
    await exit;
  });
  return { child, exit, output: () => output };
}

async function makeFolder(): Promise<string> {
  const folder = await mkdtemp(path.join(tmpdir(), "ensemble-plugin-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  return folder;
}

/** Returns the names of a report's files, and all their text. */
async function unpack(archive: string): Promise<{ names: string; text: string }> {
  const [names, text] = await Promise.all([
    must("tar", ["-tzf", archive]),
    must("tar", ["-xzOf", archive]),
  ]);
  return { names, text };
}

beforeAll(async () => {
  await installOperator();
  await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
  const backups = new BackupObjects(namespace);
  await backups.storeOnVolume("offsite");
  await ensemble.want({
    storage: { size: "100Mi" },
    config: { tickTime: 500 },
    resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "512Mi" } },
    podTemplate: { ...ONE_IN_EACH_ZONE, terminationGracePeriodSeconds: 10 },
  });
  await ensemble.whenReady();
  await backups.apply("EnsembleBackupSchedule", "three", { ensemble: "three", store: "offsite" });
  await backups.whenPhase("ensemblebackupschedule three", "Archiving");
  for (const node of ["/app", "/app/config precious"]) {
    await kubectl(`exec -n ${namespace} three-0 -- ensemble shell create ${node}`);
  }
});

afterAll(async () => {
  await kubectl(`delete namespace ${namespace} --ignore-not-found --timeout=110s`);
  await removeOperator();
});

describe("On a healthy ensemble", () => {
  test("status, doctor and top reach all members", async () => {
    const [status, doctor, top] = await Promise.all([
      plugin("status"),
      plugin("doctor --only voters --verbose"),
      plugin("top --once"),
    ]);
    expect(status).toMatchObject({ code: 0, stderr: "" });
    expect(status.stdout).toMatch(/^WELL {2}backups\/three is serving: 3 of 3 voters/u);
    expect(status.stdout).toMatch(
      new RegExp(`^${await ensemble.leader()} +\\d +leader +serves`, "mu"),
    );
    expect(status.stdout).toContain("schedule three: archiving continuously");
    expect(doctor.stdout).toContain("the ensemble survives the loss of any one host");
    expect(top).toMatchObject({ code: 0, stdout: expect.stringContaining("3 of 3 serving") });
  });

  test("transfer-leader moves the leader, and logs shows it on all members in order", async () => {
    const to = (await ensemble.leader()) === "three-0" ? "three-1" : "three-0";
    const following = start("kubectl", "ensemble", "logs", "-n", namespace, "-f", "--json");
    await expect.poll(following.output, withRetry).toContain("Role changed");
    const from = following.output().length;
    expect((await plugin(`transfer-leader --to ${to}`)).stdout).toContain(
      `${to} is now the leader`,
    );
    await expect.poll(() => ensemble.leader(), withRetry).toBe(to);
    const isLeading = new RegExp(`"pod":"${to}".*"Role changed".*"lead`, "u");
    await expect.poll(() => following.output().slice(from), withRetry).toMatch(isLeading);
    const { stdout } = await plugin("logs --since 1h --json");
    const records = stdout
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as LogRecord);
    expect(new Set(records.map(({ pod }) => pod)).size).toBe(3);
    const times = records.map(({ time }) => time);
    expect(times).toEqual(times.toSorted());
  });

  test("report has objects, logs and metrics, but neither data nor secrets", async () => {
    const archive = path.join(await makeFolder(), "report.tar.gz");
    const written = await plugin(`report -o ${archive}`);
    expect(written.code).toBe(0);
    expect(written.stderr).toMatch(/^(Reading .*\n)*$/u);
    const { names, text } = await unpack(archive);
    const wanted = ["doctor.txt", "events.txt", "Ensemble/three.yaml", "Secret/three-admin.yaml"];
    for (const name of [
      ...wanted,
      "logs/three-0.log",
      "logs/ensemble-operator",
      "three-2/metrics.txt",
    ]) {
      expect(names).toContain(name);
    }
    const { data } = await get<{ data: { password: string } }>(
      `secret three-admin -n ${namespace}`,
    );
    expect(text).toContain("znode_count");
    expect([data.password, "precious"].filter((secret) => text.includes(secret))).toEqual([]);
    expect(findSecrets(text)).toEqual([]);
  });

  test("with the role 'view', status and report work and name the missing rights", async () => {
    const folder = await makeFolder();
    await kubectl(`create rolebinding viewer --clusterrole=view --user=viewer -n ${namespace}`);
    const config = JSON.parse(await kubectl("config view --raw --flatten -o json")) as {
      users: { user: object }[];
    };
    const users = config.users.map((entry) => ({
      ...entry,
      user: { ...entry.user, as: "viewer" },
    }));
    const kubeconfig = path.join(folder, "kubeconfig");
    await writeFile(kubeconfig, JSON.stringify({ ...config, users }));
    const asViewer = (line: string) => plugin(`${line} --kubeconfig ${kubeconfig}`);
    const archive = path.join(folder, "report.tar.gz");
    const [report, backup] = await Promise.all([
      asViewer(`report -o ${archive}`),
      asViewer("backup"),
    ]);
    const lack = "You lack permission to";
    expect(report).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(`${lack} get pods/portforward`),
    });
    const { names, text } = await unpack(archive);
    expect(names).toContain("logs/three-0.log");
    expect(text).toContain("WELL  backups/three is serving: 3 of 3 members are ready");
    expect(backup).toMatchObject({
      code: 6,
      stderr: expect.stringContaining(`${lack} create ensemblebackups.ensemble.dev`),
    });
  });
});

// `tutorial.test.ts` types the name.
describe("Before a restore", () => {
  test("restore changes nothing unless the name is typed", async () => {
    expect(await plugin("backup --name mine")).toMatchObject({ code: 0 });
    const [dry, unasked] = await Promise.all([
      plugin("restore --backup mine --dry-run"),
      plugin("restore --backup mine"),
      plugin("shell -- set /app/config spoilt"),
    ]);
    await kubectl("create --dry-run=server -f -", dry.stdout);
    expect(unasked).toMatchObject({ code: 2, stderr: expect.stringContaining("--yes") });
    const line = `kubectl ensemble restore -n ${namespace} --backup mine --name typed`;
    const terminal = start("script", "-qec", line, "/dev/null");
    await expect.poll(terminal.output, withRetry).toContain("Type the name");
    terminal.child.stdin.write("yes\n");
    await terminal.exit;
    expect(terminal.output()).toContain("Nothing was changed");
    expect(await kubectl(`get ensemblerestores -n ${namespace} -o name`)).not.toContain("typed");
    expect((await plugin("shell -- get /app/config")).stdout).toContain("spoilt");
  });
});

// This comes last, because it leaves the ensemble broken.
describe("On a broken ensemble", () => {
  test("status tells the truth without a quorum and without an operator", async () => {
    const operator = `deployment/ensemble-operator -n ${OPERATOR_NAMESPACE}`;
    const nodes = NODES.join(" ");
    onTestFinished(async () => {
      await kubectl(`uncordon ${nodes}`);
      await kubectl(`scale ${operator} --replicas=1`);
    });
    await kubectl(`scale ${operator} --replicas=0`);
    await kubectl(`wait --for=delete pod --all -n ${OPERATOR_NAMESPACE} --timeout=60s`);
    const watching = start(
      "kubectl",
      "ensemble",
      "status",
      "-n",
      ensemble.namespace,
      "-w",
      "--json",
    );
    const last = (): Partial<EnsembleStatus> =>
      JSON.parse(watching.output().split("\n").at(-2) ?? "{}") as object;
    await expect
      .poll(last, withRetry)
      .toMatchObject({ state: "well", operator: { isRunning: false } });
    await kubectl(`cordon ${nodes}`);
    await ensemble.deletePods(["three-0", "three-1"]);
    await expect.poll(last, withRetry).toMatchObject({
      state: "down",
      members: [{ state: "Unschedulable" }, { state: "Unschedulable" }, { state: "has no leader" }],
      next: expect.stringContaining("three-0 is unschedulable"),
    });
    const [backup, logs] = await Promise.all([plugin("backup"), plugin("logs")]);
    expect(backup).toMatchObject({
      code: 4,
      stderr: expect.stringContaining("The operator is not running"),
    });
    expect(logs).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("three-2"),
      stderr: expect.stringContaining("three-0: Unschedulable"),
    });
  });
});
