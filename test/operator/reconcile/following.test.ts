/**
 * What must survive a change of an Ensemble, or a restart of the operator.
 * @module-tag slow
 */
import { describe, expect, test } from "vitest";
import { openBackupWorld, type BackupWorld } from "./support/backup-world.ts";
import { MISSPELT, type Template, type Workload } from "./support/fake-backups.ts";

async function archiving(spec = {}, image?: string): Promise<BackupWorld> {
  const rig = await openBackupWorld();
  rig.world.image = image ?? rig.world.image;
  rig.want(spec);
  rig.create("EnsembleBackupSchedule");
  rig.world.startOperator();
  await rig.whenReady();
  await rig.whenPhase("backupschedule", "zk", "Archiving");
  return rig;
}

const archiverOf = ({ backups }: BackupWorld) =>
  backups.podOf("zk-archiver")?.spec as Template["spec"] | undefined;

test("beside a stuck rolling restart, the archiver takes only the changes of its schedule", async () => {
  const rig = await archiving();
  rig.want({ podTemplate: { priorityClassName: MISSPELT } });
  await rig.pass(10);
  const schedule = rig.server.get("ensemblebackupschedules", "zk")!;
  rig.server.patch("ensemblebackupschedules", schedule, {
    spec: { ...schedule.spec, baseAfter: 7777 },
  });
  await rig.world.until(() => archiverOf(rig)?.containers[0].args.includes("7777"));
  expect(archiverOf(rig).priorityClassName).toBeUndefined();
  rig.want({ podTemplate: { priorityClassName: "high" } });
  await rig.world.until(() => archiverOf(rig)?.priorityClassName === "high");
  expect(rig.statusOf("").updatedReplicas).toBeGreaterThan(0);
});

test("the archiver outlasts the quorum in hibernation, and wakes with it", async () => {
  const rig = await archiving();
  rig.want({ hibernated: true });
  await rig.world.until(() => archiverOf(rig) === undefined);
  expect(rig.world.members().leader).toBeNull();
  rig.want({ hibernated: false });
  await rig.whenReady();
  await rig.whenPhase("backupschedule", "zk", "Archiving");
  expect(rig.world.events()).not.toContain("NotArchiving");
});

test("the archiver rests only once the store has taken its buffer", async () => {
  const rig = await archiving();
  const podName = () => rig.backups.podOf("zk-archiver")?.metadata.name;
  const holder = podName();
  rig.backups.isWriteHanging = true;
  rig.want({ hibernated: true });
  await rig.world.until(() => rig.server.get("pods", "zk-0") === undefined);
  await rig.pass(35);
  expect(podName()).toBe(holder);
  expect(rig.statusOf("backupschedule", "zk").phase).toBe("NotArchiving");
  Object.assign(rig.backups, { isWriteHanging: false, isStoringBase: true });
  await rig.pass(60);
  expect(podName()).toBe(holder);
  expect(JSON.stringify(rig.statusOf("backupschedule", "zk"))).toContain("is storing its last");
  Object.assign(rig.backups, { isStoringBase: false, isWriteFailing: true });
  await rig.pass(20);
  expect(podName()).toBe(holder);
  expect(rig.statusOf("backupschedule", "zk").phase).toBe("NotArchiving");
  rig.backups.isSilent = true;
  await rig.pass(60);
  expect(podName()).toBe(holder);
  expect(JSON.stringify(rig.statusOf("backupschedule", "zk"))).toContain("does not answer");
  rig.backups.isSilent = false;
  rig.backups.isWriteFailing = false;
  await rig.world.until(() => podName() === undefined);
  await rig.whenPhase("backupschedule", "zk", "Suspended");
});

const RESTORING = { bootstrap: { restore: { store: "zk" } } };

/** Deletes the Ensemble with its claims, and creates it again, while no operator runs. */
async function recreate(rig: BackupWorld, state: object, spec: object = RESTORING): Promise<void> {
  await rig.world.stopOperators();
  // The bootstrap gets nothing from the store either.
  Object.assign(rig.backups, { end: null, ...state });
  if (spec === RESTORING) rig.world.cluster.nodeOf = () => null;
  for (const plural of ["ensembles", "statefulsets"]) rig.server.remove(plural, "zk");
  rig.server.remove("secrets", "zk-admin");
  for (const index of [0, 1, 2]) {
    rig.server.remove("pods", `zk-${index}`);
    rig.server.remove("persistentvolumeclaims", `data-zk-${index}`);
  }
  await rig.pass(5);
  rig.want(spec);
  rig.world.startOperator();
}

test.each([
  ["stays for its buffer", { isWriteFailing: true }, true],
  ["rests if it has none", {}, false],
  ["stays if it does not answer", { isWriteFailing: true, isSilent: true }, true],
])("when its Ensemble is created again, the archiver %s", async (_, state, stays) => {
  const rig = await archiving();
  const podName = () => rig.backups.podOf("zk-archiver")?.metadata.name;
  const holder = podName();
  await recreate(rig, state);
  await rig.pass(35);
  expect(podName()).toBe(stays ? holder : undefined);
  Object.assign(rig.backups, { isWriteFailing: false, isSilent: false });
  await rig.world.until(() => podName() === undefined);
});

test.for([
  ["that logs in restarts", false],
  ["with a certificate stays", true],
] as const)("when the operator's password is replaced, an archiver %s", async ([, enabled]) => {
  const rig = await archiving({ replicas: 1, tls: { enabled } });
  const podName = () => rig.backups.podOf("zk-archiver")?.metadata.name;
  const holder = podName();
  rig.server.remove("secrets", "zk-admin");
  await rig.pass(20);
  expect(podName()).toBe(holder);
  await rig.world.stopOperators();
  rig.world.startOperator();
  await rig.world.until(() => rig.server.get("secrets", "zk-admin") !== undefined);
  await rig.pass(35);
  await rig.whenPhase("backupschedule", "zk", "Archiving");
  expect(podName() === holder).toBe(enabled);
});

test("an archiver of an old release stays, as it may have the last copy of its buffer", async () => {
  const rig = await archiving({}, "ensemble:0.5.0");
  const podName = () => rig.backups.podOf("zk-archiver")?.metadata.name;
  const holder = podName();
  rig.world.image = "ensemble:2.0.0";
  rig.backups.archive = rig.statusOf("").ensembleUid!;
  await rig.pass(20);
  await recreate(rig, {});
  await rig.pass(35);
  expect(podName()).toBe(holder);
});

describe("a new image of the operator", () => {
  const NEW_IMAGE = "ensemble:2.0.0";
  const OOM_KILLED = { terminated: { exitCode: 137, reason: "OOMKilled" } };
  const STATES = [
    ["whose writes fail", { isWriteFailing: true }],
    ["that does not answer", { isSilent: true }],
    ["that once ran out of memory", { isWriteFailing: true, lastState: OOM_KILLED }],
  ] as const;
  const podName = (rig: BackupWorld) => rig.backups.podOf("zk-archiver")?.metadata.name;
  const hasNewImage = ({ server }: BackupWorld) => {
    const { template } = (server.get("deployments", "zk-archiver") as Workload).spec;
    return template.spec.containers[0].image === NEW_IMAGE;
  };

  /** Returns an Ensemble whose upgrade waits for its window. */
  async function waiting(): Promise<BackupWorld> {
    const window = { schedule: "0 2 29 2 *", timeZone: "UTC", minutes: 10 };
    const rig = await archiving({ upgrades: { window } });
    rig.backups.archive = rig.statusOf("").ensembleUid;
    await rig.world.upgradeOperator(NEW_IMAGE);
    await rig.pass(20);
    expect(hasNewImage(rig)).toBe(false);
    return rig;
  }

  test.each(STATES)("waits during a bootstrap for an archiver %s", async (_, state) => {
    const rig = await waiting();
    const holder = podName(rig);
    await recreate(rig, state);
    await rig.pass(35);
    expect(podName(rig)).toBe(holder);
    Object.assign(rig.backups, { isWriteFailing: false, isSilent: false });
    await rig.world.until(() => podName(rig) === undefined);
    expect(hasNewImage(rig)).toBe(true);
  });

  test.each(STATES)("waits beside a new, empty Ensemble for an archiver %s", async (_, state) => {
    const rig = await waiting();
    const holder = podName(rig);
    await recreate(rig, state, {});
    await rig.whenReady();
    await rig.world.upgradeOperator(NEW_IMAGE);
    await rig.pass(35);
    expect(podName(rig)).toBe(holder);
    const archive = rig.statusOf("").ensembleUid;
    Object.assign(rig.backups, { archive, isWriteFailing: false, isSilent: false });
    await rig.world.until(() => hasNewImage(rig));
  });

  /** Makes the archiver one of a release that prunes without a pin file. Stops the operator. */
  async function pruneWithoutPins(rig: BackupWorld, all: string): Promise<void> {
    const { server, world } = rig;
    await world.stopOperators();
    const schedule = server.get("ensemblebackupschedules", "zk")!;
    const retention = { all };
    server.patch("ensemblebackupschedules", schedule, { spec: { ...schedule.spec, retention } });
    const deployment = server.get("deployments", "zk-archiver") as Workload;
    const spec = structuredClone(deployment.spec);
    spec.template.spec.containers[0].args.push("--keep", all);
    server.patch("deployments", deployment, { spec });
    await rig.pass(2);
  }

  test("keeps the arguments of an archiver that has the last copy", async () => {
    const rig = await waiting();
    await pruneWithoutPins(rig, "6m");
    const holder = podName(rig);
    await recreate(rig, { isWriteFailing: true });
    await rig.pass(35);
    expect(podName(rig)).toBe(holder);
    expect(JSON.stringify(rig.statusOf("backupschedule"))).toContain("prunes as before");
    rig.backups.isWriteFailing = false;
    await rig.world.until(() => podName(rig) === undefined);
    expect(JSON.stringify(rig.server.get("deployments", "zk-archiver"))).not.toContain("--keep");
  });

  test("comes early only to an archiver that could prune a backup", async () => {
    const rig = await waiting();
    await pruneWithoutPins(rig, "7d");
    const complete = (name: string, store: string, archive: string) => {
      const backup = rig.create("EnsembleBackup", name, { store });
      const status = { phase: "Complete", archive, zxid: "0x5" };
      rig.server.patch("ensemblebackups", backup, { status });
    };
    const own = rig.backups.archive!;
    rig.create("EnsembleBackupStore", "far", { s3: { bucket: "other" } });
    rig.create("EnsembleBackupStore", "twin", { s3: { bucket: "b", region: "here" } });
    complete("elsewhere", "far", own);
    complete("stranger", "zk", "another-ensemble");
    const holder = podName(rig);
    rig.world.startOperator();
    await rig.pass(20);
    expect(podName(rig)).toBe(holder);
    complete("here", "twin", own);
    await rig.world.until(() => hasNewImage(rig));
  });

  test("replaces a silent archiver that is younger than the Ensemble", async () => {
    const rig = await waiting();
    await recreate(rig, { isSilent: true }, {});
    await rig.whenReady();
    expect(hasNewImage(rig)).toBe(false);
    rig.server.remove("pods", podName(rig)!);
    await rig.world.until(() => hasNewImage(rig));
    await rig.world.upgradeOperator("ensemble:3.0.0");
    await rig.world.until(() => archiverOf(rig)?.containers[0].image === "ensemble:3.0.0");
  });

  test.each(STATES)("replaces an archiver %s, if the members have its data", async (_, state) => {
    const rig = await waiting();
    rig.backups.archive = `${rig.backups.archive!}~2`;
    await rig.pass(20);
    Object.assign(rig.backups, state);
    rig.want({ upgrades: {} });
    await rig.world.until(() => hasNewImage(rig));
  });
});

test("after a rollout restart, a new common label restarts no member", async () => {
  const { world, server, want, whenReady, pass } = await archiving({ replicas: 1 });
  const set = server.get("statefulsets", "zk")!;
  const spec = structuredClone((set as Workload).spec);
  spec.template.metadata.annotations["kubectl.kubernetes.io/restartedAt"] = world.now();
  server.patch("statefulsets", set, { spec });
  await world.until(() => world.members().starts === 2);
  await whenReady();
  want({ commonMetadata: { labels: { team: "a" } } });
  await world.until(
    () => ![undefined, set.metadata.uid].includes(server.get("statefulsets", "zk")?.metadata.uid),
  );
  await pass(10);
  await whenReady();
  expect(world.members().starts).toBe(2);
});

test("a restart annotation in the spec restarts the members at each change", async () => {
  const at = (time: string) => ({
    podTemplate: { annotations: { "kubectl.kubernetes.io/restartedAt": time } },
  });
  const { world, want } = await archiving({ replicas: 1, ...at("2027-01-01T00:00:00Z") });
  want(at("2027-01-02T00:00:00Z"));
  await world.until(() => world.members().starts === 2);
});

test("a store with empty limits is listed, and an unexpected error is in its status", async () => {
  const rig = await openBackupWorld();
  rig.create("EnsembleBackupStore", "empty", { resources: { requests: { cpu: 1 }, limits: null } });
  rig.create("EnsembleBackupStore", "broken", { podTemplate: { imagePullSecrets: [null] } });
  rig.world.startOperator();
  await rig.whenPhase("backupstore", "empty", "Listed");
  await rig.world.until(
    () => rig.statusOf("backupstore", "broken").conditions?.[2]?.status === "True",
  );
  expect(rig.statusOf("backupstore", "broken").phase).toBe("Listing");
  expect(rig.statusOf("backupstore", "broken").conditions[0].message).toMatch(
    /^The operator has failed: ./u,
  );
});

test("the loss of a quorum keeps its time through a restart, until a quorum serves", async () => {
  const { world, statusOf, pass, whenReady } = await archiving();
  world.members().stuck.add(1).add(2);
  await world.until(() => statusOf("").quorumLostTime !== undefined);
  const { quorumLostTime } = statusOf("");
  await world.stopOperators();
  world.startOperator();
  await pass(10);
  expect(statusOf("").quorumLostTime).toBe(quorumLostTime);
  world.members().stuck.clear();
  await whenReady();
  expect(statusOf("")).not.toHaveProperty("quorumLostTime");
});
