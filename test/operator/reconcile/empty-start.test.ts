/**
 * A new Ensemble without `bootstrap.restore`, beside a schedule whose store may have its data.
 * @module-tag slow
 */
import { describe, expect, test } from "vitest";
import { openBackupWorld, type BackupWorld } from "./support/backup-world.ts";

const historyOf = (name: string, namespace = "default") => ({
  name: "old",
  members: [`${name}-0.${name}-members.${namespace}.svc.cluster.local:2888`],
  spans: [[1000, 2000]],
  endMs: 2000,
});

/** More than a listing holds, and newer than those of `historyOf`. */
const crowd = (nameOf = (index: number) => `other${index}`) =>
  Array.from({ length: 200 }, (_, index) => ({
    ...historyOf(nameOf(index)),
    ...{ name: String(index).padStart(36, "0"), spans: [[3000, 4000]], endMs: 4000 },
  }));

async function begin(listed: object[] | null, restarts = false, spec = {}): Promise<BackupWorld> {
  const rig = await openBackupWorld(restarts);
  rig.backups.listed = listed;
  rig.want({ replicas: 1, ...spec });
  rig.create("EnsembleBackupSchedule");
  rig.world.startOperator();
  return rig;
}

const messageOf = ({ statusOf }: BackupWorld): string =>
  statusOf("").conditions.find(({ type }) => type === "Progressing")!.message;

async function expectHeld(rig: BackupWorld): Promise<void> {
  await rig.world.until(() => rig.world.condition("Stalled") === "True/RestoreRefused");
  await rig.pass(2);
  expect(messageOf(rig)).toContain("set spec.bootstrap.restore.store to zk");
  expect(messageOf(rig)).toContain("To start empty and keep old, delete");
  expect(rig.server.all("statefulsets")).toEqual([]);
}

async function expectUnidentified(rig: BackupWorld): Promise<void> {
  await rig.world.until(() => rig.world.condition("Stalled") === "True/RestoreRefused");
  await rig.pass(2);
  expect(messageOf(rig)).toContain("1 directory that is unreadable or of unknown origin");
  expect(rig.server.all("statefulsets")).toEqual([]);
}

describe.each([false, true])("with restarts of the operator: %s", (restarts) => {
  test("it waits beside its archive, and restores it once the spec asks for that", async () => {
    const rig = await begin([historyOf("zk")], restarts);
    await expectHeld(rig);
    rig.want({ bootstrap: { restore: { store: "zk" } } });
    await rig.whenReady();
    expect([rig.backups.taken, rig.world.members().foundings]).toEqual([rig.backups.end, 0]);
  });

  test("it waits beside an unreadable directory, until that proves to be another's", async () => {
    const rig = await begin([historyOf("other")], restarts);
    rig.backups.warnings = ["closed: permission denied"];
    await expectUnidentified(rig);
    rig.backups.warnings = [];
    await rig.pass(600);
    await rig.whenReady();
  });

  test("it starts empty once the schedule gives up the oldest of many archives", async () => {
    const rig = await begin([...crowd(), historyOf("zk")], restarts);
    await expectHeld(rig);
    const schedule = rig.server.get("ensemblebackupschedules", "zk")!;
    const spec = {
      ...(schedule["spec"] as object),
      retention: { all: "7d", formerArchives: ["old"] },
    };
    rig.server.patch("ensemblebackupschedules", schedule, { spec });
    await rig.whenReady();
    expect(rig.world.members().foundings).toBe(1);
  });
});

test.each([
  ["no archive", []],
  ["another name's archive", [historyOf("other")]],
  ["more archives than a listing holds", crowd()],
  ["another namespace's archive", [historyOf("zk", "other")]],
])("it starts beside %s", async (_, listed) => {
  const rig = await begin(listed);
  await rig.whenReady();
  expect(rig.backups.readings).toBe(0);
});

test("it waits if the archives of another new Ensemble fill the listing", async () => {
  const rig = await openBackupWorld();
  rig.backups.listed = [...crowd(() => "busy"), historyOf("zk")];
  rig.want({ replicas: 1 });
  const { apiVersion, kind, spec } = rig.world.ensemble();
  for (const name of ["busy", "fresh"]) {
    const metadata = { name, namespace: "default", creationTimestamp: rig.world.now() };
    rig.server.create("ensembles", { apiVersion, kind, metadata, spec });
  }
  for (const name of ["busy", "fresh", "zk"])
    rig.create("EnsembleBackupSchedule", name, { ensemble: name });
  rig.world.startOperator();
  await rig.world.until(() => rig.world.condition("Stalled") === "True/RestoreRefused");
  expect(messageOf(rig)).toContain("keep the 1 that the store's status omits");
  await rig.whenPhase("", "fresh", "Running");
  for (const name of ["busy", "zk"]) expect(rig.server.get("statefulsets", name)).toBeUndefined();
});

test("it waits beside an archive that names no servers, until the schedule is deleted", async () => {
  const rig = await begin([{ ...historyOf("zk"), members: [] }]);
  await expectUnidentified(rig);
  rig.server.remove("ensemblebackupschedules", "zk");
  await rig.whenReady();
});

test("a suspended schedule that follows it in the same file counts", async () => {
  const rig = await openBackupWorld();
  rig.backups.listed = [historyOf("zk")];
  rig.want({ replicas: 1 });
  rig.world.startOperator();
  await rig.pass(2);
  rig.create("EnsembleBackupSchedule", "zk", { suspended: true });
  await expectHeld(rig);
});

test("a listing from before its creation does not count", async () => {
  const rig = await openBackupWorld();
  rig.create("EnsembleBackupSchedule");
  rig.world.startOperator();
  await rig.whenPhase("backupstore", "zk", "Listed");
  rig.backups.listed = [historyOf("zk")];
  rig.want({ replicas: 1 });
  await expectHeld(rig);
});

test("it waits for an operator whose watch of backups has not begun", async () => {
  const rig = await begin([historyOf("zk")]);
  const busy = { code: 429, reason: "TooManyRequests", message: "busy" };
  rig.server.refuses = ({ path }) =>
    /ensemblebackup/u.test(path) && !path.includes("/namespaces/") ? busy : null;
  await rig.pass(10);
  expect(messageOf(rig)).toContain("Waiting for a listing");
  expect(rig.server.all("statefulsets")).toEqual([]);
});

test("it waits for a store that is not listed, unless the schedule is deleted", async () => {
  const rig = await begin(null);
  await rig.pass(20);
  expect(messageOf(rig)).toContain("Waiting for a listing of EnsembleBackupStore zk");
  expect(rig.world.condition("Stalled")).toBe("False/NotStalled");
  expect(rig.server.all("statefulsets")).toEqual([]);
  rig.server.remove("ensemblebackupschedules", "zk");
  await rig.whenReady();
});

test("with its volumes, it resumes without the store", async () => {
  const rig = await begin([]);
  await rig.whenReady();
  const { ensembleUid } = rig.statusOf("");
  rig.backups.listed = null;
  rig.server.remove("ensembles", "zk");
  await rig.world.until(() => rig.server.get("pods", "zk-0") === undefined);
  rig.want({ replicas: 1 });
  await rig.whenReady();
  expect(rig.statusOf("").ensembleUid).toBe(ensembleUid);
});
