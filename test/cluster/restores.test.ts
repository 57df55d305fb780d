/** Restores on a bad day: cancelled, deleted in the middle, with a dead node, and what follows. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { expectDurationBelow } from "../support/expect-duration.ts";
import { connect } from "../support/strict-client.ts";
import { clusterTransport } from "./support/cluster-transport.ts";
import {
  EnsembleOnCluster,
  OPERATOR,
  OPERATOR_NAMESPACE,
  installOperator,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { eventually } from "./support/eventually.ts";
import { apply, get, kubectl } from "./support/kubectl.ts";
import { killNode, repairNode, whenNodeIsReady } from "./support/nodes.ts";
import { Restoring } from "./support/restoring.ts";
import { UnderLoad } from "./support/under-load.ts";

const NAMESPACE = "restores";
const OUTAGE_MS_MAX = 10_000;
const SPEC = {
  storage: { size: "100Mi" },
  resources: { requests: { cpu: "10m", memory: "64Mi" } },
  podTemplate: { terminationGracePeriodSeconds: 10 },
};

const ensemble = new EnsembleOnCluster(NAMESPACE, "three");
const restoring = new Restoring(ensemble);
const { backups } = restoring;

/** Returns the value of the node `/value`, and sets it to `next`. */
async function exchange(next: string): Promise<string | undefined> {
  const client = await connect(ensemble.connectString, { transport: clusterTransport });
  const { data } = await client.getData("/value");
  await client.setData("/value", next);
  await client.close();
  return data?.toString();
}

async function recreate(spec: object, ...alsoDeleted: string[]): Promise<void> {
  await kubectl(`delete ensemble three -n ${NAMESPACE}`);
  await eventually("the pods end", async () => (await ensemble.pods()).length === 0);
  for (const claim of alsoDeleted) await kubectl(`delete pvc ${claim} -n ${NAMESPACE}`);
  await ensemble.want(spec);
  await ensemble.whenReady();
}

beforeAll(async () => {
  await installOperator();
  await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } });
  await backups.storeOnVolume("store");
  // The volume of the fourth member rests from now on.
  await ensemble.want({ ...SPEC, replicas: 4 });
  await ensemble.whenReady();
  await ensemble.want(SPEC);
  await ensemble.whenReady();
  const client = await connect(ensemble.connectString, { transport: clusterTransport });
  await client.create("/value", "saved");
  await client.close();
  await restoring.backUp("saved");
  await exchange("spoilt");
});

afterAll(async () => {
  await kubectl(`delete namespace ${NAMESPACE} --timeout=110s`);
  await removeOperator();
});

test("a restore that is cancelled costs no session and no write, and leaves nothing", async () => {
  const before = await restoring.uid();
  const load = await UnderLoad.start(ensemble.connectString);
  await load.during("a cancelled restore", () => restoring.beginAndCancel("cancelled", "saved"));
  expect(await load.finish()).toEqual([]);
  expect((await ensemble.whenReady()).status?.ensembleUid).toBe(before);
  expect(await exchange("spoilt")).toBe("spoilt");
});

test("after the switch, a restore ends without its object and with another operator", async () => {
  const before = await restoring.uid();
  const outageMs = await restoring.measureOutage(async () => {
    await restoring.begin("deleted", "saved");
    await eventually("the switch", async () => (await restoring.uid()) !== before);
    await restoring.remove("deleted");
    await kubectl(`delete pod -l ${OPERATOR} -n ${OPERATOR_NAMESPACE} --wait=false`);
    await ensemble.whenReason("Recovered", "Recovered");
    await ensemble.whenReady();
  });
  console.log(`Without service for ${outageMs} ms`);
  expect(await exchange("spoilt")).toBe("saved");
  expectDurationBelow(outageMs, OUTAGE_MS_MAX);
});

test("a dead node does not stop a restore, and its member returns to the restored data", async () => {
  const store = await get<{ metadata: { annotations: Record<string, string> } }>(
    `pvc store -n ${NAMESPACE}`,
  );
  const storeNode = store.metadata.annotations["volume.kubernetes.io/selected-node"];
  expect(storeNode).toBeDefined();
  const nodes = (await ensemble.pods()).map(({ spec }) => spec.nodeName!);
  const node = nodes.find(
    (one) => nodes.indexOf(one) === nodes.lastIndexOf(one) && one !== storeNode,
  )!;
  await killNode(node);
  await whenNodeIsReady(node, "Unknown");
  await ensemble.whenReason("Degraded", "NodeLost");
  const outageMs = await restoring.measureOutage(async () => {
    await restoring.begin("beside-dead", "saved");
    await backups.whenPhase("ensemblerestore beside-dead", "Complete");
  });
  console.log(`Without service for ${outageMs} ms`);
  expect(await exchange("newest")).toBe("saved");
  await repairNode(node);
  await ensemble.whenReady();
  expectDurationBelow(outageMs, OUTAGE_MS_MAX);
});

test("a recreated Ensemble continues with the newest of three identities on its volumes", async () => {
  const before = await restoring.uid();
  await recreate({ ...SPEC, bootstrap: { restore: { backup: "saved" } } });
  expect(await restoring.uid()).toBe(before);
  expect(await exchange("spoilt")).toBe("newest");
});

test("without volumes, it begins with its backup, although a deleted restore had consent", async () => {
  await ensemble.want({ ...SPEC, bootstrap: { restore: { backup: "saved" } }, paused: true });
  await restoring.begin("armed", "saved");
  await backups.whenPhase("ensemblerestore armed", "Restoring");
  await restoring.remove("armed");
  const claims = (await ensemble.claims()).map(({ metadata }) => metadata.name);
  await recreate({ ...SPEC, bootstrap: { restore: { backup: "saved" } } }, ...claims);
  expect(await exchange("")).toBe("saved");
});
