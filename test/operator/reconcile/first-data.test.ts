/**
 * What a bootstrap serves after a delay, and what it records of that.
 * @module-tag slow
 */
import { describe, expect, test } from "vitest";
import type { Workload } from "./support/fake-backups.ts";
import { BOOTSTRAP, openBackupWorld, type BackupWorld } from "./support/backup-world.ts";

const [EARLY, LATE] = ["0x100000010", "0x100000099"];

const archiverArgs = ({ server }: BackupWorld): string =>
  (server.get("deployments", "zk-archiver") as Workload).spec.template.spec.containers[0].args.join(
    " ",
  );

async function begin(restarts: boolean, end: string | null, spec = {}): Promise<BackupWorld> {
  const rig = await openBackupWorld(restarts);
  rig.backups.end = end;
  rig.want({ replicas: 1, ...BOOTSTRAP, ...spec });
  rig.create("EnsembleBackupSchedule");
  rig.world.startOperator();
  return rig;
}

async function expectRestoredTo(rig: BackupWorld, zxid: string): Promise<void> {
  await rig.whenReady();
  await rig.whenPhase("restore", "zk-bootstrap", "Complete");
  await rig.whenPhase("backupschedule", "zk", "Archiving");
  expect(rig.backups.taken).toBe(zxid);
  expect(rig.world.members().foundings).toBe(0);
  expect(rig.statusOf("").recovery).toMatchObject({ zxid, archiveEnds: { old: zxid } });
  expect(rig.statusOf("restore", "zk-bootstrap").zxid).toBe(zxid);
  expect(archiverArgs(rig)).toContain(`--restored-to old=${zxid}`);
}

describe.each([false, true])("with restarts of the operator: %s", (restarts) => {
  test.each([EARLY, null])("a member that waits for a node gets what follows %s", async (end) => {
    const rig = await begin(restarts, end);
    rig.world.cluster.nodeOf = () => null;
    await rig.world.until(() => rig.server.get("pods", "zk-0") !== undefined);
    await rig.pass(5);
    rig.backups.end = LATE;
    rig.world.cluster.nodeOf = () => undefined;
    await expectRestoredTo(rig, LATE);
  });

  test("a source that still writes is read once more, and no further", async () => {
    const rig = await begin(restarts, EARLY);
    rig.backups.isGrowing = true;
    await expectRestoredTo(rig, "0x100000012");
    expect(rig.backups.readings).toBe(2);
  });

  test("an unchanged archive is read once, and its members keep their names", async () => {
    const rig = await begin(restarts, EARLY, { replicas: 3 });
    rig.backups.firstId = 4;
    await expectRestoredTo(rig, EARLY);
    expect(rig.backups.readings).toBe(1);
    expect(rig.statusOf("").connectString.match(/zk-\d/gu)).toEqual(["zk-3", "zk-4", "zk-5"]);
    await rig.world.until(() => rig.world.condition("AccessRestricted") === "True/Restricted");
  });

  test("a store that stays empty lets the ensemble form", async () => {
    const rig = await begin(restarts, null, { replicas: 3 });
    await rig.whenReady();
    await rig.whenPhase("restore", "zk-bootstrap", "Complete");
    expect(rig.statusOf("restore", "zk-bootstrap").conditions[0].message).toContain("starts empty");
    expect([rig.world.members().foundings, rig.statusOf("").recovery]).toEqual([1, undefined]);
    expect(rig.server.get("configmaps", "zk-config")!.data).not.toHaveProperty("verdict");
  });
});

test("the operator does not wait for a membership while the first member awaits its data", async () => {
  const rig = await begin(false, EARLY);
  const members = rig.world.members();
  const readMembership = members.readMembership.bind(members);
  let futile = 0;
  members.readMembership = (target) => {
    if (target.members.length > 0 && rig.backups.taken !== EARLY) futile += 1;
    return readMembership(target);
  };
  await expectRestoredTo(rig, EARLY);
  expect(futile).toBe(0);
});

test("a paused standby reads nothing, and then the end of the archive", async () => {
  const rig = await begin(false, EARLY, { paused: true });
  await rig.pass(10);
  expect(rig.backups.readings).toBe(0);
  rig.backups.end = LATE;
  rig.want({ paused: false });
  await expectRestoredTo(rig, LATE);
});

test("a later reading is not recorded for a member that has its data already", async () => {
  const rig = await begin(false, EARLY);
  rig.world.members().stuck.add(1);
  await rig.world.until(() => rig.backups.taken !== undefined);
  rig.backups.end = LATE;
  rig.server.remove("pods", rig.backups.podOf("zk-bootstrap-restored")!.metadata.name);
  await rig.pass(10);
  expect(rig.backups.readings).toBe(2);
  rig.world.members().stuck.clear();
  await expectRestoredTo(rig, EARLY);
});

test("a member waits for an operator that is down, which then records its position", async () => {
  const rig = await begin(false, EARLY);
  rig.world.cluster.nodeOf = () => null;
  await rig.world.until(() => rig.server.get("pods", "zk-0") !== undefined);
  await rig.world.stopOperators();
  rig.backups.end = LATE;
  rig.world.cluster.nodeOf = () => undefined;
  await rig.pass(40);
  expect(rig.backups.taken).toBeUndefined();
  rig.world.startOperator();
  await expectRestoredTo(rig, LATE);
});

test("a restore that replaces the one whose data was taken fails, and continues nothing", async () => {
  const rig = await begin(false, EARLY);
  rig.world.members().stuck.add(1);
  await rig.world.until(() => rig.backups.taken !== undefined);
  rig.backups.end = LATE;
  rig.want({ bootstrap: { restore: { store: "zk", archive: "old", supersedes: ["other"] } } });
  await rig.world.until(() => rig.statusOf("restore", "zk-bootstrap").zxid === LATE);
  rig.world.members().stuck.clear();
  await rig.whenReady();
  await rig.whenPhase("restore", "zk-bootstrap", "Failed");
  expect(archiverArgs(rig)).toContain(`=old --restored-to old=${EARLY}`);
});

test("an archive that disappears before the member starts stalls the Ensemble", async () => {
  const rig = await begin(false, EARLY);
  rig.backups.isCutOff = true;
  await rig.world.until(() => rig.server.get("pods", "zk-0") !== undefined);
  rig.backups.end = null;
  rig.server.remove("ensemblerestores", "zk-bootstrap");
  await rig.world.until(() => rig.world.condition("Stalled") === "True/RestoreRefused");
});

test("the position outlives the restore and another restore, for a later schedule", async () => {
  const rig = await begin(false, EARLY);
  rig.server.remove("ensemblebackupschedules", "zk");
  await rig.whenReady();
  const { ensembleUid } = rig.statusOf("");
  rig.server.remove("ensemblerestores", "zk-bootstrap");
  rig.create("EnsembleRestore", "undo", { ensembleUid });
  await rig.whenPhase("restore", "undo", "Complete");
  rig.server.remove("ensemblerestores", "undo");
  rig.create("EnsembleBackupSchedule");
  await rig.whenPhase("backupschedule", "zk", "Archiving");
  expect(archiverArgs(rig)).toContain(`=old,${ensembleUid} --restored-to old=${EARLY}`);
});

const CREATED = { annotations: { "ensemble.dev/created-for": "digest" } };
const EMPTY = { phase: "Complete", conditions: [{ message: "so the Ensemble starts empty" }] };

async function withRestore(metadata: (uid: string) => object, spec: object = BOOTSTRAP) {
  const rig = await openBackupWorld();
  rig.want({ replicas: 1, ...spec });
  rig.create("EnsembleBackupSchedule");
  const left = rig.create(
    "EnsembleRestore",
    "zk-bootstrap",
    {},
    metadata(rig.world.ensemble().metadata.uid),
  );
  return { rig, left };
}

test.each([
  ["without an owner", () => CREATED],
  ["of 0.5.0", (uid: string) => ({ ownerReferences: [{ kind: "Ensemble", uid }] })],
])("an ended bootstrap restore %s is replaced, and its verdict ignored", async (_, metadata) => {
  const { rig, left } = await withRestore(metadata);
  rig.server.patch("ensemblerestores", left, { status: EMPTY });
  rig.world.startOperator();
  await expectRestoredTo(rig, EARLY);
});

test("a leftover restore gives no data to an Ensemble that does not ask for any", async () => {
  const { rig } = await withRestore(() => CREATED, {});
  rig.world.startOperator();
  await rig.whenReady();
  expect([rig.backups.readings, rig.statusOf("restore", "zk-bootstrap").phase]).toEqual([
    0,
    "Failed",
  ]);
});

const stallOf = ({ statusOf }: BackupWorld) =>
  statusOf("").conditions.find(({ type }) => type === "Stalled");

test("a user's ended restore of that name is left alone, and named", async () => {
  const { rig, left } = await withRestore(() => ({}));
  rig.server.patch("ensemblerestores", left, { status: EMPTY });
  rig.world.startOperator();
  await rig.world.until(() => rig.world.condition("Stalled") === "True/RestoreRefused");
  expect(stallOf(rig).message).toContain("zk-bootstrap has ended");
  rig.server.remove("ensemblerestores", "zk-bootstrap");
  await expectRestoredTo(rig, EARLY);
});

test("a denied bootstrap restore is in the status of its Ensemble", async () => {
  const rig = await begin(false, EARLY);
  const denial = { code: 403, reason: "Forbidden", message: "denied by a policy" };
  rig.server.refuses = ({ verb, path }) =>
    verb === "POST" && path.includes("restores") ? denial : null;
  await rig.world.until(() => rig.world.condition("Stalled") === "True/RestoreRefused");
  expect(stallOf(rig).message).toContain(denial.message);
  rig.server.refuses = () => null;
  await expectRestoredTo(rig, EARLY);
});
