/**
 * Tests of lost nodes, moves and the spread of members, on the fake API server.
 * @module-tag slow
 */
import { expect, onTestFinished, test } from "vitest";
import type { EnsembleStatus } from "../../../src/operator/api/status-schema.ts";
import type { Json } from "../../kube/support/fake-api-server.ts";
import { World } from "./support/world.ts";

const ZONE = "topology.kubernetes.io/zone";

interface Setup {
  readonly spec?: Json;
  /** The zones of node-0, node-1 and so on. Pod zk-N runs on node-N. */
  readonly zones?: readonly (string | null)[];
  readonly prepare?: (world: World) => void;
}

async function formed({ spec = {}, zones = ["a", "b", "c", "a"], prepare }: Setup = {}) {
  const world = await World.open();
  onTestFinished(() => world.close());
  for (const [index, zone] of zones.entries()) {
    const metadata = {
      name: `node-${index}`,
      namespace: "",
      labels: { [ZONE]: zone ?? undefined },
    };
    const conditions = [{ type: "Ready", status: "True" }];
    world.server.create("nodes", { metadata, status: { conditions } });
  }
  world.cluster.nodeOf = (pod) => pod.replace("zk", "node");
  prepare?.(world);
  world.apply({ replicas: 3, ...spec });
  world.startOperator();
  await whenReady(world);
  const deleted: string[] = [];
  world.server.onDelete = (plural, name) => {
    if (plural !== "jobs") deleted.push(name);
    // The fake cluster notices a new volume only together with a new pod.
    if (plural === "persistentvolumeclaims") world.members().forgetVolume(Number(name.at(-1)) + 1);
  };
  return { world, deleted };
}

const whenReady = (world: World) => world.until(() => world.condition("Ready") === "True/AsWanted");
const statusOf = (world: World) => world.ensemble()["status"] as EnsembleStatus;

function messageOf(world: World, type: string): string | undefined {
  return statusOf(world).conditions?.find((one) => one.type === type)?.message;
}

/** Ends node-0 with its member, and waits until the operator reports it. */
async function loseNode(world: World): Promise<void> {
  const conditions = [{ type: "Ready", status: "Unknown", lastTransitionTime: world.now() }];
  world.server.patch("nodes", world.server.get("nodes", "node-0", "")!, { status: { conditions } });
  world.members().stop(1);
  world.cluster.nodeOf = () => "node-3";
  await world.until(() => world.condition("Degraded") === "True/NodeLost");
}

async function pass(world: World, seconds: number): Promise<void> {
  world.moveClock(seconds * 1000);
  for (let step = 0; step < 40; step += 1) await world.step();
}

/** Makes the object one that an earlier operator began. */
function beginEarlier(world: World): void {
  const sizes = { members: 3, observers: 0 };
  const status = { phase: "Forming", founders: [1, 2, 3], sizes, ensembleUid: "earlier" };
  world.apply({ replicas: 3 });
  world.server.patch("ensembles", world.ensemble(), { status });
}

function templateOf(world: World): { topologySpreadConstraints?: Json[] } {
  const { template } = world.server.get("statefulsets", "zk")?.["spec"] as { template: Json };
  return template["spec"] as Json;
}

test("a member of a new ensemble is fenced and replaced ten minutes after its node", async () => {
  const { world, deleted } = await formed({ spec: { storage: { logVolume: { size: "1Gi" } } } });
  await loseNode(world);
  expect(messageOf(world, "Degraded")).toBe(
    "Node node-0 is lost, with member zk-0. A member is replaced 600 s after the loss",
  );
  expect(statusOf(world).members?.[0]).toMatchObject({ reason: "NodeLost", node: "node-0" });
  await pass(world, 560);
  expect([...deleted, ...world.members().deeds]).toEqual([]);
  world.moveClock(40_000);
  await whenReady(world);
  expect(world.members().deeds).toEqual(["fence by 3", "fence by 2"]);
  expect(deleted).toEqual(["data-zk-0", "log-zk-0", "zk-0"]);
  expect(world.server.last("DELETE").body["gracePeriodSeconds"]).toBe(0);
  expect(statusOf(world).members?.[0]?.node).toBe("node-3");
  expect(world.members().quorumLosses).toBe(0);
});

const policiesOf = ({ server }: World) =>
  server
    .all("persistentvolumes")
    .map(({ spec }) => (spec as Json)["persistentVolumeReclaimPolicy"]);

test("a volume stays while no node has room, and then until the new one has all data", async () => {
  const { world, deleted } = await formed({ spec: { placement: { replaceAfterSeconds: 10 } } });
  world.cluster.hasRoom = false;
  await loseNode(world);
  await pass(world, 3600);
  expect([...deleted, ...world.members().deeds]).toEqual([]);
  expect(messageOf(world, "Degraded")).toMatch(/has room \(0\/3 nodes .*allowMajorityInOnePlace$/u);
  world.cluster.nodeOf = () => null;
  world.cluster.hasRoom = true;
  await world.until(() => deleted.includes("zk-0"));
  await pass(world, 60);
  expect(policiesOf(world)).toEqual(["Retain", "Delete", "Delete", "Delete"]);
  await world.stopOperators();
  world.startOperator();
  world.cluster.nodeOf = () => "node-3";
  await whenReady(world);
  expect(policiesOf(world)).toEqual(["Delete", "Delete", "Delete", "Delete"]);
  expect(JSON.stringify(world.server.all("persistentvolumes"))).not.toContain("ensemble.dev/kept");
});

test("a probe tells the pods that have a node from their successors", async () => {
  const { world } = await formed({ spec: { placement: { replaceAfterSeconds: 10 } } });
  world.cluster.hasRoom = false;
  await loseNode(world);
  await pass(world, 60);
  const labelled = '"operator":"NotIn","values":["zk-0","zk-1","zk-2"]';
  expect(JSON.stringify(world.server.all("jobs"))).toContain(labelled);

  // The probe no longer avoids a pod that has lost its label, so another one is needed.
  const forbidden = { code: 403, reason: "Forbidden", message: "forbidden" };
  world.server.refuses = ({ path }) => (path.includes("/pods/") ? forbidden : null);
  const pod = world.server.get("pods", "zk-1")!;
  const labels = { ...(pod.metadata["labels"] as Json) };
  delete labels["ensemble.dev/scheduled"];
  world.server.patch("pods", pod, { metadata: { ...pod.metadata, labels } });
  await pass(world, 1);
  expect(JSON.stringify(world.server.all("jobs"))).toContain(labelled.replace('"zk-1",', ""));
});

test("without the right to volumes, a member is still replaced when a node has room", async () => {
  const forbidden = { code: 403, reason: "Forbidden", message: "forbidden" };
  const { world, deleted } = await formed({
    spec: { placement: { replaceAfterSeconds: 10 } },
    prepare: ({ server }) =>
      (server.refuses = ({ path }) => (path.includes("/persistentvolumes") ? forbidden : null)),
  });
  await loseNode(world);
  await whenReady(world);
  expect(deleted).toEqual(["data-zk-0", "zk-0"]);
});

test("an ensemble of an earlier operator neither spreads nor heals until it asks", async () => {
  const { world, deleted } = await formed({ prepare: beginEarlier });
  expect(templateOf(world).topologySpreadConstraints).toBeUndefined();
  await loseNode(world);
  await pass(world, 86_400);
  expect(deleted).toEqual([]);
  expect(messageOf(world, "Degraded")).toContain("spec.placement.replaceLostMembers");
  world.apply({ placement: { replaceAfterSeconds: 3600 } });
  await whenReady(world);
  expect(deleted).toEqual(["data-zk-0", "zk-0"]);
});

test("a pod of a version without fences stays, and the condition says what to do", async () => {
  const { world, deleted } = await formed({
    prepare: (made) => (made.members().knowsFences = false),
  });
  await loseNode(world);
  await pass(world, 86_400);
  expect(deleted).toEqual([]);
  expect(messageOf(world, "Degraded")).toContain("cannot be fenced");
});

test("a pod that waits for the volume of a deleted node gets a new one", async () => {
  const { world, deleted } = await formed({ spec: { placement: { replaceAfterSeconds: 60 } } });
  world.cluster.nodeOf = () => (deleted.length < 2 ? null : "node-3");
  world.server.remove("nodes", "node-0", "");
  world.server.remove("pods", "zk-0");
  await world.until(() => world.condition("Degraded") === "True/NodeLost");
  await pass(world, 30);
  expect(deleted).toEqual([]);
  world.moveClock(30_000);
  await whenReady(world);
  expect(world.members().deeds).toEqual(["fence by 3", "fence by 2"]);
  expect(deleted).toEqual(["data-zk-0", "zk-0"]);
});

test("without the right to read Nodes, zones are unknown and nothing is replaced", async () => {
  const forbidden = { code: 403, reason: "Forbidden", message: "nodes is forbidden" };
  const { world, deleted } = await formed({
    prepare: ({ server }) =>
      (server.refuses = ({ path }) => (path.includes("/nodes/") ? forbidden : null)),
  });
  expect(world.condition("FaultTolerant")).toBe("Unknown/ZonesUnknown");
  world.members().stop(1);
  await world.until(() => world.condition("Ready") !== "True/AsWanted");
  await pass(world, 86_400);
  expect(world.condition("Degraded")).toBe("True/MemberUnavailable");
  expect(deleted).toEqual([]);
});

test.each([
  [["a", "b", "c"], {}, "True/SpreadOverZones"],
  [[null, null, null], {}, "True/SpreadOverNodes"],
  [["a", null, "c"], {}, "Unknown/ZonesUnknown"],
  [["a", "b", "a"], {}, "False/MajorityInZone"],
  [["a", "b", "a"], { placement: { spreadOverZones: false } }, "True/SpreadOverNodes"],
  [["a", "b", "c", "a"], { replicas: 4 }, "False/MajorityInZone"],
  [["a"], { replicas: 1 }, "False/TooFewVoters"],
])("voters in the zones %j with %j are %s", async (zones, spec, expected) => {
  const { world } = await formed({ zones, spec });
  expect(world.condition("FaultTolerant")).toBe(expected);
});

test("the voters of a new ensemble prefer different zones, unless the spec has a rule", async () => {
  const { world } = await formed();
  const preference = { topologyKey: ZONE, whenUnsatisfiable: "ScheduleAnyway" };
  expect(templateOf(world).topologySpreadConstraints).toMatchObject([preference]);
  const own = { maxSkew: 2, topologyKey: ZONE, whenUnsatisfiable: "DoNotSchedule" };
  const other = await formed({ spec: { podTemplate: { topologySpreadConstraints: [own] } } });
  expect(templateOf(other.world).topologySpreadConstraints).toMatchObject([own]);
});

test("a majority on one node is named, and ends when a member is asked to move", async () => {
  const { world, deleted } = await formed({
    prepare: ({ cluster }) => (cluster.nodeOf = (pod) => (pod === "zk-2" ? "node-2" : "node-1")),
  });
  expect(messageOf(world, "FaultTolerant")).toBe(
    "Losing node node-1 would break the quorum: it hosts members zk-0 and zk-1",
  );
  const claim = world.server.get("persistentvolumeclaims", "data-zk-0")!;
  const annotations = { ...(claim.metadata["annotations"] as Json), "ensemble.dev/move": "true" };
  const metadata = { ...claim.metadata, annotations, finalizers: ["kubernetes.io/pvc-protection"] };
  world.server.patch("persistentvolumeclaims", claim, { metadata });
  world.cluster.nodeOf = () => "node-0";
  await world.until(() => deleted.includes("zk-0"));
  world.server.remove("persistentvolumeclaims", "data-zk-0");
  await world.until(() => world.condition("FaultTolerant") === "True/SpreadOverZones");
  expect(deleted).toEqual(["data-zk-0", "zk-0"]);
  expect(world.members().deeds).toEqual([]);
});

test("kubelets hear of a switch before the operator waits for a lost member again", async () => {
  const { world } = await formed();
  await loseNode(world);
  const { server } = world;
  const members = world.members();
  const readReports = members.readReports.bind(members);
  let written: string[] | undefined;
  members.readReports = (target) => {
    if (JSON.stringify(server.get("configmaps", "zk-config")).includes("id=restored")) {
      written ??= server.requests.flatMap(({ verb, path }) =>
        verb === "GET" ? [] : path.split("/").slice(-1),
      );
    }
    return readReports(target);
  };
  const before = statusOf(world);
  const staged = { voters: [1, 2, 3], epoch: 9 };
  const lostEnsembleUid = before.ensembleUid;
  const recovery = { survivor: 1, lostEnsembleUid, zxid: "0x5", source: "a", staged };
  const status = { ...before, phase: "Recovering", ensembleUid: "restored", recovery };
  server.patch("ensembles", world.ensemble(), { status });
  await world.until(() => written !== undefined);
  const afterwards = written!.slice(written!.lastIndexOf("zk-config"));
  expect(afterwards).toEqual(expect.arrayContaining(["zk-config", "zk-1", "zk-2"]));
});

/** Reschedules zk-0 beside zk-1, as a drain does. */
async function colocate(volumeTopologyKey: string | null, fields: Json = {}) {
  const { world, deleted } = await formed({
    prepare: ({ cluster }) => (cluster.volumeTopologyKey = volumeTopologyKey),
  });
  for (const volume of world.server.all("persistentvolumes")) {
    world.server.patch("persistentvolumes", volume, {
      spec: { ...(volume["spec"] as Json), ...fields },
    });
  }
  world.cluster.nodeOf = () => "node-1";
  world.server.remove("pods", "zk-0");
  await world.until(() => world.condition("FaultTolerant").startsWith("False/Majority"));
  return { world, deleted };
}

test.each([429, 403])("a colocated voter stays while its eviction gets %i", async (code) => {
  const { world, deleted } = await colocate(null);
  const isEviction = ({ path }: { path: string }) => path.endsWith("/eviction");
  world.server.refuses = (request) =>
    isEviction(request) ? { code, reason: "", message: "not now" } : null;
  await world.until(() => deleted.length > 0 || world.server.requests.some(isEviction));
  await whenReady(world);
  expect(deleted).toEqual([]);
  world.server.refuses = () => null;
  world.cluster.nodeOf = () => "node-0";
  await world.until(() => world.condition("FaultTolerant") === "True/SpreadOverZones");
});

test("a colocated voter with a hostPath volume stays", async () => {
  const { world, deleted } = await colocate(null, { hostPath: { path: "/data" } });
  await whenReady(world);
  await pass(world, 60);
  expect([...deleted, ...world.server.all("jobs")]).toEqual([]);
});

test("a colocated voter with a zonal volume probes only its zone", async () => {
  const { world } = await colocate(ZONE);
  await world.until(() => world.server.all("jobs").length > 0);
  expect(JSON.stringify(world.server.all("jobs"))).toContain('"operator":"In","values":["b"]');
});

test("a failing sidecar does not make a member on a lost node count as ready", async () => {
  const sidecars = [{ name: "agent", image: "agent" }];
  const { world } = await formed({ spec: { podTemplate: { sidecars } } });
  const { containers } = world.cluster;
  containers.crashing.add("agent");
  await world.until(() => world.condition("Degraded") === "True/MemberFailing");
  // The kubelets of two nodes report nothing any more.
  const report = containers.runningStatusOf.bind(containers);
  containers.runningStatusOf = (pod, ...rest) =>
    pod.metadata.name === "zk-2" ? report(pod, ...rest) : {};
  for (const index of [0, 1]) {
    const conditions = [{ type: "Ready", status: "Unknown", lastTransitionTime: world.now() }];
    const node = world.server.get("nodes", `node-${index}`, "")!;
    world.server.patch("nodes", node, { status: { conditions } });
    world.members().stop(index + 1);
  }
  await pass(world, 10);
  expect(world.condition("Degraded")).toBe("True/QuorumLost");
});
