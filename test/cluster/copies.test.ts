/**
 * Copies of a serving ensemble: its namespace under another name, clones of its volumes, and its
 * namespace under the same name. No NetworkPolicy keeps a copy away from its source.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { connect } from "../support/strict-client.ts";
import { BackupObjects } from "./support/backup-objects.ts";
import { clusterTransport } from "./support/cluster-transport.ts";
import {
  EnsembleOnCluster,
  installOperator,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { eventually } from "./support/eventually.ts";
import { JOURNAL, startJournal } from "./support/journal.ts";
import { apply, get, kubectl } from "./support/kubectl.ts";
import { Restoring } from "./support/restoring.ts";
import { SavedNamespace } from "./support/saved-namespace.ts";

const SPEC = {
  storage: { size: "100Mi" },
  networkPolicy: { enabled: false },
  resources: { requests: { cpu: "10m", memory: "64Mi" } },
  podTemplate: { terminationGracePeriodSeconds: 10 },
};
const SCHEDULE = "ensemblebackupschedule three";

const source = new EnsembleOnCluster("source", "three");
const copy = new EnsembleOnCluster("copy", "three");
const clone = new EnsembleOnCluster("source", "clone");
const restoring = new Restoring(source);

let saved: SavedNamespace;
let sourceUid: string | undefined;
/** The nodes that were acknowledged before the first volume was copied. */
let acknowledged: string[];

/** Returns the data of a node on each member, after an optional write on the first. */
async function read(ensemble: EnsembleOnCluster, path: string, next?: string): Promise<string[]> {
  const values: string[] = [];
  for (const server of ensemble.connectString.split(",").slice(0, 3)) {
    const client = await connect(server, { transport: clusterTransport });
    if (next !== undefined && values.length === 0) await client.setData(path, next);
    await client.sync(path);
    values.push(String((await client.getData(path)).data));
    await client.close();
  }
  return values;
}

async function expectData(ensemble: EnsembleOnCluster): Promise<void> {
  const client = await connect(ensemble.connectString, { transport: clusterTransport });
  const { children } = await client.getChildren(JOURNAL);
  await client.close();
  const paths = new Set(children.map((name) => `${JOURNAL}/${name}`));
  expect(acknowledged.filter((path) => !paths.has(path))).toEqual([]);
  expect(await read(ensemble, "/value")).toEqual(["saved", "saved", "saved"]);
}

async function expectCopy(ensemble: EnsembleOnCluster): Promise<void> {
  const { status } = await ensemble.whenReady();
  expect(status?.ensembleUid).not.toBe(sourceUid);
  const said = expect.stringContaining(`Ensemble source/three (${sourceUid})`) as string;
  expect(await ensemble.events("Copied")).toEqual([said]);
  await expectData(ensemble);
  expect((await read(ensemble, "/zookeeper/config")).join()).not.toContain("three-members.source");
  expect(await read(ensemble, "/value", "copy")).toEqual(["copy", "copy", "copy"]);
  expect(await read(source, "/value")).toEqual(["later", "later", "later"]);
}

async function authoritiesOf(ensemble: EnsembleOnCluster): Promise<string[]> {
  const stores = (await ensemble.tls()).flatMap(({ loaded }) => Object.values(loaded));
  return [...new Set(stores.flatMap(({ trusted }) => trusted.map((one) => one.fingerprint)))];
}

beforeAll(async () => {
  await installOperator();
  await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: "source" } });
  await restoring.backups.storeOnVolume("store");
  await source.want(SPEC);
  await source.whenReady();
  sourceUid = await restoring.uid();
  const retention = { all: "1h", formerArchives: ["ended"] };
  const schedule = { ensemble: "three", store: "store", retention };
  await restoring.backups.apply("EnsembleBackupSchedule", "three", schedule);
  const client = await connect(source.connectString, { transport: clusterTransport });
  await client.create("/value", "saved");
  await client.close();
  await restoring.backups.whenPhase(SCHEDULE, "Archiving");
  const journal = await startJournal(source.connectString);
  await eventually("there are writes", () => journal.acknowledged.length > 100);
  acknowledged = journal.acknowledged.map(({ path }) => path);
  saved = await SavedNamespace.save("source");
  await journal.stop();
  await read(source, "/value", "later");
});

afterAll(async () => {
  await kubectl("delete namespace source copy --ignore-not-found --timeout=200s");
  await kubectl("delete pv -l copied=true --timeout=60s");
  await removeOperator();
});

test("the pods of a copied namespace do not start with the source's settings", async () => {
  await saved.loadChildren("copy");
  const haveEnded = async (): Promise<boolean> => {
    const counts = (await copy.pods()).map(({ status }) => status.containerStatuses?.[0]);
    return counts.filter((one) => (one?.restartCount ?? 0) > 0).length === 3;
  };
  await eventually("all members of the copy have ended", haveEnded);
  const hasSaid = async (): Promise<boolean> =>
    (await kubectl("logs -n copy three-2")).includes("the members of Ensemble copy/three");
  await eventually("a member says why", hasSaid);
});

test("the copy becomes an ensemble of its own, with the data and its own authority", async () => {
  const restore = { ensemble: "three", store: "store", archive: sourceUid, ensembleUid: sourceUid };
  await new BackupObjects("copy").apply("EnsembleRestore", "copied", restore);
  await saved.loadEnsembles("copy");
  await expectCopy(copy);
  const [own, ...others] = await authoritiesOf(copy);
  expect(others).toEqual([]);
  expect(await authoritiesOf(source)).not.toContain(own);
});

test("the copy writes another archive, prunes none of the source's, and restores nothing", async () => {
  const backups = new BackupObjects("copy");
  const { archive } = await backups.whenPhase(SCHEDULE, "Archiving");
  expect(archive).toBe((await copy.observe()).status?.ensembleUid);
  expect(JSON.stringify(await get("deployment three-archiver -n copy"))).not.toContain("--former");
  await backups.whenPhase("ensemblerestore copied", "AwaitsConsent");
  expect(await restoring.backups.status(SCHEDULE)).toMatchObject({ archive: sourceUid, gaps: 0 });
  await kubectl("delete namespace copy --timeout=200s");
});

test("bare clones of the volumes become an Ensemble of another name", async () => {
  await saved.clone("source", "clone");
  await clone.want(SPEC);
  await expectCopy(clone);
  expect(await clone.claims()).toHaveLength(3);
});

test("the namespace under its own name is the same ensemble, and archives again", async () => {
  const authorities = await authoritiesOf(source);
  const store = await kubectl("get pvc store -n source -o jsonpath={.spec.volumeName}");
  await kubectl(`patch pv ${store} -p {"spec":{"persistentVolumeReclaimPolicy":"Retain"}}`);
  await kubectl(`label pv ${store} copied=true`);
  await kubectl("delete namespace source --timeout=200s");
  await saved.loadChildren("source");
  await saved.loadEnsembles("source");
  expect((await source.whenReady()).status?.ensembleUid).toBe(sourceUid);
  await expectData(source);
  expect(await authoritiesOf(source)).toEqual(authorities);
  await restoring.backups.whenPhase(SCHEDULE, "Archiving");
});
