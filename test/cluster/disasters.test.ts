/** One manifest through a key rotation, losses of its namespace, wrong recoveries and a drain. */
import { chmodSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { locationOf } from "../../src/operator/desired/backup-pods.ts";
import { installMinio } from "../support/installs/minio.ts";
import { connect } from "../support/strict-client.ts";
import { BackupObjects } from "./support/backup-objects.ts";
import { clusterTransport } from "./support/cluster-transport.ts";
import {
  EnsembleOnCluster,
  WITH_TESTS,
  installOperator,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { buildImage } from "./support/images.ts";
import { CLUSTER_HOME, apply, kubectl, must } from "./support/kubectl.ts";
import { repairNode } from "./support/nodes.ts";
import { SPEC } from "./support/on-three-nodes.ts";

const [NAMESPACE, BUCKETS] = ["disasters", "buckets"];
const PASSWORD = "dummy-secret";
const POLL = { interval: 2000 };
const SCHEDULE = "ensemblebackupschedule zk";
const BOOTSTRAP = { restore: { store: "zk", allowEmpty: true } };
const s3 = {
  bucket: "archives",
  singleWriter: false,
  endpoint: `http://minio.${BUCKETS}.svc:9000`,
  credentialsSecretName: "s3",
};

const ensemble = new EnsembleOnCluster(NAMESPACE, "zk");
const backups = new BackupObjects(NAMESPACE);

function object(kind: string, name: string, fields = {}, namespace = NAMESPACE): object {
  return {
    apiVersion: "v1",
    kind,
    metadata: { name, namespace, labels: { app: name } },
    ...fields,
  };
}

function mc(line: string): Promise<string> {
  const alias = `MC_HOST_s3=http://owner:${PASSWORD}@127.0.0.1:9000`;
  return kubectl(`exec -n ${BUCKETS} minio -- env ${alias} mc ${line}`);
}

async function startMinio(): Promise<void> {
  const dockerfile = join(import.meta.dirname, "minio/Dockerfile");
  await buildImage(await installMinio(), "minio:test", "--file", dockerfile);
  const env = {
    MINIO_ROOT_USER: "owner",
    MINIO_ROOT_PASSWORD: PASSWORD,
    MINIO_UPDATE: "off",
    HOME: "/tmp",
  };
  const container = {
    name: "minio",
    image: "minio:test",
    args: ["server", "/objects"],
    env: Object.entries(env).map(([name, value]) => ({ name, value })),
    readinessProbe: {
      httpGet: { path: "/minio/health/cluster", port: 9000 },
      periodSeconds: 2,
      timeoutSeconds: 10,
    },
    volumeMounts: [{ name: "objects", mountPath: "/objects" }],
  };
  const volumes = [{ name: "objects", emptyDir: {} }];
  await kubectl(`create namespace ${BUCKETS}`);
  await kubectl(`wait --for=create serviceaccount/default -n ${BUCKETS}`);
  await apply(
    object(
      "Service",
      "minio",
      { spec: { selector: { app: "minio" }, ports: [{ port: 9000 }] } },
      BUCKETS,
    ),
    object("Pod", "minio", { spec: { containers: [container], volumes } }, BUCKETS),
  );
  await kubectl(`wait --for=condition=Ready --timeout=120s pod/minio -n ${BUCKETS}`);
  await mc(`mb s3/${s3.bucket}`);
  await mc(`admin user svcacct add s3 owner --access-key first --secret-key ${PASSWORD}`);
}

function putKey(id: string): Promise<string> {
  const data = { AWS_ACCESS_KEY_ID: btoa(id), AWS_SECRET_ACCESS_KEY: btoa(PASSWORD) };
  return apply(object("Secret", "s3", { data }));
}

/** Applies the chart, as a GitOps tool does. */
async function sync(fields: object): Promise<void> {
  const spec = {
    ...SPEC,
    replicas: 1,
    networkPolicy: { ...WITH_TESTS, egress: [{ ports: [{ port: 9000 }] }] },
    ...fields,
  };
  const values = { spec, backupStore: { s3 }, backupSchedule: { retention: { all: "7d" } } };
  const args = ["template", "zk", "charts/ensemble", "-n", NAMESPACE, "-f", "-"];
  await kubectl("apply --server-side -f -", await must("helm", args, JSON.stringify(values)));
}

/** Starts over in a namespace that denies egress by default. */
async function recreate(key: string, fields: object = { bootstrap: BOOTSTRAP }): Promise<void> {
  await kubectl(`delete namespace ${NAMESPACE} --ignore-not-found --timeout=150s`);
  await kubectl(`create namespace ${NAMESPACE}`);
  const spec = { podSelector: {}, policyTypes: ["Egress"] };
  await apply(object("NetworkPolicy", "deny", { apiVersion: "networking.k8s.io/v1", spec }));
  await putKey(key);
  await sync(fields);
}

/** Creates a znode and waits until it is archived. Returns all top-level znodes. */
async function write(path: string): Promise<string[]> {
  const { status } = await ensemble.whenReady();
  // An earlier write would be in the base backup, and not in the log.
  await backups.whenPhase(SCHEDULE, "Archiving");
  const client = await connect(ensemble.connectString, { transport: clusterTransport });
  await client.create(path);
  const { children } = await client.getChildren("/").finally(() => client.close());
  const log = `ensemble backup log ${locationOf({ s3, recipients: [] })} --ensemble ${status?.ensembleUid}`;
  const read = () => kubectl(`exec -n ${NAMESPACE} deploy/zk-archiver -- ${log}`);
  await expect.poll(read, POLL).toContain(path);
  return children.filter((name) => name !== "zookeeper").sort();
}

const condition = async () => (await backups.status(SCHEDULE)).conditions?.at(-1);

const restoring = (fields: object) => ({
  bootstrap: { restore: { ...BOOTSTRAP.restore, ...fields } },
});

/** Waits until the bootstrap asks before any member exists, and returns its question. */
async function whenAsked(words: string): Promise<string> {
  const read = () => backups.status("ensemblerestore zk-bootstrap");
  const conditions = expect.arrayContaining([
    expect.objectContaining({ reason: "Refused", message: expect.stringContaining(words) }),
  ]) as unknown;
  await expect.poll(read, POLL).toMatchObject({ conditions });
  await ensemble.whenReason("Stalled", "RestoreRefused");
  expect(await ensemble.claims()).toEqual([]);
  return JSON.stringify(await read());
}

beforeAll(() => Promise.all([installOperator(), startMinio()]), 10 * 60_000);

afterAll(async () => {
  await kubectl(`delete namespace ${NAMESPACE} ${BUCKETS} --ignore-not-found --timeout=110s`);
  await kubectl("delete pv movable --ignore-not-found");
  await removeOperator();
});

test("on the first day the ensemble starts empty", async () => {
  await recreate("first");
  await ensemble.whenReady();
  await backups.whenPhase("ensemblerestore zk-bootstrap", "Complete", "starts empty");
  await backups.whenPhase(SCHEDULE, "Archiving");
});

test("archiving continues after the bucket's key is rotated and revoked", async () => {
  await mc("admin user svcacct rm s3 first");
  await putKey("owner");
  expect(await write("/a")).toEqual(["a"]);
  expect(await backups.whenPhase(SCHEDULE, "Archiving")).toMatchObject({ gaps: 0 });
});

test("after the loss of its namespace, it waits for the store and restores", async () => {
  await recreate("first");
  const restore = async () => JSON.stringify(await backups.status("ensemblerestore zk-bootstrap"));
  await expect.poll(restore, POLL).toContain("HTTP 403");
  expect(await ensemble.pods()).toEqual([]);
  await putKey("owner");
  expect(await write("/b")).toEqual(["a", "b"]);
});

test("after a second loss, it restores the newer archive", async () => {
  await recreate("owner");
  expect(await write("/c")).toEqual(["a", "b", "c"]);
  await expect.poll(condition, POLL).toMatchObject({ type: "OrphanedArchive", reason: "Restored" });
});

let choice: { readonly archive: string | undefined; readonly time: string };

test("an empty start beside an archive needs consent, and is reported", async () => {
  choice = { archive: (await backups.status(SCHEDULE)).archive, time: new Date().toISOString() };
  await write("/mistake");
  await recreate("owner", {});
  await ensemble.whenReason("Stalled", "RestoreRefused");
  expect(await ensemble.claims()).toEqual([]);
  await kubectl(`delete ${SCHEDULE} -n ${NAMESPACE}`);
  await ensemble.whenReady();
  await sync({});
  expect(await write("/empty")).toEqual(["empty"]);
  await expect.poll(condition, POLL).toMatchObject({ type: "OrphanedArchive", status: "True" });
});

test("the second attempt asks, and another restore does not start in its place", async () => {
  await recreate("owner");
  await backups.apply("EnsembleRestore", "rival", {
    ensemble: "zk",
    store: "zk",
    archive: choice.archive,
  });
  await backups.whenPhase("ensemblerestore rival", "AwaitsConsent", "bootstrap.restore");
  expect(await whenAsked("2 separate lines")).toContain(`${choice.archive} (disasters/zk): `);
  await sync(restoring(choice));
  expect(await write("/d")).toEqual(["a", "b", "c", "d"]);
  await backups.whenPhase("ensemblerestore rival", "AwaitsConsent", "set spec.ensembleUid");
  await expect.poll(condition, POLL).toMatchObject({ status: "False", reason: "Restored" });
});

test("a leftover archive or time asks, and without them the chosen line continues", async () => {
  await recreate("owner", restoring(choice));
  await whenAsked(`continues ${choice.archive}`);
  await sync(restoring({ time: choice.time }));
  await whenAsked("precedes the latest archive");
  await sync(restoring({}));
  expect(await write("/e")).toEqual(["a", "b", "c", "d", "e"]);
});

test("bootstrap.restore can be removed and added without effect", async () => {
  const uids = async () => (await ensemble.pods()).map(({ metadata }) => metadata.uid);
  const before = await uids();
  for (const fields of [{}, { bootstrap: BOOTSTRAP }]) {
    await sync(fields);
    await ensemble.whenReady();
  }
  expect(await uids()).toEqual(before);
});

test("the archiver of a volume store moves while its drained node stays cordoned", async () => {
  const path = join(CLUSTER_HOME, "run/volumes/movable");
  mkdirSync(path, { recursive: true });
  chmodSync(path, 0o777);
  const [common, size] = [
    { storageClassName: "movable", accessModes: ["ReadWriteOnce"] },
    { storage: "1Gi" },
  ];
  await apply(
    object("PersistentVolume", "movable", {
      spec: { ...common, capacity: size, hostPath: { path } },
    }),
    object("PersistentVolumeClaim", "near", { spec: { ...common, resources: { requests: size } } }),
  );
  await backups.apply("EnsembleBackupSchedule", "v1.2", { ensemble: "zk", store: "near" });
  await backups.apply("EnsembleBackupStore", "near", { volume: { claimName: "near" } });
  await backups.whenPhase("ensemblebackupschedule v1.2", "Archiving");
  const selector = "app.kubernetes.io/instance=v1.2-archiver";
  const nodeOf = () => kubectl(`get pod -n ${NAMESPACE} -l ${selector} -o jsonpath={..nodeName}`);
  const node = await nodeOf();
  onTestFinished(() => repairNode(node));
  await kubectl(
    `drain ${node} --delete-emptydir-data --pod-selector ensemble.dev/backup-store=near`,
  );
  await expect.poll(nodeOf, POLL).toMatch(/^node-/u);
  await kubectl(`wait --for=condition=Ready --timeout=120s pod -n ${NAMESPACE} -l ${selector}`);
  expect(await nodeOf()).not.toBe(node);
});
