/** The operator on a real API server and its controllers. No pod needs to run. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { nullLogger, seededRandom } from "../../src/base/index.ts";
import { KubeClient, KubeConnection, ObjectCache } from "../../src/kube/index.ts";
import { SECRET, findKubeAccess } from "../../src/kube/index.ts";
import { MANAGED } from "../../src/operator/objects/resources.ts";
import { systemTimers as timers } from "../../src/system/index.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { BackupObjects } from "./support/backup-objects.ts";
import {
  EnsembleOnCluster,
  OPERATOR_NAMESPACE,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { apply, clusterEnv, get, kubectl, run } from "./support/kubectl.ts";
import { writeKubeconfig } from "./support/service-account.ts";

const NAMESPACE = "with-operator";
const POLL = { interval: 500 };

const ensemble = new EnsembleOnCluster(NAMESPACE, "three");
const backups = new BackupObjects(NAMESPACE);
let stopOperator: () => Promise<unknown>;

/** Returns what the operator has logged so far. */
function startOperator(nodeFlags: readonly string[] = [], env = clusterEnv()): () => string {
  const lease = `--lease-namespace ${OPERATOR_NAMESPACE} --lease-name ensemble-operator`;
  const line = `operator --image ensemble:dev ${lease} --health-port 0 --metrics-port 0`;
  const args = [...nodeFlags, ENTRY_POINT, ...line.split(" "), "--log-level", "warn"];
  const child = spawn(process.execPath, args, { env });
  let log = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (chunk) => (log += String(chunk))).pipe(process.stderr, { end: false });
  }
  const ended = once(child, "exit");
  stopOperator = () => (child.kill(), ended);
  return () => log;
}

function archiver(): Promise<string> {
  const line = "get deploy three-archiver --ignore-not-found -o jsonpath={.spec.template.spec}";
  return kubectl(`${line} -n ${NAMESPACE}`);
}

beforeAll(async () => {
  await kubectl("apply --server-side --force-conflicts -f manifests/install.yaml");
  await kubectl(`scale deployment ensemble-operator -n ${OPERATOR_NAMESPACE} --replicas=0`);
  await kubectl("wait --for=condition=Established -f crds");
  await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } });
  await kubectl(`create quota none -n ${NAMESPACE} --hard=pods=0`);
  startOperator();
});

afterAll(async () => {
  await stopOperator();
  await kubectl(`delete namespace ${NAMESPACE} --timeout=110s`);
  await removeOperator();
});

test("a refused pod is reported in the words of this version of Kubernetes", async () => {
  await ensemble.want({ podTemplate: { nodeSelector: { "old-pool": "yes" } } });
  expect(await ensemble.whenReason("Degraded", "PodRefused")).toContain("quota");
});

test("a watch shows no content of the operator's Secrets, and a deleted one returns", async () => {
  const connection = new KubeConnection(await findKubeAccess({}, clusterEnv()), timers);
  const client = new KubeClient(connection, timers);
  const types = [{ type: SECRET, labelSelector: MANAGED, isMetadataOnly: true }];
  const cache = new ObjectCache(
    { client, timers, random: seededRandom(1), logger: nullLogger },
    { types, namespaces: [NAMESPACE], onChange: () => undefined },
  );
  onTestFinished(() => cache.stop().then(() => connection.close()));
  cache.start();
  const name = "three-admin-state";
  const uid = () => cache.get(SECRET, { namespace: NAMESPACE, name })?.metadata.uid;
  await expect.poll(uid, POLL).toBeDefined();
  const first = uid();
  await kubectl(`delete secret ${name} -n ${NAMESPACE}`);
  await expect.poll(() => uid() ?? first, POLL).not.toBe(first);
  expect(cache.all(SECRET).filter((secret) => "data" in secret)).toEqual([]);
});

test("a field that leaves the spec leaves the archiver", async () => {
  const s3 = { bucket: "backups", credentialsSecretName: "s3-login" };
  await backups.apply("EnsembleBackupStore", "far", { s3 });
  await backups.apply("EnsembleBackupSchedule", "three", { ensemble: "three", store: "far" });
  await expect.poll(archiver, POLL).toMatch(/s3-login.*old-pool/u);
  await backups.apply("EnsembleBackupStore", "far", { s3: { bucket: "backups" } });
  await ensemble.want({});
  await expect.poll(archiver, POLL).not.toMatch(/s3-login|old-pool/u);
  await backups.whenPhase("ensemblebackupschedule three", "NotArchiving", "quota");
});

test("an archiver of 0.2.0 without an owner is taken over, and loses its first fields", async () => {
  await stopOperator();
  const name = `deploy three-archiver -n ${NAMESPACE}`;
  const { spec, metadata } = await get<{ spec: object; metadata: { labels: object } }>(name);
  await kubectl(`delete ${name}`);
  const annotations = { "ensemble.dev/applied": "mark-of-0.2.0" };
  const own = {
    name: "three-archiver",
    namespace: NAMESPACE,
    labels: metadata.labels,
    annotations,
  };
  const later = JSON.stringify({ apiVersion: "apps/v1", kind: "Deployment", metadata: own, spec });
  const first = later.replace('"containers":', '"nodeSelector":{"old-pool":"yes"},"containers":');
  await kubectl("create --field-manager=ensemble-operator -f -", first);
  await kubectl("apply --server-side --field-manager=ensemble-operator -f -", later);
  expect(await archiver()).toContain("old-pool");
  startOperator();
  await expect.poll(archiver, POLL).not.toContain("old-pool");
  const owner = await kubectl(`get ${name} -o jsonpath={.metadata.ownerReferences[0].kind}`);
  expect(owner).toBe("EnsembleBackupSchedule");
});

test("a definition is refused while it would drop a field", async () => {
  const definition = JSON.parse(
    await kubectl("create --dry-run=client -o json -f crds/ensemble.dev_ensembles.yaml"),
    (key, value: unknown) =>
      ["commonMetadata", "userFromCluster"].includes(key) ? undefined : value,
  ) as object;
  const old = JSON.stringify(definition);
  const goBack = () => kubectl("apply --server-side --dry-run=server -f -", old).catch(String);
  expect(await goBack()).toContain("serverside-applied");
  await ensemble.want({ commonMetadata: {}, podTemplate: { userFromCluster: true } });
  const fields = "would drop spec.commonMetadata, spec.podTemplate.userFromCluster from each";
  await expect.poll(goBack, POLL).toContain(fields);
  await ensemble.want({});
  await expect.poll(goBack, POLL).toContain("serverside-applied");
});

test("a definition without moves is refused while a claim is moving", async () => {
  const definition = JSON.parse(
    await kubectl("create --dry-run=client -o json -f crds/ensemble.dev_ensembletenants.yaml"),
    (key, value: unknown) => (key === "move" ? undefined : value),
  ) as object;
  const old = JSON.stringify(definition);
  const goBack = () => kubectl("apply --server-side --dry-run=server -f -", old).catch(String);
  const claim = `ensembletenant moving -n ${NAMESPACE}`;
  const [from, to] = ["absent", "three"].map((name) => ({ namespace: NAMESPACE, name }));
  await stopOperator();
  await apply({
    apiVersion: "ensemble.dev/v1",
    kind: "EnsembleTenant",
    metadata: { name: "moving", namespace: NAMESPACE },
    spec: { ensemble: to },
  });
  const status = { ensemble: from, move: { to, step: "Waiting", since: new Date(), message: "-" } };
  await kubectl(
    `patch ${claim} --subresource=status --type=merge -p ${JSON.stringify({ status })}`,
  );
  startOperator();
  await expect.poll(goBack, POLL).toContain("would drop status.move from each EnsembleTenant");
  await kubectl(`delete ${claim}`);
  await expect.poll(goBack, POLL).toContain("serverside-applied");
});

test("a flooded namespace is suspended and resumed with the chart's permissions", async () => {
  const namespace = "flooded";
  await stopOperator();
  await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
  onTestFinished(async () => {
    await kubectl(`delete namespace ${namespace} --timeout=110s`);
  });
  await kubectl(`create quota none -n ${namespace} --hard=pods=0`);
  const data = Object.fromEntries(Array.from({ length: 50_000 }, (_, key) => [`k${key}`, ""]));
  for (let index = 0; index < 8; index += 1) {
    const labels = { "app.kubernetes.io/name": "ensemble", flood: "yes" };
    const metadata = { namespace, name: `flood-${index}`, labels };
    const object = { apiVersion: "v1", kind: "ConfigMap", metadata, data };
    await kubectl("create -f -", JSON.stringify(object));
  }
  const inside = new EnsembleOnCluster(namespace, "inside");
  await inside.want({});
  const KUBECONFIG = await writeKubeconfig(
    temporaryFolder(),
    "ensemble-operator",
    OPERATOR_NAMESPACE,
  );
  const heapOfChart = ["--max-old-space-size=128", "--max-semi-space-size=1"];
  const log = startOperator(heapOfChart, { ...clusterEnv(), KUBECONFIG });

  // No work begins before every cache has a list, which now leaves out the namespace.
  const beside = new EnsembleOnCluster(NAMESPACE, "beside");
  await beside.want({});
  await beside.whenReason("Degraded", "PodRefused");
  const events = `get events -n ${namespace} --field-selector reason=NamespaceSuspended`;
  const repeats = () => kubectl(`${events} -o jsonpath={.items[*].type},{.items[*].series.count}`);
  await expect.poll(repeats, POLL).toMatch(/^Warning,\d+$/u);
  const { stdout } = await run("kubectl", ["ensemble", "status", "inside", "-n", namespace]);
  expect(stdout).toContain("NAMESPACE SUSPENDED");
  expect(await get(`ensemble inside -n ${namespace}`)).not.toHaveProperty("status.conditions");

  await kubectl(`delete configmaps -n ${namespace} -l flood`);
  await inside.whenReason("Degraded", "PodRefused");
  expect(log().match(/Suspended a namespace/gu)).toHaveLength(1);
  expect(log()).not.toMatch(/A watch was interrupted|Failed to write Event|Cannot measure/u);
});
