/**
 * Sidecars and init containers that work, fail in one pod, or fail in all. At first zk-2 leads.
 * @module-tag slow
 */
import { expect, test } from "vitest";
import type { Json } from "../../kube/support/fake-api-server.ts";
import { openBackupWorld } from "./support/backup-world.ts";
import { CRASHED } from "./support/fake-containers.ts";

const agent = (image: string, more: Json = {}) => [{ name: "agent", image, ...more }];

async function formed(podTemplate: Json = {}, spec: Json = {}) {
  const rig = await openBackupWorld();
  const { world, server, statusOf } = rig;
  rig.want({ podTemplate, ...spec });
  world.startOperator();
  await rig.whenReady();
  const deleted: string[] = [];
  server.onDelete = (plural, name) => {
    if (["pods", "persistentvolumeclaims"].includes(plural)) deleted.push(name);
  };
  const conditionOf = (type: string) => statusOf("").conditions.find((one) => one.type === type);
  const change = async (next: Json) => {
    rig.want({ podTemplate: next });
    await rig.pass(2);
  };
  const expectRepair = async (next: Json) => {
    await change(next);
    await rig.whenReady();
    expect(world.members().quorumLosses).toBe(0);
    expect(deleted.filter((name) => name.startsWith("data-"))).toEqual([]);
    // The fake API server sends no bookmarks, so the operator gives up on a quiet watch.
    expect(world.complaints.filter((one) => !one.startsWith("A watch was"))).toEqual([]);
  };
  const { blocking, crashing } = world.cluster.containers;
  return { ...rig, blocking, crashing, deleted, conditionOf, change, expectRepair };
}

const PULL = { state: { waiting: { reason: "ImagePullBackOff" } } };
const CONFIG = { state: { waiting: { reason: "CreateContainerConfigError", message: "is root" } } };

test.each([
  ["initContainers", CRASHED, "MemberFailing", "exited with code 3"],
  ["initContainers", CONFIG, "MemberFailing", "cannot start: is root"],
  ["sidecars", PULL, "ImageUnavailable", "cannot pull bad"],
])(
  "%s that block the start stop a rollout at one pod: %j",
  async (field, state, reason, detail) => {
    const rig = await formed();
    rig.blocking.set("bad", state);
    await rig.change({ [field]: agent("bad") });
    await rig.pass(90);
    expect(rig.deleted).toEqual(["zk-1"]);
    expect(rig.conditionOf("Degraded")).toMatchObject({
      reason,
      message: expect.stringContaining(`(zk-1: container agent ${detail})`),
    });
    await rig.expectRepair({ [field]: agent("good") });
  },
);

test("so does a sidecar that crashes after its member has synchronised", async () => {
  const rig = await formed();
  await rig.change({ sidecars: agent("late") });
  await rig.pass(25);
  expect(rig.statusOf("").readyReplicas).toBe(3);
  rig.crashing.add("late");
  await rig.pass(90);
  expect(rig.deleted).toEqual(["zk-1"]);
  expect(rig.conditionOf("Degraded")?.message).toBe(
    "A sidecar or an init container is failing: member zk-1 " +
      "(zk-1: container agent exited with code 3)",
  );
  expect(rig.statusOf("").members?.[1]).toMatchObject({ ready: false, reason: "MemberFailing" });
  await rig.expectRepair({});
  expect(rig.deleted).toEqual(["zk-1", "zk-1"]);
});

test("sidecars that crash in all pods restart no member, and can be corrected", async () => {
  const rig = await formed({ sidecars: agent("first") });
  rig.crashing.add("first").add("second");
  await rig.pass(90);
  expect(rig.deleted).toEqual([]);
  expect(["QuorumAvailable", "Degraded", "Ready"].map((one) => rig.world.condition(one))).toEqual([
    "True/QuorumServes",
    "True/MemberFailing",
    "False/MembersNotReady",
  ]);
  await rig.change({ sidecars: agent("second") });
  await rig.pass(60);
  expect(rig.deleted).toEqual(["zk-1"]);
  await rig.expectRepair({ sidecars: agent("third") });
  expect(rig.deleted).toEqual(["zk-1", "zk-1", "zk-0", "zk-2"]);
});

test("a sole member's container is named beside the lost quorum, and can be removed", async () => {
  const rig = await formed({}, { replicas: 1 });
  rig.blocking.set("bad", CRASHED);
  await rig.change({ initContainers: agent("bad") });
  await rig.pass(10);
  expect(rig.conditionOf("Degraded")?.message).toContain("zk-0: container agent exited");
  await rig.change({});
  await rig.whenReady();
});

test.each([
  [{ envFrom: [{ secretRef: { name: "token" } }] }, "container agent: Secret token not found"],
  [
    { env: [{ name: "A", valueFrom: { configMapKeyRef: { name: "rules", key: "a" } } }] },
    "container agent: ConfigMap rules not found",
  ],
  [{ readinessProbe: {} }, "spec.podTemplate.sidecars.0.readinessProbe: expected none"],
])("a sidecar with %j reaches no pod", async (fields, quote) => {
  const rig = await formed();
  await rig.change({ sidecars: agent("good", fields) });
  await rig.pass(20);
  expect(rig.conditionOf("Progressing")?.message).toContain(quote);
  expect(rig.deleted).toEqual([]);
  await rig.expectRepair({ sidecars: agent("good") });
});

test("a new sidecar restarts each member once, and leaves the archiver alone", async () => {
  const rig = await formed();
  const { world, server, backups } = rig;
  rig.create("EnsembleBackupSchedule");
  await rig.whenPhase("backupschedule", "zk", "Archiving");
  const archiver = () => [
    backups.podOf("zk-archiver")?.metadata.uid,
    server.get("deployments", "zk-archiver")?.metadata["annotations"],
  ];
  const before = archiver();
  await rig.expectRepair({ sidecars: agent("good") });
  await world.stopOperators();
  world.startOperator();
  await rig.pass(40);
  expect(rig.deleted).toEqual(["zk-1", "zk-0", "zk-2"]);
  expect(archiver()).toEqual(before);
});
