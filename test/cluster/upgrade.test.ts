/** What the operator of the previous release has made comes through `helm upgrade`, under clients. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { PREVIOUS_RELEASE } from "../../src/base/index.ts";
import { PREVIOUS } from "../promises/support/recordings.ts";
import { connect } from "../support/strict-client.ts";
import { BackupObjects } from "./support/backup-objects.ts";
import { clusterTransport } from "./support/cluster-transport.ts";
import {
  EnsembleOnCluster,
  OPERATOR_NAMESPACE,
  removeDefinitions,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { eventually } from "./support/eventually.ts";
import { helmUpgrade, prepareRelease } from "./support/helm.ts";
import { apply, kubectl, must } from "./support/kubectl.ts";
import { UnderLoad } from "./support/under-load.ts";
import { VERSION } from "./support/versions.ts";

const [OLD, NEW] = [PREVIOUS_RELEASE, VERSION];
const NAMESPACE = "upgraded";
/** Longer than the operator's pause between two looks at an ensemble that is as wanted. */
const QUIET_MS = 20_000;
const SMALL = {
  storage: { size: "100Mi" },
  resources: { requests: { cpu: "10m", memory: "64Mi" } },
};

const three = new EnsembleOnCluster(NAMESPACE, "three");
/** Its member stays at the old version. */
const pinned = new EnsembleOnCluster(NAMESPACE, "pinned");
const restored = new EnsembleOnCluster(NAMESPACE, "restored");
const backups = new BackupObjects(NAMESPACE);
let load: UnderLoad;
let archive: string | undefined;

async function write(path: string): Promise<void> {
  const client = await connect(three.connectString, { transport: clusterTransport });
  await client.create(path).finally(() => client.close());
}

beforeAll(async () => {
  const old = await prepareRelease(OLD, PREVIOUS);
  await removeDefinitions();
  await helmUpgrade(old);
  await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } });
}, 20 * 60_000);

afterAll(async () => {
  await kubectl(`delete namespace ${NAMESPACE} --ignore-not-found --timeout=110s`);
  await must("helm", ["uninstall", "ensemble-operator", "-n", OPERATOR_NAMESPACE]);
  await removeOperator();
});

test(`the operator of ${OLD} runs ensembles, a schedule and a backup`, async () => {
  await three.wantExactly(SMALL);
  await pinned.want({ ...SMALL, replicas: 1, version: OLD });
  await Promise.all([three.whenReady(), pinned.whenReady()]);
  await backups.storeOnVolume("near");
  const spec = { ensemble: "three", store: "near" };
  await backups.apply("EnsembleBackupSchedule", "three", spec);
  ({ archive } = await backups.whenPhase("ensemblebackupschedule three", "Archiving"));
  await write("/before");
  await backups.apply("EnsembleBackup", "old", spec);
  await backups.whenPhase("ensemblebackup old", "Complete");
  load = await UnderLoad.start(three.connectString);
});

test("the upgrade replaces each pod at most once, and loses no session or write", async () => {
  const uids = new Map<string, Set<string>>();
  let changedMs = performance.now();
  const isOver = async (): Promise<boolean> => {
    const pods = await three.pods();
    for (const { metadata, status } of [...pods, ...(await pinned.pods())]) {
      const known = uids.get(metadata.name) ?? new Set();
      if (!known.has(metadata.uid)) changedMs = performance.now();
      uids.set(metadata.name, known.add(metadata.uid));
      expect(status.containerStatuses?.[0]?.restartCount ?? 0, metadata.name).toBe(0);
    }
    const areNew = pods.every(({ spec }) => spec.containers[0]?.image.endsWith(NEW));
    return areNew && performance.now() - changedMs > QUIET_MS;
  };
  await isOver();
  await load.during("helm upgrade", () =>
    Promise.all([helmUpgrade("."), eventually("all members are new", isOver)]),
  );
  await Promise.all([three.whenReady(), pinned.whenReady()]);
  await isOver();
  const replacements = Object.fromEntries([...uids].map(([name, { size }]) => [name, size - 1]));
  console.log(replacements, load.format());
  expect(await load.finish()).toEqual([]);
  expect(Math.max(...Object.values(replacements))).toBe(1);
  expect(await three.events("SpecRefused")).toEqual([]);
  await three.whenReason("AccessRestricted", "OpenToCluster");
});

test("the schedule continues its archive without a gap", async () => {
  await write("/after");
  await backups.whenArchived("three", "/after");
  const image = "jsonpath={.items[*].spec.containers[0].image}";
  const archivers = `pods -l app.kubernetes.io/instance=three-archiver -n ${NAMESPACE}`;
  expect(await kubectl(`get ${archivers} -o ${image}`)).toBe(`ensemble:${NEW}`);
  const status = await backups.whenPhase("ensemblebackupschedule three", "Archiving");
  expect(status).toMatchObject({ archive, gaps: 0 });
});

test("a new ensemble begins with the old backup", async () => {
  await restored.want({ ...SMALL, replicas: 1, bootstrap: { restore: { backup: "old" } } });
  await restored.whenReady();
  const client = await connect(restored.connectString, { transport: clusterTransport });
  const { children } = await client.getChildren("/").finally(() => client.close());
  expect(children.toSorted()).toEqual(["before", "zookeeper"]);
});

test("a member that stays at the old version is restored", async () => {
  const ensembleUid = (await pinned.observe()).status?.ensembleUid;
  const spec = { ensemble: "pinned", backup: "old", ensembleUid };
  await backups.apply("EnsembleRestore", "pinned", spec);
  await backups.whenPhase("ensemblerestore pinned", "Complete");
});

test("an upgraded ensemble is restored while its latest spec is rejected", async () => {
  await three.wantExactly({ ...SMALL, config: { maxClientCnxn: 200 } });
  await three.whenReason("Stalled", "SpecRefused");
  const ensembleUid = (await three.observe()).status?.ensembleUid;
  await backups.apply("EnsembleRestore", "back", { ensemble: "three", backup: "old", ensembleUid });
  await backups.whenPhase("ensemblerestore back", "Complete");
});

test("a rollback keeps the data, and returns the members to the old image", async () => {
  await kubectl(`delete ensemble restored -n ${NAMESPACE}`);
  await three.wantExactly(SMALL);
  await three.whenReady();
  await write("/before-rollback");
  await must("helm", `rollback ensemble-operator 1 -n ${OPERATOR_NAMESPACE} --wait`.split(" "));
  await eventually("all members are old", async () => {
    const pods = await three.pods();
    return pods.filter(({ spec }) => spec.containers[0]?.image.endsWith(OLD)).length === 3;
  });
  await three.whenReady();
  await write("/before-rollback/after");
});
