/**
 * An imported ensemble through hibernation, a bad spec, a second operator and three disasters. One
 * cluster cannot run a source beside its standby, so the store's volume is set back and forth.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { BackupObjects } from "./support/backup-objects.ts";
import {
  EnsembleOnCluster,
  OPERATOR_NAMESPACE,
  installOperator,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { apply, clusterEnv, kubectl, must } from "./support/kubectl.ts";
import { SPEC } from "./support/on-three-nodes.ts";
import { IMAGE } from "./support/versions.ts";

const NAMESPACE = "standby";
const POLL = { interval: 1000 };
const [SCHEDULE, RESTORE] = ["ensemblebackupschedule zk", "ensemblerestore zk-bootstrap"];
const ONE = { ...SPEC, replicas: 1 };
const BOOTSTRAP = { ...ONE, bootstrap: { restore: { store: "zk", allowEmpty: true } } };
/** No node has this label, which the pods of a volume store only prefer. */
const HELD = {
  ...BOOTSTRAP,
  podTemplate: { ...SPEC.podTemplate, nodeSelector: { standby: "open" } },
};

const ensemble = new EnsembleOnCluster(NAMESPACE, "zk");
const backups = new BackupObjects(NAMESPACE);
const copies = mkdtempSync(join(tmpdir(), "ensemble-standby-"));
let connectString: string | undefined;

const here = (line: string) => kubectl(`-n ${NAMESPACE} ${line}`);
const shell = (line: string) => here(`exec zk-1 -- ensemble shell ${line}`);
const schedule = () =>
  backups.apply("EnsembleBackupSchedule", "zk", { ensemble: "zk", store: "zk" });
const archiver = () => here("get pod -l app.kubernetes.io/instance=zk-archiver -o name");
const orphaned = async () => (await backups.status(SCHEDULE)).conditions?.at(-1);

async function storeFolder(): Promise<string> {
  const volume = await here("get pvc zk -o jsonpath={.spec.volumeName}");
  return kubectl(`get pv ${volume} -o jsonpath={.spec.local.path}`);
}

/** Gives the store the content that was saved under a name, or none. */
async function setStore(name: string | null): Promise<void> {
  const folder = await storeFolder();
  for (const entry of readdirSync(folder)) rmSync(join(folder, entry), { recursive: true });
  if (name !== null) await must("cp", ["-a", `${join(copies, name)}/.`, folder]);
}

async function archive(name: string): Promise<void> {
  await shell(`create /${name}`);
  await backups.whenArchived("zk", `/${name}`);
  await must("cp", ["-a", await storeFolder(), join(copies, name)]);
}

/** Loses everything but the store. */
async function lose(): Promise<void> {
  await here("delete ensemble,ensemblebackupschedule --all");
  await here("delete pvc -l app.kubernetes.io/name=ensemble");
  await expect.poll(archiver, POLL).toBe("");
  await kubectl("label node --all standby-");
}

/** Starts a bootstrap whose member gets a node only after the store has the late writes. */
async function bootstrapLate(before: string | null, words: string): Promise<void> {
  await setStore(before);
  await ensemble.want(HELD);
  await schedule();
  await expect.poll(() => ensemble.pods(), POLL).toHaveLength(1);
  await backups.whenPhase(RESTORE, "Restoring", words);
  expect(await archiver()).toBe("");
  await setStore("late");
  await kubectl("label node --all standby=open");
  const { status } = await ensemble.whenReady();
  expect(await shell("ls /")).toContain("late");
  expect(status.connectString).toBe(connectString);
  expect(await backups.whenPhase(RESTORE, "Complete")).toMatchObject({
    zxid: status.recovery.zxid,
  });
  await expect.poll(orphaned, POLL).toMatchObject({ status: "False", reason: "Restored" });
}

/** Runs one server with the id 1, so that the members' ids begin with 2. */
async function startOldServer(): Promise<string> {
  const host = `old.old.${NAMESPACE}.svc.cluster.local`;
  const lines = [
    ...["dataDir=/tmp", "tickTime=500", "initLimit=20", "syncLimit=10", "skipACL=yes"],
    ...["reconfigEnabled=true", "standaloneEnabled=false", `server.1=${host}:2888:3888;2181`],
  ];
  const script =
    'cd /tmp && echo 1 >myid && printf "%s\\n" "$@" >zoo.cfg && ensemble server zoo.cfg';
  const container = { name: "old", image: IMAGE, command: ["sh", "-c", script, "-", ...lines] };
  const common = {
    apiVersion: "v1",
    metadata: { name: "old", namespace: NAMESPACE, labels: { app: "old" } },
  };
  const service = { clusterIP: "None", publishNotReadyAddresses: true, selector: { app: "old" } };
  const pod = { hostname: "old", subdomain: "old", containers: [container] };
  await apply({ ...common, kind: "Service", spec: service }, { ...common, kind: "Pod", spec: pod });
  return `${host}:2181`;
}

beforeAll(async () => {
  await installOperator();
  await kubectl(`create namespace ${NAMESPACE}`);
  await here("wait --for=create serviceaccount/default");
  await ensemble.want({ ...ONE, bootstrap: { import: { servers: [await startOldServer()] } } });
  await ensemble.whenReason("Imported", "OldServersMayGo");
  await here("delete pod old --now");
  await backups.storeOnVolume("zk");
  await schedule();
  await backups.whenPhase(SCHEDULE, "Archiving");
  ({ connectString } = (await ensemble.whenReady()).status);
  await archive("early");
}, 10 * 60_000);

afterAll(async () => {
  rmSync(copies, { recursive: true });
  await kubectl("label node --all standby-");
  await installOperator();
  await kubectl(`delete namespace ${NAMESPACE} --ignore-not-found --timeout=110s`);
  await removeOperator();
});

test("a second operator leaves the archiver alone", async () => {
  const generation = () => here("get deploy zk-archiver -o jsonpath={.metadata.generation}");
  const before = await generation();
  const lease = `--lease-namespace ${NAMESPACE} --lease-name second`;
  const line = `operator --image other:1 ${lease} --health-port 0 --metrics-port 0`;
  const child = spawn(process.execPath, [ENTRY_POINT, ...line.split(" ")], {
    env: clusterEnv(),
    stdio: "ignore",
  });
  const ended = once(child, "exit");
  onTestFinished(() => (child.kill(), ended));
  await expect.poll(() => ensemble.events("ManagedByAnother"), POLL).not.toEqual([]);
  await backups.apply("EnsembleBackup", "once", { ensemble: "zk", store: "zk" });
  await backups.whenPhase("ensemblebackup once", "Complete");
  expect(await generation()).toBe(before);
});

test("the archiver keeps its pod beside a priority class that no member gets", async () => {
  const before = await archiver();
  await ensemble.want({
    ...BOOTSTRAP,
    podTemplate: { ...SPEC.podTemplate, priorityClassName: "misspelt" },
  });
  await ensemble.whenReason("Degraded", "QuorumLost");
  await ensemble.want(BOOTSTRAP);
  await ensemble.whenReady();
  expect(await archiver()).toBe(before);
});

test("the archiver rests during hibernation", async () => {
  await ensemble.want({ ...BOOTSTRAP, hibernated: true });
  const { conditions } = await backups.whenPhase(SCHEDULE, "Suspended", "hibernated");
  expect(conditions).toContainEqual(expect.objectContaining({ type: "Stalled", status: "False" }));
  await expect.poll(archiver, POLL).toBe("");
  await ensemble.want(BOOTSTRAP);
  await ensemble.whenReady();
  await backups.whenPhase(SCHEDULE, "Archiving");
  await archive("late");
});

test("a delayed bootstrap serves the end of the archive, under the former names", async () => {
  await lose();
  await bootstrapLate("early", "");
});

test("neither a leftover restore nor an outdated verdict causes an empty start", async () => {
  const orphan = JSON.stringify([{ op: "remove", path: "/metadata/ownerReferences" }]);
  await here(`patch ${RESTORE} --type=json -p ${orphan}`);
  await lose();
  await bootstrapLate(null, "starts empty");
});

test("a promoted rehearsal reports the archive that has grown past it", async () => {
  await lose();
  await setStore("early");
  await ensemble.want(BOOTSTRAP);
  await ensemble.whenReady();
  expect(await shell("ls /")).not.toContain("late");
  await here(`delete ${RESTORE}`);
  await setStore("late");
  await schedule();
  await backups.whenPhase(SCHEDULE, "Archiving");
  await expect.poll(orphaned, POLL).toMatchObject({ type: "OrphanedArchive", status: "True" });
});

test("an operator that is deleted with its namespace releases the Ensembles there", async () => {
  const beside = new EnsembleOnCluster(OPERATOR_NAMESPACE, "beside");
  await beside.want({ ...ONE, storage: { ...SPEC.storage, retention: { whenDeleted: "Delete" } } });
  expect((await beside.whenReady()).metadata.finalizers).toHaveLength(1);
  await kubectl(`delete namespace ${OPERATOR_NAMESPACE} --timeout=110s`);
});
