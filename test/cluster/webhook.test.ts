/**
 * A mutating webhook, as managed clusters and service meshes have. It rewrites resources and adds a
 * toleration, in pods and in the templates of workloads, and injects a native sidecar into each pod.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import {
  EnsembleOnCluster,
  OPERATOR,
  OPERATOR_NAMESPACE,
  installOperator,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { eventually } from "./support/eventually.ts";
import { apply, get, kubectl } from "./support/kubectl.ts";
import { SPEC } from "./support/on-three-nodes.ts";
import { Restoring } from "./support/restoring.ts";
import { IMAGE } from "./support/versions.ts";
import { startWebhook } from "./support/webhook.ts";

const NAMESPACE = "mutated";
const POLL = { interval: 1000 };

/** Time for several reconciliations, in which nothing may change. */
const QUIET_MS = 30_000;

const RESOURCES = {
  requests: { cpu: "15m", memory: "700Mi", "ephemeral-storage": "1Gi" },
  limits: { memory: "700Mi", "ephemeral-storage": "1Gi" },
};
const TOLERATION = { key: "example.com/pool", operator: "Exists", effect: "NoSchedule" };
const SIDECAR = {
  name: "a-proxy",
  image: IMAGE,
  restartPolicy: "Always",
  // A sidecar's exit code must not count as the result of a Job.
  command: ["sh", "-c", "trap 'exit 1' TERM; sleep infinity & wait"],
};

interface PodSpec {
  readonly containers: readonly object[];
  readonly initContainers?: readonly object[];
  readonly tolerations?: readonly { readonly key?: string }[];
}

function rewrite(spec: PodSpec): PodSpec {
  const containers = spec.containers.map((one) => ({ ...one, resources: RESOURCES }));
  const others = (spec.tolerations ?? []).filter(({ key }) => key !== TOLERATION.key);
  return { ...spec, containers, tolerations: [...others, TOLERATION] };
}

function mutate(object: unknown): object[] {
  const { spec } = object as { spec: PodSpec & { template?: { spec: PodSpec } } };
  if (spec.template) {
    return [{ op: "add", path: "/spec/template/spec", value: rewrite(spec.template.spec) }];
  }
  const initContainers = [SIDECAR, ...(spec.initContainers ?? [])];
  return [{ op: "add", path: "/spec", value: { ...rewrite(spec), initContainers } }];
}

const ensemble = new EnsembleOnCluster(NAMESPACE, "demo");
const restoring = new Restoring(ensemble);
const { backups } = restoring;
const shell = (line: string) => kubectl(`exec demo-0 -n ${NAMESPACE} -- ensemble shell ${line}`);
let stopWebhook: () => Promise<void>;

/** Returns how many pods have ever been scheduled whose names match. */
async function countPods(names: RegExp): Promise<number> {
  const { items } = await get<{ items: { involvedObject: { name: string } }[] }>(
    `events -n ${NAMESPACE} --field-selector=reason=Scheduled`,
  );
  return items.filter(({ involvedObject }) => names.test(involvedObject.name)).length;
}

beforeAll(async () => {
  await installOperator();
  await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } });
  const rules = [
    { operations: ["CREATE"], resources: ["pods"] },
    { operations: ["CREATE", "UPDATE"], resources: ["statefulsets", "deployments", "jobs"] },
  ];
  stopWebhook = await startWebhook(NAMESPACE, rules, mutate);
  const trial = () => kubectl(`run a --image=${IMAGE} -n ${NAMESPACE} --dry-run=server -o json`);
  await eventually("the webhook is in force", async () => (await trial()).includes(SIDECAR.name));
});

afterAll(async () => {
  await stopWebhook();
  await kubectl(`delete namespace ${NAMESPACE} --timeout=110s`);
  await removeOperator();
});

test("the members and the archiver start as the webhook has changed them", async () => {
  await ensemble.want(SPEC);
  await backups.storeOnVolume("store");
  await ensemble.whenReady();
  await backups.apply("EnsembleBackupSchedule", "demo", { ensemble: "demo", store: "store" });
  await backups.whenPhase("ensemblebackupschedule demo", "Archiving");
  await backups.whenPhase("ensemblebackupstore store", "Listed");
  const { items } = await get<{ items: { spec: PodSpec }[] }>(`pods -n ${NAMESPACE}`);
  expect(items.length).toBeGreaterThanOrEqual(4);
  for (const { spec } of items) {
    expect(spec.initContainers?.[0]).toMatchObject(SIDECAR);
    expect(spec.containers).toMatchObject([{ resources: RESOURCES }]);
    expect(spec.tolerations).toContainEqual(TOLERATION);
  }
});

test("a change restarts each member once, and a restarted operator changes nothing", async () => {
  const resources = { requests: { cpu: "20m", memory: "128Mi" } };
  const podTemplate = { ...SPEC.podTemplate, annotations: { changed: "once" } };
  await ensemble.want({ ...SPEC, resources, podTemplate });
  await ensemble.whenReady();
  await backups.whenPhase("ensemblebackupschedule demo", "Archiving");
  const columns = "custom-columns=:.metadata.name,:.metadata.uid,:.metadata.generation";
  const workloads = () => kubectl(`get sts,deploy -n ${NAMESPACE} -o ${columns}`);
  const before = await workloads();
  const leaders = () =>
    kubectl(`get lease -n ${OPERATOR_NAMESPACE} -o jsonpath={..holderIdentity}`);
  const former = await leaders();
  await kubectl(`delete pod -n ${OPERATOR_NAMESPACE} -l ${OPERATOR}`);
  await expect.poll(leaders, POLL).not.toBeOneOf(["", former]);
  await sleep(QUIET_MS);
  await ensemble.whenReady();
  expect(await workloads()).toBe(before);
  expect(await countPods(/^demo-\d$/u)).toBe(6);
  expect(await countPods(/^demo-archiver-/u)).toBeLessThanOrEqual(2);
});

test("a backup and a restore finish", async () => {
  await shell("create /value saved");
  await restoring.backUp("saved");
  await shell("set /value mistake");
  await restoring.begin("undo", "saved");
  await backups.whenPhase("ensemblerestore undo", "Complete");
  await ensemble.whenReady();
  expect((await shell("get /value")).trim()).toBe("saved");
  // The archive is read before the consent, and again after it.
  expect(await countPods(/^undo-/u)).toBe(2);
  await backups.whenPhase("ensemblebackupschedule demo", "Archiving");
});
