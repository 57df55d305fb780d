/**
 * Tests of the controller of backups on a fake API server. The tests play the parts of Kubernetes'
 * own controllers, of the pods, and of the controller of ensembles.
 */
import { readFileSync } from "node:fs";
import { afterEach, expect, test, vi } from "vitest";
import type { EventNote, KubeObject } from "../../../src/kube/index.ts";
import { BackupController } from "../../../src/operator/backup/index.ts";
import { formatListing } from "../../../src/operator/backup/store-listing.ts";
import { findWantedRestore } from "../../../src/operator/backup/wanted-restore.ts";
import { backupLabels } from "../../../src/operator/desired/backup-pods.ts";
import type { FakeApiServer, Json, Stored } from "../../kube/support/fake-api-server.ts";
import { openFixture, type Fixture } from "../../kube/support/fixture.ts";
import { settle } from "../../support/fake-timers.ts";
import { unguardedWrites } from "../../kube/support/preconditions.ts";
import { POD_REFERENCES } from "../api/pod-references.ts";

const API = "ensemble.dev/v1";
const OFFER = {
  archive: "uid-1",
  zxid: "0x100000004",
  time: "2026-12-18T14:00:00Z",
  nodeCount: 7,
  checksum: "sum",
};

let fixture: Fixture;
let controller: BackupController;
let answers: Record<string, unknown>;
const woken: string[] = [];
const events: EventNote[] = [];

afterEach(async () => {
  await controller.stop();
  await fixture.close();
  woken.length = 0;
  events.length = 0;
  expect(unguardedWrites(fixture.server.requests)).toEqual([]);
});

async function open(): Promise<FakeApiServer> {
  fixture = await openFixture();
  fixture.server.honoursSelectors = true;
  answers = {};
  controller = new BackupController({
    ...fixture.dependencies,
    events: { record: (_, note) => void events.push(note) },
    image: "ensemble:1.0.0",
    installation: { namespace: "ensemble-system", consoleNamespaces: [] },
    namespaces: [],
    mayAct: () => true,
    others: { find: () => Promise.resolve(null) },
    wake: (ensemble) => woken.push(ensemble),
    ask: (_pod, path) =>
      path in answers ? Promise.resolve(answers[path]) : Promise.reject(new Error("silent")),
  });
  controller.startCache();
  controller.startWork();
  const { server } = fixture;
  create("EnsembleBackupStore", "offsite", { volume: { claimName: "archives" }, recipients: [] });
  create("Ensemble", "zk", {});
  server.patch("ensembles", get("ensembles", "zk"), {
    status: { ensembleUid: "uid-1", phase: "Running" },
  });
  return server;
}

/** Returns the time of day in the format of objects. */
function now(): string {
  return new Date(fixture.timers.wallMs()).toISOString();
}

function create(kind: string, name: string, spec: Json): void {
  const metadata = { name, namespace: "default", creationTimestamp: now() };
  fixture.server.create(`${kind.toLowerCase()}s`, { apiVersion: API, kind, metadata, spec });
}

function get(plural: string, name: string): Stored {
  const object = fixture.server.get(plural, name);
  if (object === undefined) throw new Error(`There is no ${name} among ${plural}`);
  return object;
}

/** Returns the data for an ensemble, by the objects as they are. */
function offerFor(ensemble: string) {
  const restores = fixture.server.all("ensemblerestores") as KubeObject[];
  return findWantedRestore(get("ensembles", ensemble) as KubeObject, restores);
}

const STEP_MS = 100;

/** Lets the controller work until something is so. */
async function until(isSo: () => boolean): Promise<void> {
  for (let step = 0; step < 600; step += 1) {
    await settle();
    if (isSo()) return;
    fixture.timers.advanceSync(STEP_MS);
  }
  expect(isSo()).toBe(true);
}

function phaseOf(plural: string, name: string): unknown {
  return (fixture.server.get(plural, name)?.["status"] as Json | undefined)?.["phase"];
}

function messageOf(plural: string, name: string): unknown {
  const status = get(plural, name)["status"] as { conditions: { message: string }[] };
  return status.conditions[0]?.message;
}

/** Creates the pod of a child, as Kubernetes does. */
function run(instance: string, status: Json): void {
  const { server } = fixture;
  const owner = server.get("jobs", instance) ?? server.get("deployments", instance);
  const { template } = (owner?.["spec"] ?? {}) as { template?: { metadata: Json } };
  const metadata = {
    ...{ name: `${instance}-abcde`, namespace: "default", creationTimestamp: now() },
    labels: template?.metadata["labels"] ?? backupLabels(instance),
    annotations: template?.metadata["annotations"],
    ownerReferences: owner && [{ uid: owner.metadata.uid }],
  };
  server.create("pods", { ...template, apiVersion: "v1", kind: "Pod", metadata, status });
}

const READY = { podIP: "10.0.0.9", conditions: [{ type: "Ready", status: "True" }] };

const unschedulable = (message: string) => ({
  conditions: [{ type: "PodScheduled", status: "False", message }],
});
const STRANDED = unschedulable("2 node(s) didn't match pod affinity rules");

const SPEC = { ensemble: "zk", store: "offsite", deadlineSeconds: 60 };

/** Creates the restore "undo", and lets its pod read the archive. */
async function prepareRestore(spec: Json = SPEC): Promise<void> {
  create("EnsembleRestore", "undo", spec);
  await until(() => phaseOf("ensemblerestores", "undo") === "Preparing");
  answers[`/${get("ensemblerestores", "undo").metadata.uid}/`] = OFFER;
  run("undo-restored", READY);
  await until(() => phaseOf("ensemblerestores", "undo") !== "Preparing");
}

test("a backup is a Job whose result becomes the status, and never runs again", async () => {
  const server = await open();
  create("EnsembleBackup", "monday", { ensemble: "zk", store: "offsite", deadlineSeconds: 60 });
  await until(() => phaseOf("ensemblebackups", "monday") === "Running");
  expect(get("jobs", "monday-backup")["spec"]).toMatchObject({
    backoffLimit: 0,
    activeDeadlineSeconds: 60,
  });
  expect(JSON.stringify(get("jobs", "monday-backup"))).not.toContain("--stall-timeout");
  expect(JSON.stringify(get("jobs", "monday-backup"))).toContain('"--pin"');
  const message = JSON.stringify({ ensemble: "uid-1", zxid: "0x100000004", nodeCount: 7 });
  run("monday-backup", {
    containerStatuses: [{ name: "backup", state: { terminated: { exitCode: 0, message } } }],
  });
  await until(() => phaseOf("ensemblebackups", "monday") === "Complete");
  expect(get("ensemblebackups", "monday")["status"]).toMatchObject({
    archive: "uid-1",
    nodeCount: 7,
  });
  await until(() => server.get("jobs", "monday-backup") === undefined);
  await until(() => true);
  expect(server.get("jobs", "monday-backup")).toBeUndefined();
});

test("no reconcile reads the cached objects of other namespaces", async () => {
  await open();
  const all = vi.spyOn(controller.cache, "all");
  create("EnsembleBackup", "monday", SPEC);
  const times = { schedule: "0 2 * * *", timeZone: "UTC", baseAfter: 1000 };
  create("EnsembleBackupSchedule", "daily", { ...SPEC, ...times, retention: { all: "7d" } });
  await prepareRestore();
  await until(() => phaseOf("ensemblebackupschedules", "daily") === "Starting");
  expect(phaseOf("ensemblebackups", "monday")).toBe("Running");
  expect(all).not.toHaveBeenCalled();
});

test("a Job of somebody else with the same name stays untouched", async () => {
  const server = await open();
  const metadata = { name: "monday-backup", namespace: "default" };
  server.create("jobs", { apiVersion: "batch/v1", kind: "Job", metadata, spec: { theirs: true } });
  create("EnsembleBackup", "monday", { ensemble: "zk", store: "offsite", deadlineSeconds: 60 });
  await until(() => phaseOf("ensemblebackups", "monday") === "Refused");
  expect(messageOf("ensemblebackups", "monday")).toContain("Job monday-backup exists");
  expect(get("jobs", "monday-backup")["spec"]).toEqual({ theirs: true });
});

test("a missing store is named, and its creation is enough to continue", async () => {
  await open();
  create("EnsembleBackup", "monday", { ensemble: "zk", store: "later", deadlineSeconds: 60 });
  await until(() => phaseOf("ensemblebackups", "monday") === "Refused");
  expect(messageOf("ensemblebackups", "monday")).toBe("EnsembleBackupStore later not found");
  create("EnsembleBackupStore", "later", { nfs: { server: "nas", path: "/b" }, recipients: [] });
  await until(() => phaseOf("ensemblebackups", "monday") === "Running");
});

test("a restore reads the archive first, and offers the data only with consent", async () => {
  const server = await open();
  create("EnsembleRestore", "undo", { ensemble: "zk", store: "offsite", deadlineSeconds: 60 });
  await until(() => phaseOf("ensemblerestores", "undo") === "Preparing");
  const { uid } = get("ensemblerestores", "undo").metadata;
  answers[`/${uid}/`] = OFFER;
  run("undo-restored", READY);
  await until(() => phaseOf("ensemblerestores", "undo") === "AwaitsConsent");
  expect(messageOf("ensemblerestores", "undo")).toContain("set spec.ensembleUid to uid-1");
  expect(offerFor("zk")).toBeNull();

  const restore = get("ensemblerestores", "undo");
  const spec = restore["spec"] as Json;
  server.patch("ensemblerestores", restore, { spec: { ...spec, ensembleUid: "uid-0" } });
  await until(() => String(messageOf("ensemblerestores", "undo")).endsWith("not uid-0"));
  expect(offerFor("zk")).toBeNull();

  server.patch("ensemblerestores", restore, { spec: { ...spec, ensembleUid: "uid-1" } });
  await until(() => offerFor("zk") !== null);
  const source = `http://undo-restored.default.svc:8080/${uid}/`;
  expect(offerFor("zk")).toEqual({
    source,
    checksum: "sum",
    zxid: 0x100000004n,
    ensembleUid: "uid-1",
  });
  expect(woken).toContain("default/zk");
  expect(await controller.restoreOf(get("ensembles", "zk") as KubeObject, true)).toEqual(
    offerFor("zk"),
  );

  const recovery = { survivor: 1, lostEnsembleUid: "uid-1", zxid: "0x5", source };
  const status = { ensembleUid: "uid-2", phase: "Running", recovery };
  server.patch("ensembles", get("ensembles", "zk"), { status });
  await until(() => phaseOf("ensemblerestores", "undo") === "Complete");
  expect(offerFor("zk")).toBeNull();
  await until(() => server.get("deployments", "undo-restored") === undefined);
});

test("data is on offer only while its restore, its consent and its Ensemble stay", async () => {
  const server = await open();
  const spec = { ensemble: "zk", store: "offsite", deadlineSeconds: 60, ensembleUid: "uid-1" };
  await prepareRestore(spec);
  await until(() => offerFor("zk") !== null);
  // Another Ensemble of that name gets nothing.
  const namesake = { ...get("ensembles", "zk"), status: {} } as KubeObject;
  fixture.timers.originMs += 3000;
  expect(await controller.restoreOf(namesake, true)).toBeNull();
  server.patch("ensemblerestores", get("ensemblerestores", "undo"), {
    spec: { ...spec, ensembleUid: "no" },
  });
  await until(() => offerFor("zk") === null);
  server.patch("ensemblerestores", get("ensemblerestores", "undo"), { spec });
  await until(() => offerFor("zk") !== null);
  server.remove("ensemblerestores", "undo");
  await until(() => offerFor("zk") === null);
});

test("a restore stays while stopped members wait for its data, and no longer", async () => {
  const server = await open();
  create("EnsembleRestore", "undo", { ensemble: "zk", store: "offsite", deadlineSeconds: 60 });
  const { uid } = get("ensemblerestores", "undo").metadata;
  const source = `http://undo-restored.default.svc:8080/${uid}/`;
  const recovery = { survivor: 1, lostEnsembleUid: "uid-1", zxid: "0x5", source };
  const status = { ensembleUid: "uid-2", phase: "Recovering", recovery };
  server.patch("ensembles", get("ensembles", "zk"), { status });
  await until(() => get("ensemblerestores", "undo").metadata["finalizers"] !== undefined);
  server.delete("ensemblerestores", "undo");
  await until(() => true);
  expect(server.get("ensemblerestores", "undo")).toBeDefined();
  server.patch("ensembles", get("ensembles", "zk"), { status: { ...status, phase: "Running" } });
  await until(() => server.get("ensemblerestores", "undo") === undefined);
});

test("a restore whose consent is spent reads no archive", async () => {
  const server = await open();
  const recovery = { survivor: 1, lostEnsembleUid: "uid-1", zxid: "0x5" };
  const status = { ensembleUid: "uid-2", phase: "Running", recovery };
  server.patch("ensembles", get("ensembles", "zk"), { status });
  const spec = { ensemble: "zk", store: "offsite", deadlineSeconds: 60, ensembleUid: "uid-1" };
  create("EnsembleRestore", "undo", spec);
  await until(() => phaseOf("ensemblerestores", "undo") === "AwaitsConsent");
  expect(messageOf("ensemblerestores", "undo")).toContain("set it to uid-2, not uid-1");
  await until(() => server.get("deployments", "undo-restored") === undefined);
});

test.each([
  ["2062-12-18T14:00:00Z", "is after the creation of this restore"],
  ["1970-02-30T14:00:00Z", "expected"],
])("a restore to %s is refused at once", async (time, reason) => {
  const server = await open();
  create("EnsembleRestore", "undo", {
    ensemble: "zk",
    store: "offsite",
    deadlineSeconds: 60,
    time,
  });
  await until(() => phaseOf("ensemblerestores", "undo") === "Refused");
  expect(messageOf("ensemblerestores", "undo")).toContain(reason);
  expect(server.get("deployments", "undo-restored")).toBeUndefined();
});

const SCHEDULE = {
  ...{ ensemble: "zk", store: "offsite", schedule: "0 2 * * *", timeZone: "UTC" },
  ...{ baseAfter: 1000, suspended: false, retention: {} },
};

test.each([
  [{ timeZone: "Europe/Munich" }, "spec.timeZone is 'Europe/Munich': expected a time zone such as"],
  [{ schedule: "at night" }, "spec.schedule is 'at night': expected a cron expression such as"],
])("a schedule with %o is refused at once", async (wrong, reason) => {
  const server = await open();
  create("EnsembleBackupSchedule", "zk", { ...SCHEDULE, ...wrong });
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "Refused");
  expect(messageOf("ensemblebackupschedules", "zk")).toContain(reason);
  expect(server.get("deployments", "zk-archiver")).toBeUndefined();
});

test("a refused pod is explained in the words of Kubernetes", async () => {
  const server = await open();
  const message = 'pods "zk-archiver-1-abcde" is forbidden: exceeded quota: q';
  const expected = `Kubernetes rejected the pod: ${message.replace("1-abcde", "…")}`;
  create("EnsembleBackupSchedule", "zk", SCHEDULE);
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "Starting");
  const conditions = [{ type: "ReplicaFailure", status: "True", message }];
  server.patch("deployments", get("deployments", "zk-archiver"), { status: { conditions } });
  await until(() => messageOf("ensemblebackupschedules", "zk") === expected);
  create("EnsembleBackup", "monday", { ensemble: "zk", store: "offsite", deadlineSeconds: 60 });
  await until(() => phaseOf("ensemblebackups", "monday") === "Running");
  server.create("events", {
    ...{ apiVersion: "v1", kind: "Event", metadata: { name: "refusal", namespace: "default" } },
    ...{
      reason: "FailedCreate",
      message: "In new words: monday-backup-abcde",
      lastTimestamp: now(),
    },
    involvedObject: { uid: get("jobs", "monday-backup").metadata.uid },
  });
  const quoted = "Kubernetes rejected the pod: In new words: monday-backup-…";
  await until(() => messageOf("ensemblebackups", "monday") === quoted);
});

test("an archiver has a NetworkPolicy while its Ensemble has one", async () => {
  const server = await open();
  const want = (enabled: boolean): void => {
    server.patch("ensembles", get("ensembles", "zk"), { spec: { networkPolicy: { enabled } } });
  };
  want(true);
  create("EnsembleBackupSchedule", "zk", SCHEDULE);
  await until(() => server.get("networkpolicies", "zk-archiver") !== undefined);
  const spec = { networkPolicy: { monitoring: [{ podSelector: {} }] } };
  server.patch("ensembles", get("ensembles", "zk"), { spec });
  await until(() =>
    JSON.stringify(get("networkpolicies", "zk-archiver")).includes("ensemble-system"),
  );
  want(false);
  await until(() => server.get("networkpolicies", "zk-archiver") === undefined);
});

test("an archiver and a backup log in as the operator unless they have quorum TLS", async () => {
  const server = await open();
  create("EnsembleBackupSchedule", "zk", SCHEDULE);
  create("EnsembleBackup", "once", { ensemble: "zk", store: "offsite", deadlineSeconds: 60 });
  await until(() => textOf("deployments", "zk-archiver").includes("ENSEMBLE_AUTH"));
  await until(() => textOf("jobs", "once-backup").includes("ENSEMBLE_AUTH"));
  const tls = { enabled: true, stage: "Required", clientAuthentication: "None", plaintext: true };
  server.patch("ensembles", get("ensembles", "zk"), { status: { tls } });
  await until(() => textOf("deployments", "zk-archiver").includes("--quorum-tls"));
  expect(textOf("deployments", "zk-archiver")).not.toContain("ENSEMBLE_AUTH");
});

test("an archive that cannot be read in time ends the restore, and says why", async () => {
  const server = await open();
  create("EnsembleRestore", "undo", { ensemble: "zk", store: "offsite", deadlineSeconds: 60 });
  const terminated = {
    exitCode: 1,
    message: "first\nensemble: The archive ends\nensemble:   It is damaged\n",
  };
  await until(() => phaseOf("ensemblerestores", "undo") === "Preparing");
  run("undo-restored", { containerStatuses: [{ name: "backup", lastState: { terminated } }] });
  await until(() => messageOf("ensemblerestores", "undo") === "The archive ends\nIt is damaged");
  fixture.timers.advanceSync(61_000);
  await until(() => phaseOf("ensemblerestores", "undo") === "Failed");
  expect(server.get("deployments", "undo-restored")).toBeUndefined();
});

test("a new ensemble that begins with a backup needs no consent", async () => {
  await open();
  create("Ensemble", "next", { bootstrap: { restore: { store: "offsite", archive: "uid-1" } } });
  await until(() => phaseOf("ensemblerestores", "next-bootstrap") === "Preparing");
  const { uid } = get("ensemblerestores", "next-bootstrap").metadata;
  answers[`/${uid}/`] = OFFER;
  run("next-bootstrap-restored", READY);
  await until(() => offerFor("next") !== null);
  expect(offerFor("next")).toMatchObject({ ensembleUid: null, zxid: 0x100000004n });
  fixture.server.remove("ensemblerestores", "next-bootstrap");
  await until(() => fixture.server.get("ensemblerestores", "next-bootstrap") !== undefined);
  expect(get("ensemblerestores", "next-bootstrap").metadata.uid).not.toBe(uid);
});

test.each(["6m", "6min", "6mo"])("a schedule prunes unless it has a bare m: %s", async (all) => {
  await open();
  const when = { schedule: "0 2 * * *", timeZone: "UTC", baseAfter: 1000, suspended: false };
  const retention = { all, daily: 3 };
  create("EnsembleBackupSchedule", "zk", { ensemble: "zk", store: "offsite", ...when, retention });
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "Starting");
  const status = JSON.stringify(get("ensemblebackupschedules", "zk")["status"]);
  expect(/Nothing is pruned.*6mo.*6min/u.test(status)).toBe(all === "6m");
  const deployment = JSON.stringify(get("deployments", "zk-archiver")["spec"]);
  if (all === "6m") expect(deployment).not.toContain("--keep");
  else expect(deployment).toContain(`"--keep","${all}"`);
});

test("a backup is pinned from its creation to its deletion, and the archiver stays", async () => {
  const server = await open();
  const when = { schedule: "0 2 * * *", timeZone: "UTC", baseAfter: 1000, suspended: false };
  const retention = { all: "7d" };
  create("EnsembleBackupSchedule", "zk", { ensemble: "zk", store: "offsite", ...when, retention });
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "Starting");
  const pins = () => String((get("configmaps", "zk-archiver-pins")["data"] as Json)["pins"]);
  const before = JSON.stringify(get("deployments", "zk-archiver")["spec"]);
  expect(before).toMatch(/"--pin-file".*"zk-archiver-pins"/u);
  expect(pins()).toBe("");
  create("EnsembleBackup", "first", SPEC);
  await until(
    () => pins().startsWith("since ") && phaseOf("ensemblebackups", "first") === "Running",
  );
  const status = { phase: "Complete", archive: "uid-1", zxid: "0x100000004" };
  server.patch("ensemblebackups", get("ensemblebackups", "first"), { status });
  await until(() => pins() === "uid-1 0x100000004\n");
  server.remove("ensemblebackups", "first");
  await until(() => pins() === "");
  expect(JSON.stringify(get("deployments", "zk-archiver")["spec"])).toBe(before);
});

const PRUNING = { ...SCHEDULE, retention: { all: "7d" } };

test.each([
  [["POST", "PATCH"], "Nothing is pruned", false],
  [["POST", "PATCH", "DELETE"], "An EnsembleBackup may be pruned", true],
])("if %j of the pins are refused, the schedule warns: %s", async (verbs, effect, stays) => {
  const server = await open();
  create("EnsembleBackupSchedule", "zk", PRUNING);
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "Starting");
  const refusal = { code: 403, reason: "Forbidden", message: "not today" };
  server.refuses = ({ verb, path }) =>
    verbs.includes(verb) && path.includes("/configmaps") ? refusal : null;
  create("EnsembleBackup", "first", SPEC);
  const message = () => String(messageOf("ensemblebackupschedules", "zk"));
  await until(() => message().includes(effect));
  expect(message()).toMatch(/ConfigMap zk-archiver-pins cannot be written: .*not today/u);
  await until(() => events.some(({ type, note }) => type === "Warning" && note.includes(effect)));
  expect(server.get("configmaps", "zk-archiver-pins") !== undefined).toBe(stays);
  server.refuses = () => null;
  await until(() => !message().includes(effect));
  expect(get("configmaps", "zk-archiver-pins")).toHaveProperty(
    "data.pins",
    expect.stringMatching(/^since /u),
  );
});

test("the pins have the common metadata, and follow while the schedule is refused", async () => {
  const server = await open();
  const commonMetadata = { labels: { team: "a" } };
  server.patch("ensembles", get("ensembles", "zk"), { spec: { commonMetadata } });
  create("EnsembleBackupSchedule", "zk", PRUNING);
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "Starting");
  const pins = () => get("configmaps", "zk-archiver-pins");
  expect(pins().metadata).toMatchObject(commonMetadata);
  const spec = { ...PRUNING, schedule: "at night" };
  server.patch("ensemblebackupschedules", get("ensemblebackupschedules", "zk"), { spec });
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "Refused");
  create("EnsembleBackup", "first", SPEC);
  await until(() => JSON.stringify(pins()["data"]).includes("since "));
  expect(pins().metadata).toMatchObject(commonMetadata);
});

test("beside members of an unsupported release, no pins are created", async () => {
  const server = await open();
  const status = { ensembleUid: "uid-1", members: [{ id: 1, oldRelease: "0.4.0" }] };
  server.patch("ensembles", get("ensembles", "zk"), { status });
  create("EnsembleBackupSchedule", "zk", PRUNING);
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "NotArchiving");
  expect(server.get("configmaps", "zk-archiver-pins")).toBeUndefined();
});

test("a schedule reports what its archiver says", async () => {
  await open();
  const retention = { all: "7d", daily: 3 };
  const when = { schedule: "0 2 * * *", timeZone: "UTC", baseAfter: 1000, suspended: false };
  create("EnsembleBackupSchedule", "zk", { ensemble: "zk", store: "offsite", ...when, retention });
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "Starting");
  const template = JSON.stringify(get("deployments", "zk-archiver")["spec"]);
  expect(template).toContain('"--keep","7d","--keep-daily","3"');
  expect(fixture.server.get("prometheusrules", "zk-archiver")).toBeUndefined();
  const metrics = { serviceMonitor: { enabled: true }, rules: { enabled: true } };
  fixture.server.patch("ensembles", get("ensembles", "zk"), { spec: { metrics } });
  await until(() => fixture.server.get("prometheusrules", "zk-archiver") !== undefined);
  const rules = JSON.stringify(get("prometheusrules", "zk-archiver")["spec"]);
  for (const [, name = ""] of rules.matchAll(/(ensemble_backup_[a-z_]+)/gu)) {
    expect(readFileSync("docs/reference/metrics.md", "utf8")).toContain(`| \`${name}\``);
  }
  expect(get("servicemonitors", "zk-archiver")["spec"]).toMatchObject({
    selector: { matchLabels: get("services", "zk-archiver").metadata["labels"] },
  });
  fixture.server.patch("ensembles", get("ensembles", "zk"), { spec: {} });
  await until(() => fixture.server.get("prometheusrules", "zk-archiver") === undefined);
  answers["/status"] = { ensemble: "uid-1", gaps: [], from: OFFER.time, to: null, lastError: null };
  run("zk-archiver", READY);
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "Archiving");
  // Each write is an event that leads to another look.
  const { resourceVersion } = get("ensemblebackupschedules", "zk").metadata;
  for (let look = 0; look < 5; look += 1) {
    answers["/status"] = { ...(answers["/status"] as Json), to: now() };
    await settle();
    fixture.timers.advanceSync(15_000);
  }
  await settle();
  expect(get("ensemblebackupschedules", "zk").metadata.resourceVersion).toBe(resourceVersion);
  expect(get("ensemblebackupschedules", "zk")["status"]).toMatchObject({
    from: OFFER.time,
    gaps: 0,
  });
});

/** Creates a pod that Kubernetes has just evicted from a lost node, with 30 s to end. */
function runOnLostNode(instance: string, owner: Stored): void {
  const conditions = [
    { type: "Ready", status: "False" },
    { type: "ContainersReady", status: "True" },
  ];
  run(instance, { conditions });
  const pod = get("pods", `${instance}-abcde`);
  const deletionTimestamp = new Date(fixture.timers.wallMs() + 30_000).toISOString();
  const ownerReferences = [{ uid: owner.metadata.uid }];
  const metadata = { ...pod.metadata, deletionTimestamp, ownerReferences };
  fixture.server.patch("pods", pod, { metadata, spec: { nodeName: "node-2" } });
}

test("a schedule names the lost node of its archiver, whose pod then makes room", async () => {
  const server = await open();
  create("EnsembleBackupSchedule", "always", SCHEDULE);
  await until(() => phaseOf("ensemblebackupschedules", "always") === "Starting");
  runOnLostNode("always-archiver", get("deployments", "always-archiver"));
  const evictedMs = fixture.timers.wallMs();
  await until(() => phaseOf("ensemblebackupschedules", "always") === "NotArchiving");
  expect(messageOf("ensemblebackupschedules", "always")).toContain("Node node-2 is lost");
  await until(() => server.all("pods").length === 0);
  expect(fixture.timers.wallMs() - evictedMs).toBeGreaterThanOrEqual(30_000);
  expect(server.last("DELETE").body["gracePeriodSeconds"]).toBe(0);
});

test("a backup whose node is lost gets one new Job", async () => {
  const server = await open();
  create("EnsembleBackup", "monday", { ensemble: "zk", store: "offsite", deadlineSeconds: 60 });
  await until(() => phaseOf("ensemblebackups", "monday") === "Running");
  const deleted: string[] = [];
  server.onDelete = (plural) => deleted.push(plural);
  const first = get("jobs", "monday-backup");
  runOnLostNode("monday-backup", first);
  await until(() => server.all("pods").length === 0);
  expect(deleted).toEqual(["jobs", "pods"]);
  expect(get("jobs", "monday-backup").metadata.uid).not.toBe(first.metadata.uid);
  expect(phaseOf("ensemblebackups", "monday")).toBe("Running");
});

test("pods that could not join one on a lost node are replaced when it is removed", async () => {
  const server = await open();
  create("EnsembleBackupSchedule", "always", SCHEDULE);
  create("EnsembleBackup", "monday", { ensemble: "zk", store: "offsite", deadlineSeconds: 600 });
  await until(() => phaseOf("ensemblebackups", "monday") === "Running");
  create("EnsembleBackupSchedule", "other", SCHEDULE);
  await until(() => phaseOf("ensemblebackupschedules", "other") === "Starting");
  const deleted: string[] = [];
  server.onDelete = (_, name) => deleted.push(name);
  runOnLostNode("always-archiver", get("deployments", "always-archiver"));
  run("other-archiver", STRANDED);
  run("monday-backup", STRANDED);
  await until(() => deleted.length >= 3);
  expect(deleted.slice(0, 3)).toEqual([
    "always-archiver-abcde",
    "other-archiver-abcde",
    "monday-backup",
  ]);
  await until(() => server.get("jobs", "monday-backup") !== undefined);
});

const HISTORY = {
  name: "uid-0",
  members: ["zk-0.zk-members.shop.svc.cluster.local:2888"],
  spans: [[0, 60_000]] as const,
};

/** Lets the Job that lists the store end, and waits until it is gone. */
async function endListing(exitCode: number, message: string, meanwhile?: () => Promise<void>) {
  const { server } = fixture;
  await until(() => server.get("jobs", "offsite-list") !== undefined);
  const created = get("jobs", "offsite-list");
  const job = server.patch("jobs", created, {
    metadata: { ...created.metadata, creationTimestamp: now() },
  });
  const state = { terminated: { exitCode, message, finishedAt: now() } };
  const labels = job.metadata["labels"];
  const ownerReferences = [{ uid: job.metadata.uid, controller: true }];
  const metadata = { name: "offsite-list-abcde", namespace: "default", labels, ownerReferences };
  const status = { containerStatuses: [{ name: "backup", state }] };
  server.create("pods", { apiVersion: "v1", kind: "Pod", metadata, status });
  const conditions = [{ type: exitCode === 0 ? "Complete" : "Failed", status: "True" }];
  server.patch("jobs", job, { status: { conditions } });
  await meanwhile?.();
  await until(() => server.get("jobs", "offsite-list")?.metadata.uid !== job.metadata.uid);
  server.remove("pods", metadata.name);
}

test("an archiver waits while a listing without a group has the volume", async () => {
  const server = await open();
  await until(() => server.get("jobs", "offsite-list") !== undefined);
  create("EnsembleBackupSchedule", "zk", SCHEDULE);
  for (let step = 0; step < 30; step += 1)
    await until(() => (fixture.timers.advanceSync(100), true));
  expect(server.get("deployments", "zk-archiver")).toBeUndefined();
  await endListing(0, formatListing({ histories: [], warnings: [] }, "default"));
  await until(() => server.get("deployments", "zk-archiver") !== undefined);
});

test("a schedule warns of an encrypted Ensemble's plaintext archive until its store allows it", async () => {
  const server = await open();
  const config = { "ensemble.encryption.keyFile": "/etc/ensemble-secrets/disk/keys" };
  const podTemplate = { secrets: [{ name: "disk" }] };
  server.patch("ensembles", get("ensembles", "zk"), { spec: { config, podTemplate } });
  create("EnsembleBackupSchedule", "zk", SCHEDULE);
  const has = (plural: string, name: string, text: string): boolean =>
    JSON.stringify(server.get(plural, name) ?? {}).includes(text);
  await until(() => has("ensemblebackupschedules", "zk", "spec.allowPlaintext"));
  expect(has("deployments", "zk-archiver", "--allow-plaintext")).toBe(false);
  const store = get("ensemblebackupstores", "offsite");
  const spec = { ...(store["spec"] as Json), allowPlaintext: true };
  server.patch("ensemblebackupstores", store, { spec });
  await until(() => has("deployments", "zk-archiver", "--allow-plaintext"));
  await until(() => !has("ensemblebackupschedules", "zk", "spec.allowPlaintext"));
});

test("a store gives its settings to a listing, and adds them to an ensemble's", async () => {
  const server = await open();
  const podTemplate = {
    ...{ imagePullSecrets: [{ name: "registry" }], nodeSelector: { pool: "backups" } },
    ...{ tolerations: [{ key: "spare" }], labels: { team: "pods" }, fsGroup: 7 },
  };
  const store = get("ensemblebackupstores", "offsite");
  const spec = { podTemplate, commonMetadata: { labels: { team: "store" } } };
  server.patch("ensemblebackupstores", store, { spec: { ...(store["spec"] as Json), ...spec } });
  const commonMetadata = { labels: { team: "zk", cost: "1" } };
  server.patch("ensembles", get("ensembles", "zk"), { spec: { commonMetadata } });
  const template = {
    metadata: { labels: podTemplate.labels },
    spec: {
      ...{ imagePullSecrets: podTemplate.imagePullSecrets, nodeSelector: podTemplate.nodeSelector },
      ...{
        securityContext: { fsGroup: 7 },
        tolerations: expect.arrayContaining([{ key: "spare" }]) as [],
      },
    },
  };
  await until(() => server.get("jobs", "offsite-list") !== undefined);
  const labelled = { metadata: { labels: { team: "store" } } };
  expect(get("jobs", "offsite-list")).toMatchObject({ ...labelled, spec: { template } });
  await endListing(0, formatListing({ histories: [], warnings: [] }, "default"));
  create("EnsembleBackupSchedule", "zk", SCHEDULE);
  await until(() => server.get("services", "zk-archiver") !== undefined);
  expect(get("deployments", "zk-archiver")).toMatchObject({ spec: { template } });
  expect(get("services", "zk-archiver").metadata["labels"]).toMatchObject({
    team: "store",
    cost: "1",
  });
});

test("an archiver waits until a listing without its fsGroup has unmounted the volume", async () => {
  const server = await open();
  await endListing(0, formatListing({ histories: [], warnings: [] }, "default"), async () => {
    await until(() => phaseOf("ensemblebackupstores", "offsite") === "Listed");
    create("EnsembleBackupSchedule", "zk", SCHEDULE);
    await settle();
    expect(server.get("deployments", "zk-archiver")).toBeUndefined();
    fixture.timers.advanceSync(10_000);
  });
  await until(() => server.get("deployments", "zk-archiver") !== undefined);
});

test("a store lists its archives, and again when there is news or after a pause", async () => {
  const server = await open();
  const listing = formatListing({ histories: [HISTORY], warnings: [] }, "default");
  await until(() => server.get("jobs", "offsite-list") !== undefined);
  expect(JSON.stringify(get("jobs", "offsite-list"))).not.toMatch(/"(fsGroup|runAsUser)":/u);
  await endListing(0, listing);
  const ranges = [{ from: "1970-01-01T00:00:00.000Z", to: "1970-01-01T00:01:00.000Z" }];
  const archives = [{ archive: "uid-0", namespace: "shop", ensemble: "zk", ranges }];
  const statusOfStore = (): unknown => get("ensemblebackupstores", "offsite")["status"];
  expect(statusOfStore()).toMatchObject({ phase: "Listed", archives });

  fixture.timers.advanceSync(9 * 60_000);
  await settle();
  expect(server.get("jobs", "offsite-list")).toBeUndefined();
  fixture.timers.advanceSync(60_000);
  await endListing(1, "ensemble: The bucket refuses");
  expect(statusOfStore()).toMatchObject({ phase: "NotListed", archives });
  expect(messageOf("ensemblebackupstores", "offsite")).toBe("The bucket refuses");

  create("EnsembleBackupSchedule", "zk", SCHEDULE);
  await until(() => server.get("jobs", "offsite-list") !== undefined);
  expect(JSON.stringify(get("jobs", "offsite-list"))).toContain('"ensemble.dev/archives":"zk"');
  await endListing(0, formatListing({ histories: [], warnings: [] }, "default"));
  expect(statusOfStore()).toMatchObject({ phase: "Listed", archives: [] });
});

test("retention covers the archives from before restores, and those that it names", async () => {
  const server = await open();
  const recovery = { survivor: 1, zxid: "0x5", lostEnsembleUid: "b", earlierEnsembleUids: ["a"] };
  const status = { ensembleUid: "c", phase: "Running", recovery };
  server.patch("ensembles", get("ensembles", "zk"), { status });
  await settle();
  const retention = { all: "7d", formerArchives: ["z"] };
  create("EnsembleBackupSchedule", "zk", { ...SCHEDULE, retention });
  create("EnsembleBackupStore", "vault", { volume: { claimName: "vault" }, recipients: [] });
  create("EnsembleBackupSchedule", "all", { ...SCHEDULE, store: "vault" });
  const archiverOf = (name: string): string =>
    JSON.stringify(server.get("deployments", `${name}-archiver`) ?? "");
  await until(() => archiverOf("zk").includes('"--former","b","--former","a","--former","z"'));
  await until(() => archiverOf("all").includes("--schedule"));
  expect(archiverOf("all")).not.toContain("--former");
});

test("a copy takes over the copied archiver, and prunes only its own archives", async () => {
  const server = await open();
  const labels = backupLabels("zk-archiver");
  const metadata = { name: "zk-archiver", namespace: "default", labels };
  const spec = { template: { spec: { containers: [{ args: ["--former", "a"] }] } } };
  server.create("deployments", { apiVersion: "apps/v1", kind: "Deployment", metadata, spec });
  const copiedFrom = { ensemble: "prod/zk", ensembleUid: "b" };
  const past = { lostEnsembleUid: "c", earlierEnsembleUids: ["b", "a"], copiedFrom };
  const status = {
    ensembleUid: "d",
    phase: "Running",
    recovery: { survivor: 1, zxid: "0x5", ...past },
  };
  server.patch("ensembles", get("ensembles", "zk"), { status });
  await settle();
  const retention = { all: "7d", formerArchives: ["z"] };
  create("EnsembleBackupSchedule", "zk", { ...SCHEDULE, retention });
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "Starting");
  const archiver = JSON.stringify(get("deployments", "zk-archiver"));
  expect(archiver.match(/"--former","\w"/gu)).toEqual(['"--former","c"']);
  expect(archiver).toContain(get("ensemblebackupschedules", "zk").metadata.uid);
});

test("a full store makes an Event, and a deleted one stops its archiver", async () => {
  const server = await open();
  const lastError = "no space left on device";
  answers["/status"] = { ensemble: "uid-1", gaps: [], from: null, to: null, lastError };
  run("zk-archiver", { podIP: "10.0.0.9" });
  create("EnsembleBackupSchedule", "zk", SCHEDULE);
  await until(() => events.length > 0);
  expect(events[0]).toMatchObject({ type: "Warning", reason: "NotArchiving", note: lastError });
  await until(() => server.get("deployments", "zk-archiver") !== undefined);
  server.remove("ensemblebackupstores", "offsite");
  await until(() => server.get("deployments", "zk-archiver") === undefined);
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "Refused");
});

test("a restore that its archive cannot serve is refused, until it is changed", async () => {
  const server = await open();
  const spec = { ensemble: "zk", store: "offsite", deadlineSeconds: 60 };
  create("EnsembleRestore", "undo", spec);
  const hasPod = (): boolean => server.get("deployments", "undo-restored") !== undefined;
  await until(hasPod);
  const refusal = { archive: null, message: "select one with --ensemble" };
  const message = formatListing({ histories: [HISTORY], warnings: [] }, "default", refusal);
  const terminated = { exitCode: 2, message };
  run("undo-restored", { containerStatuses: [{ name: "backup", lastState: { terminated } }] });
  await until(() => phaseOf("ensemblerestores", "undo") === "Refused" && !hasPod());
  expect(messageOf("ensemblerestores", "undo")).toContain(
    "has no archive uid-1. Set spec.archive to one of these:\n  uid-0 (shop/zk): 1970",
  );
  fixture.timers.advanceSync(120_000);
  server.patch("ensembles", get("ensembles", "zk"), { spec: { replicas: 5 } });
  await settle();
  expect([phaseOf("ensemblerestores", "undo"), hasPod()]).toEqual(["Refused", false]);

  // The old pod is slow to go. Its refusal and its age do not count for the next try.
  const restore = get("ensemblerestores", "undo");
  server.patch("ensemblerestores", restore, { spec: { ...spec, archive: "uid-0" } });
  await until(() => phaseOf("ensemblerestores", "undo") === "Preparing" && hasPod());
  expect(messageOf("ensemblerestores", "undo")).toBe("The archive is being read");
  answers[`/${restore.metadata.uid}/`] = OFFER;
  server.remove("pods", "undo-restored-abcde");
  run("undo-restored", READY);
  await until(() => phaseOf("ensemblerestores", "undo") === "AwaitsConsent");
});

test("an archiver is starting while its Ensemble forms, and stalled once it keeps failing", async () => {
  const server = await open();
  server.patch("ensembles", get("ensembles", "zk"), { status: { phase: "Forming" } });
  answers["/status"] = {
    ensemble: null,
    gaps: [],
    from: null,
    to: null,
    writeFailing: false,
    lastError: "Cannot connect",
  };
  run("zk-archiver", { podIP: "10.0.0.9" });
  await settle();
  create("EnsembleBackupSchedule", "zk", SCHEDULE);
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "Starting");
  expect(events).toEqual([]);
  delete answers["/status"];
  const lastState = { terminated: { exitCode: 1, message: "ensemble: permission denied" } };
  run("zk-archiver", { containerStatuses: [{ name: "backup", restartCount: 2, lastState }] });
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "NotArchiving");
});

test.each([
  [false, "Suspended", 0],
  [true, "NotArchiving", 1],
])(
  "an archiver loses its member before the status shows the hibernation; paused: %s",
  async (paused, phase, warnings) => {
    const server = await open();
    const ensemble = get("ensembles", "zk");
    server.patch("ensembles", ensemble, {
      spec: { ...ensemble.spec, hibernated: true, paused },
      status: { ensembleUid: "uid-1", phase: "Running", leader: "zk-0", readyReplicas: 1 },
    });
    const failure = { writeFailing: false, lastError: "it closed the connection" };
    answers["/status"] = { ensemble: "uid-1", gaps: [], from: null, to: null, ...failure };
    run("zk-archiver", { podIP: "10.0.0.9" });
    await settle();
    create("EnsembleBackupSchedule", "zk", SCHEDULE);
    await until(() => phaseOf("ensemblebackupschedules", "zk") !== undefined);
    await settle();
    expect(phaseOf("ensemblebackupschedules", "zk")).toBe(phase);
    expect(events.filter(({ type }) => type === "Warning")).toHaveLength(warnings);
  },
);

test("a backup ignores the result of an earlier backup of its name", async () => {
  await open();
  const terminated = { exitCode: 0, message: JSON.stringify({ ensemble: "uid-1", zxid: "0x1" }) };
  run("monday-backup", { containerStatuses: [{ name: "backup", state: { terminated } }] });
  create("EnsembleBackup", "monday", SPEC);
  await until(() => phaseOf("ensemblebackups", "monday") !== undefined);
  expect(phaseOf("ensemblebackups", "monday")).toBe("Running");
});

test("a backup runs again if its pod was deleted before its result was read", async () => {
  const server = await open();
  create("EnsembleBackup", "monday", SPEC);
  await until(() => phaseOf("ensemblebackups", "monday") === "Running");
  const job = get("jobs", "monday-backup");
  server.patch("jobs", job, { status: { conditions: [{ type: "Complete", status: "True" }] } });
  await until(() => (server.get("jobs", "monday-backup") ?? job).metadata.uid !== job.metadata.uid);
});

test.each([{ zxid: "0x100000002" }, { store: "other" }])(
  "a restore that is changed to %o does not offer the previous data",
  async (change) => {
    const server = await open();
    create("EnsembleBackupStore", "other", { volume: { claimName: "other" }, recipients: [] });
    await prepareRestore();
    const spec = { ...SPEC, ...change, ensembleUid: "uid-1" };
    server.patch("ensemblerestores", get("ensemblerestores", "undo"), { spec });
    await until(() => phaseOf("ensemblerestores", "undo") !== "AwaitsConsent");
    expect(offerFor("zk")).toBeNull();
    run("undo-restored", READY);
    await until(() => offerFor("zk") !== null);
  },
);

/** Prepares a restore of an Ensemble with earlier histories, and then consents to it. */
async function consentLater(target: Json): Promise<void> {
  const server = await open();
  const copiedFrom = { ensemble: "prod/zk", ensembleUid: "source" };
  const past = { lostEnsembleUid: "former", earlierEnsembleUids: ["source"], copiedFrom };
  const recovery = { survivor: 1, zxid: "0x5", ...past };
  const status = { ensembleUid: "uid-1", phase: "Running", recovery };
  server.patch("ensembles", get("ensembles", "zk"), { status });
  await prepareRestore({ ...SPEC, ...target });
  const spec = { ...SPEC, ...target, ensembleUid: "uid-1" };
  server.patch("ensemblerestores", get("ensemblerestores", "undo"), { spec });
  await until(() => phaseOf("ensemblerestores", "undo") !== "AwaitsConsent");
}

test.each([{ before: "0x100000005" }, { archive: "former" }])(
  "a restore of %o reads the archive again at the consent, for its sequence numbers",
  async (target) => {
    await consentLater(target);
    expect([phaseOf("ensemblerestores", "undo"), offerFor("zk")]).toEqual(["Preparing", null]);
    answers[`/${get("ensemblerestores", "undo").metadata.uid}/`] = { ...OFFER, checksum: "later" };
    run("undo-restored", READY);
    await until(() => offerFor("zk") !== null);
    expect(offerFor("zk")).toMatchObject({ checksum: "later" });
  },
);

test.each([{}, { archive: "source" }])(
  "a restore of %o keeps the recovery point that it has shown, although the history may grow",
  async (target) => {
    await consentLater(target);
    expect(offerFor("zk")).toMatchObject({ checksum: OFFER.checksum });
  },
);

test("a restore that is created with consent reads the archive only once", async () => {
  await open();
  await prepareRestore({ ...SPEC, before: "0x100000005", ensembleUid: "uid-1" });
  fixture.timers.advanceSync(5000);
  await settle();
  expect(offerFor("zk")).toMatchObject({ checksum: OFFER.checksum });
});

test("the wait for consent does not count towards the deadline of a restore", async () => {
  const server = await open();
  await prepareRestore();
  fixture.timers.originMs += 3_600_000;
  const conditions = [{ type: "Ready", status: "False", lastTransitionTime: now() }];
  server.patch("pods", get("pods", "undo-restored-abcde"), { status: { conditions } });
  await until(() => phaseOf("ensemblerestores", "undo") !== "AwaitsConsent");
  expect(phaseOf("ensemblerestores", "undo")).toBe("Preparing");
  fixture.timers.originMs += 61_000;
  await until(() => phaseOf("ensemblerestores", "undo") === "Failed");
});

test("a stale cache neither revives a failed restore nor leaks its pod", async () => {
  const server = await open();
  const phases = new Set<unknown>();
  server.refuses = ({ verb, path }) => {
    phases.add(phaseOf("ensemblerestores", "undo"));
    if (verb === "POST" && path.endsWith("/deployments")) {
      const status = { phase: "Failed" };
      server.patch("ensemblerestores", get("ensemblerestores", "undo"), { status });
    }
    return null;
  };
  create("EnsembleRestore", "undo", SPEC);
  await until(() => server.requests.some(({ path }) => path.endsWith("/undo/status")));
  expect(phaseOf("ensemblerestores", "undo")).toBe("Failed");
  await until(() => server.all("deployments").length + server.all("services").length === 0);
  expect(phases).not.toContain("Preparing");
});

async function pass(seconds: number): Promise<void> {
  const endMs = fixture.timers.wallMs() + seconds * 1000;
  await until(() => (fixture.timers.advanceSync(900), fixture.timers.wallMs() > endMs));
}

test("after a drain, only a pod that waited for the evicted one is replaced", async () => {
  const server = await open();
  for (const name of ["old", "new", "big"]) create("EnsembleBackupSchedule", name, SCHEDULE);
  await until(() => server.all("deployments").length === 3);
  run("old-archiver", READY);
  server.patch("pods", get("pods", "old-archiver-abcde"), { spec: { nodeName: "node-1" } });
  run("new-archiver", STRANDED);
  run("big-archiver", unschedulable("3 Insufficient memory"));
  await pass(20);
  expect(server.all("pods")).toHaveLength(3);
  server.remove("pods", "old-archiver-abcde");
  await pass(20);
  expect(server.all("pods").map(({ metadata }) => metadata.name)).toEqual(["big-archiver-abcde"]);
});

test.each<[string, string, Json]>([
  ["s3.credentialsSecretName", "secrets", { s3: { bucket: "b", credentialsSecretName: "source" } }],
  [
    "the Secret of gcs",
    "secrets",
    { s3: undefined, gcs: { bucket: "b", credentialsSecretName: "source" } },
  ],
  [
    "the Secret of azure",
    "secrets",
    { s3: undefined, azure: { container: "c", credentialsSecretName: "source" } },
  ],
  ...POD_REFERENCES.map(({ field, plural, podTemplate }): [string, string, Json] => [
    field,
    plural,
    { podTemplate },
  ]),
])("an archiver restarts when the content of %s changes", async (_, plural, spec) => {
  const server = await open();
  const put = (text: string) => server.put(plural, "source", { data: { entry: btoa(text) } });
  const template = () => JSON.stringify(get("deployments", "zk-archiver")["spec"]);
  put("old");
  create("EnsembleBackupStore", "far", { s3: { bucket: "b" }, recipients: [], ...spec });
  create("EnsembleBackupSchedule", "zk", { ...SCHEDULE, store: "far" });
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "Starting");
  const first = template();
  put("new");
  await pass(20);
  const second = template();
  expect(second).not.toBe(first);
  server.remove(plural, "source");
  await pass(20);
  expect(template()).toBe(second);
});

/** Lets the pod of a restore fail permanently. */
async function refuse(restore: string): Promise<void> {
  await until(() => phaseOf("ensemblerestores", restore) === "Preparing");
  const refusal = { archive: null, message: "No" };
  const message = formatListing({ histories: [], warnings: [] }, "default", refusal);
  const lastState = { terminated: { exitCode: 1, message } };
  run(`${restore}-restored`, { containerStatuses: [{ name: "backup", lastState }] });
  await until(() => fixture.server.get("deployments", `${restore}-restored`) === undefined);
  fixture.server.remove("pods", `${restore}-restored-abcde`);
}

test("a refused restore is retried when its key changes", async () => {
  const server = await open();
  server.put("secrets", "key", { data: { identity: btoa("wrong") } });
  create("EnsembleBackupStore", "far", { s3: { bucket: "b" }, recipients: [] });
  create("EnsembleRestore", "undo", { ...SPEC, store: "far", identitySecretName: "key" });
  await refuse("undo");
  await pass(20);
  expect(phaseOf("ensemblerestores", "undo")).toBe("Refused");
  server.put("secrets", "key", { data: { identity: btoa("right") } });
  await until(() => phaseOf("ensemblerestores", "undo") === "Preparing");
});

test.each([
  [{ allowEmpty: true }, true],
  [{ allowEmpty: true, zxid: "0x5" }, false],
  [{}, false],
])(
  "a bootstrap with %o may start empty: %s, but not if its pod refuses",
  async (fields, mayBeEmpty) => {
    await open();
    create("Ensemble", "next", { bootstrap: { restore: { store: "offsite", ...fields } } });
    await until(() => phaseOf("ensemblerestores", "next-bootstrap") === "Preparing");
    expect(textOf("deployments", "next-bootstrap-restored").includes("--allow-empty")).toBe(
      mayBeEmpty,
    );
    await refuse("next-bootstrap");
    expect(offerFor("next")).toEqual({
      problem: expect.stringContaining("was rejected") as string,
    });
  },
);

test("bootstrap.restore can be corrected before the start, and has no effect after it", async () => {
  const server = await open();
  create("Ensemble", "next", { bootstrap: { restore: { store: "typo" } } });
  await until(() => phaseOf("ensemblerestores", "next-bootstrap") === "Refused");
  const spec = { bootstrap: { restore: { store: "offsite" } } };
  for (const name of ["zk", "next"]) server.patch("ensembles", get("ensembles", name), { spec });
  await until(() => phaseOf("ensemblerestores", "next-bootstrap") === "Preparing");
  server.patch("ensembles", get("ensembles", "next"), { spec: {} });
  await until(() => server.all("ensemblerestores").length === 0);
});

const OWN = { ...HISTORY, members: ["zk-0.zk-members.default.svc.cluster.local:2888"], endMs: 1 };
const RECOVERY = { survivor: 1, lostEnsembleUid: "none", zxid: "0x5", source: "gone" };
const successor = (succession: Record<string, number>) => {
  return { ...OWN, name: "uid-1", begin: { zxid: 1n, timeMs: 70_000 }, succession };
};

test.each([
  ["NotContinued", undefined, [], []],
  ["None", undefined, [], ["uid-0"]],
  ["Pending", RECOVERY, [], []],
  ["Restored", RECOVERY, [successor({ "uid-0": 70_000 })], []],
  ["NotContinued", RECOVERY, [successor({ other: 70_000 })], []],
])(
  "beside an earlier archive, a schedule reports %s",
  async (reason, recovery, own, formerArchives) => {
    const server = await open();
    const status = { ensembleUid: "uid-1", phase: "Running", ...(recovery && { recovery }) };
    server.patch("ensembles", get("ensembles", "zk"), { status });
    create("EnsembleBackupSchedule", "zk", {
      ...SCHEDULE,
      retention: { all: "1d", formerArchives },
    });
    await endListing(0, formatListing({ histories: [OWN, ...own], warnings: [] }, "default"));
    await pass(20);
    const { conditions } = get("ensemblebackupschedules", "zk")["status"] as { conditions: Json[] };
    expect(conditions.at(-1)).toMatchObject({ type: "OrphanedArchive", reason });
    expect(textOf("deployments", "zk-archiver").includes("--former")).toBe(
      formerArchives.length > 0,
    );
  },
);

/** More histories than a listing holds, each the latest of its name, and newer than `OWN`. */
const crowdIn = (namespace: string) =>
  Array.from({ length: 200 }, (_, index) => ({
    ...OWN,
    name: String(index).padStart(36, "0"),
    members: [`n${index}-0.n${index}-members.${namespace}.svc.cluster.local:2888`],
    spans: [[2e12, 2e12]] as const,
  }));
const WRITTEN = { ...OWN, name: "uid-1" };

test.each([
  ["True", "an old orphan among many", [...crowdIn("default"), WRITTEN, OWN], []],
  ["Unknown", "an orphan that is omitted", [...crowdIn("default"), OWN], []],
  ["False", "many archives of another namespace", [...crowdIn("other"), WRITTEN], []],
  ["Unknown", "an unreadable directory", [WRITTEN], ["uid-0: permission denied"]],
  ["True", "an orphan and an unreadable directory", [WRITTEN, OWN], ["x: permission denied"]],
])("OrphanedArchive is %s with %s", async (status, _, histories, warnings) => {
  await open();
  create("EnsembleBackupSchedule", "zk", SCHEDULE);
  await endListing(0, formatListing({ histories, warnings }, "default"));
  await pass(20);
  const { conditions } = get("ensemblebackupschedules", "zk")["status"] as { conditions: Json[] };
  expect(conditions.at(-1)).toMatchObject({ type: "OrphanedArchive", status });
  expect(conditions.at(-1)?.["reason"]).not.toBe("Pending");
});

function textOf(plural: string, name: string): string {
  return JSON.stringify(fixture.server.get(plural, name) ?? {});
}

test.each([
  ["none", {}, "uid-2=uid-1"],
  ["none", { archive: "uid-1" }, "uid-2=uid-1,*"],
  ["none", { archive: "uid-1", store: "far" }, "uid-2=uid-1"],
  ["none", { archive: "uid-1", store: "far", supersedes: ["x~1"] }, "uid-2=uid-1,x"],
  ["uid-0", { archive: "uid-1" }, "uid-2=uid-1,uid-0"],
])("after %s is replaced with %o, writers record %s", async (lostEnsembleUid, choice, expected) => {
  const server = await open();
  create("EnsembleBackupStore", "far", { s3: { bucket: "b" }, recipients: [] });
  await prepareRestore({ ...SPEC, ...choice, ensembleUid: "uid-1" });
  const recovery = {
    ...RECOVERY,
    lostEnsembleUid,
    source: (offerFor("zk") as { source: string }).source,
  };
  server.patch("ensembles", get("ensembles", "zk"), {
    status: { ensembleUid: "uid-2", phase: "Running", recovery },
  });
  await until(() => phaseOf("ensemblerestores", "undo") === "Complete");
  create("EnsembleBackupSchedule", "zk", SCHEDULE);
  create("EnsembleBackup", "once", SPEC);
  const flag = `"--continues","${expected}"`;
  await until(() =>
    [textOf("jobs", "once-backup"), textOf("deployments", "zk-archiver")].every((text) =>
      text.includes(flag),
    ),
  );
  server.remove("ensemblerestores", "undo");
  await pass(20);
  expect(textOf("deployments", "zk-archiver")).toContain(flag);
});

test("a schedule reports the earlier archive of its own identity as orphaned", async () => {
  await open();
  answers["/status"] = { ensemble: "uid-1~2", gaps: [], lastError: null, problems: [] };
  create("EnsembleBackupSchedule", "zk", SCHEDULE);
  const histories = ["uid-1~1", "uid-1~2"].map((name) => ({ ...OWN, name }));
  await endListing(0, formatListing({ histories, warnings: [] }, "default"));
  await pass(20);
  const { conditions } = get("ensemblebackupschedules", "zk")["status"] as { conditions: Json[] };
  expect(conditions.at(-1)).toMatchObject({
    status: "True",
    message: expect.stringContaining("--archive uid-1~1"),
  });
});

test("a bootstrap from a backup looks for later archives, and a restore in place does not", async () => {
  const server = await open();
  create("EnsembleBackup", "old", SPEC);
  const status = { phase: "Complete", archive: "uid-1", zxid: "0x5" };
  server.patch("ensemblebackups", get("ensemblebackups", "old"), { status });
  create("Ensemble", "next", { bootstrap: { restore: { backup: "old" } } });
  create("EnsembleRestore", "undo", { ensemble: "zk", backup: "old" });
  await until(() => server.all("deployments").length === 2);
  expect(textOf("deployments", "next-bootstrap-restored")).toContain("--newest-of");
  expect(textOf("deployments", "undo-restored")).not.toContain("--newest-of");
});

test("a restore of a new ensemble needs consent only beside bootstrap.restore", async () => {
  const server = await open();
  create("Ensemble", "next", {});
  await prepareRestore({ ...SPEC, ensemble: "next" });
  expect(offerFor("next")).toMatchObject({ ensembleUid: null });
  const spec = { bootstrap: { restore: { store: "offsite" } } };
  server.patch("ensembles", get("ensembles", "next"), { spec });
  expect(offerFor("next")).toBeNull();
  await until(() => phaseOf("ensemblerestores", "undo") === "AwaitsConsent");
  expect(server.get("deployments", "undo-restored")).toBeUndefined();
});

test.each([
  [[], null, /No restore test has passed yet$/u],
  [[], OFFER.time, /within seconds$/u],
  [["key"], OFFER.time, /No restore tests run, because the archive is encrypted/u],
])(
  "with recipients %o and last test %s, a schedule says %s",
  async (recipients, lastVerifiedTime, words) => {
    const server = await open();
    create("EnsembleBackupStore", "far", { s3: { bucket: "b" }, recipients });
    create("EnsembleBackupSchedule", "zk", { ...SCHEDULE, store: "far" });
    answers["/status"] = { gaps: [], lastError: null, lastVerifiedTime };
    await until(() => server.get("deployments", "zk-archiver") !== undefined);
    run("zk-archiver", READY);
    await until(() => phaseOf("ensemblebackupschedules", "zk") === "Archiving");
    expect(messageOf("ensemblebackupschedules", "zk")).toMatch(words);
  },
);

test.each([
  [1, "a gap from t0 to u0"],
  [2, "2 gaps, the latest from t1 to u1"],
])("a schedule names its archive's gaps: %i", async (length, words) => {
  const server = await open();
  create("EnsembleBackupSchedule", "zk", SCHEDULE);
  const gaps = Array.from({ length }, (_, at) => ({ from: `t${at}`, to: `u${at}` }));
  answers["/status"] = { gaps, lastError: null };
  await until(() => server.get("deployments", "zk-archiver") !== undefined);
  run("zk-archiver", READY);
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "Archiving");
  expect(messageOf("ensemblebackupschedules", "zk")).toContain(words);
});

test.each(["to-v1.2.3", "2026"])("the name %s gives valid Service names", async (name) => {
  const server = await open();
  create("EnsembleRestore", name, SPEC);
  create("EnsembleBackupSchedule", name, SCHEDULE);
  await until(() => server.all("services").length === 2);
  for (const { metadata } of server.all("services"))
    expect(metadata.name).toMatch(/^[a-z][-a-z0-9]+$/u);
  await refuse(name);
  await until(() => server.all("services").length === 1);
});

test("a restore proceeds beside an unparsable spec", async () => {
  const server = await open();
  server.patch("ensembles", get("ensembles", "zk"), {
    spec: { config: { autopurge: { purgeInterval: 1 } } },
    status: { ensembleUid: "uid-1", phase: "Running", acceptedSpec: "{}" },
  });
  await prepareRestore({ ...SPEC, ensembleUid: "uid-1" });
  expect(offerFor("zk")).not.toBeNull();
});

test.each([
  [0, "Preparing"],
  [61, "Refused"],
])("a key change %i s after a refusal leaves an in-place restore %s", async (seconds, phase) => {
  const server = await open();
  server.put("secrets", "key", { data: { identity: btoa("wrong") } });
  create("EnsembleBackupStore", "far", { s3: { bucket: "b" }, recipients: [] });
  create("EnsembleRestore", "undo", {
    ...SPEC,
    store: "far",
    identitySecretName: "key",
    ensembleUid: "uid-1",
  });
  await refuse("undo");
  fixture.timers.originMs += seconds * 1000;
  server.put("secrets", "key", { data: { identity: btoa("right") } });
  await pass(40);
  expect(phaseOf("ensemblerestores", "undo")).toBe(phase);
});

async function editStoreAfterRefusal(seconds: number, consent: Json): Promise<void> {
  const server = await open();
  create("EnsembleRestore", "undo", { ...SPEC, ...consent });
  await refuse("undo");
  fixture.timers.originMs += seconds * 1000;
  const spec = { volume: { claimName: "other" }, recipients: [] };
  server.patch("ensemblebackupstores", get("ensemblebackupstores", "offsite"), { spec });
  await pass(20);
}

test.each([
  [0, { ensembleUid: "uid-1" }],
  [61, {}],
])(
  "an edit of the store %i s after a refusal retries a restore with %o",
  async (seconds, consent) => {
    await editStoreAfterRefusal(seconds, consent);
    expect(phaseOf("ensemblerestores", "undo")).toBe("Preparing");
  },
);

test("after its deadline, only its own edit retries a confirmed restore", async () => {
  await editStoreAfterRefusal(61, { ensembleUid: "uid-1" });
  expect(fixture.server.all("deployments")).toEqual([]);
  expect(String(messageOf("ensemblerestores", "undo")).match(/causes no retry/gu)).toHaveLength(1);
  const spec = { ...SPEC, ensembleUid: "uid-1", zxid: "0x5" };
  fixture.server.patch("ensemblerestores", get("ensemblerestores", "undo"), { spec });
  await until(() => fixture.server.all("deployments").length === 1);
});

test("a restore that is edited after its deadline waits for its new store", async () => {
  await editStoreAfterRefusal(61, { ensembleUid: "uid-1" });
  const spec = { ...SPEC, ensembleUid: "uid-1", store: "far" };
  fixture.server.patch("ensemblerestores", get("ensemblerestores", "undo"), { spec });
  await until(() => String(messageOf("ensemblerestores", "undo")).includes("far"));
  create("EnsembleBackupStore", "far", { s3: { bucket: "b" }, recipients: [] });
  await until(() => fixture.server.all("deployments").length === 1);
});

test("a confirmed restore fails if its store appears after its deadline", async () => {
  await open();
  create("EnsembleRestore", "undo", { ...SPEC, store: "far", ensembleUid: "uid-1" });
  await until(() => phaseOf("ensemblerestores", "undo") === "Refused");
  fixture.timers.originMs += 61_000;
  create("EnsembleBackupStore", "far", { s3: { bucket: "b" }, recipients: [] });
  await until(() => phaseOf("ensemblerestores", "undo") === "Failed");
});

test("a bootstrap restore outlasts its deadline", async () => {
  await open();
  create("EnsembleRestore", "next-bootstrap", { ...SPEC, ensemble: "next" });
  fixture.timers.originMs += 61_000;
  create("Ensemble", "next", { bootstrap: { restore: { store: "offsite" } } });
  await until(() => phaseOf("ensemblerestores", "next-bootstrap") === "Preparing");
});

test("a schedule quotes a persistent server error", async () => {
  const server = await open();
  const refusal = { code: 500, reason: "InternalError", message: "failed calling webhook" };
  server.refuses = ({ verb, path }) =>
    verb === "POST" && path.endsWith("/deployments") ? refusal : null;
  create("EnsembleBackupSchedule", "zk", SCHEDULE);
  await pass(5);
  expect(phaseOf("ensemblebackupschedules", "zk")).toBeUndefined();
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "Refused");
  expect(messageOf("ensemblebackupschedules", "zk")).toContain(refusal.message);
});

test("a denied cleanup or bootstrap is quoted, and blocks no backup", async () => {
  const server = await open();
  server.refuses = ({ verb, path }) =>
    verb === "DELETE" || (verb === "POST" && path.endsWith("/ensemblerestores"))
      ? { code: 403, reason: "Forbidden", message: `no ${verb}` }
      : null;
  run("zk-archiver", STRANDED);
  create("Ensemble", "next", { bootstrap: { restore: { store: "offsite" } } });
  create("EnsembleBackup", "monday", SPEC);
  await until(() => phaseOf("ensemblebackups", "monday") === "Running");
  await until(() =>
    ["no POST", "no DELETE"].every((text) => JSON.stringify(events).includes(text)),
  );
});

test("a failed backup keeps its Job", async () => {
  const server = await open();
  create("EnsembleBackup", "monday", SPEC);
  await until(() => phaseOf("ensemblebackups", "monday") === "Running");
  const conditions = [{ type: "Failed", status: "True" }];
  server.patch("jobs", get("jobs", "monday-backup"), { status: { conditions } });
  await until(() => phaseOf("ensemblebackups", "monday") === "Failed");
  await pass(20);
  expect(server.get("jobs", "monday-backup")).toBeDefined();
});

test("the default deadline ends only stalled work, and an explicit one ends any", async () => {
  const server = await open();
  for (const name of ["slow", "stuck"]) {
    create("EnsembleBackup", name, { ...SPEC, deadlineSeconds: 3600 });
    create("EnsembleRestore", name, { ...SPEC, deadlineSeconds: 3600 });
  }
  create("EnsembleRestore", "timed", { ...SPEC, deadlineSeconds: 3000 });
  await until(() => phaseOf("ensemblerestores", "timed") === "Preparing");
  run("timed-restored", { containerStatuses: [{ name: "backup", state: { running: {} } }] });
  const phases = (name: string): string =>
    ["ensemblebackups", "ensemblerestores"].map((plural) => phaseOf(plural, name)).join();
  await until(() => phases("slow") === "Running,Preparing" && phases("stuck") === phases("slow"));
  for (const name of ["slow-backup", "stuck-backup"]) {
    const job = get("jobs", name);
    server.patch("jobs", job, { metadata: { ...job.metadata, creationTimestamp: now() } });
  }
  for (const child of ["backup", "restored"]) {
    run(`slow-${child}`, { containerStatuses: [{ name: "backup", state: { running: {} } }] });
    run(`stuck-${child}`, unschedulable("Insufficient memory"));
  }
  await until(() => messageOf("ensemblerestores", "stuck") === "Insufficient memory");
  fixture.timers.advanceSync(3_700_000);
  await until(() => phaseOf("ensemblerestores", "timed") === "Failed");
  await until(() => phases("stuck") === "Failed,Failed" && !server.get("jobs", "stuck-backup"));
  expect(messageOf("ensemblebackups", "stuck")).toBe("Deadline exceeded: Insufficient memory");
  expect(phases("slow")).toBe("Running,Preparing");
  expect(JSON.stringify(get("jobs", "slow-backup"))).toContain('"--stall-timeout","3600s"');
  fixture.timers.advanceSync(604_800_000);
  await until(() => phaseOf("ensemblerestores", "slow") === "Failed");
});

function requests(deployment: string, memory: string): boolean {
  const text = JSON.stringify(fixture.server.get("deployments", deployment) ?? {});
  return /"requests":\{[^}]*"memory":"(\w+)"/u.exec(text)?.[1] === memory;
}

function resizeMembers(memory: string): void {
  const spec = { resources: { requests: { memory } } };
  fixture.server.patch("ensembles", get("ensembles", "zk"), { spec });
}

test("an archiver keeps its resources until its store or schedule sets others", async () => {
  const server = await open();
  create("EnsembleBackupSchedule", "zk", SCHEDULE);
  await until(() => requests("zk-archiver", "256Mi"));
  resizeMembers("100Mi");
  await pass(20);
  expect(requests("zk-archiver", "256Mi")).toBe(true);
  const [stores, spec] = ["ensemblebackupstores", { s3: { bucket: "b" }, recipients: [] }];
  server.patch(stores, get(stores, "offsite"), {
    spec: { ...spec, resources: { requests: { memory: "3Gi" } } },
  });
  create("EnsembleBackupSchedule", "own", {
    ...SCHEDULE,
    resources: { requests: { memory: "64Mi" } },
  });
  create("EnsembleRestore", "undo", SPEC);
  await until(
    () =>
      requests("zk-archiver", "3Gi") &&
      requests("undo-restored", "3Gi") &&
      requests("own-archiver", "64Mi"),
  );
  server.patch(stores, get(stores, "offsite"), { spec });
  await until(() => requests("zk-archiver", "100Mi"));
});

test.each([
  ["minimum memory usage per Container is 1Gi, but request is 256Mi", "2Gi", "2Gi"],
  ["minimum ephemeral-storage usage per Container is 2Gi", "2Gi", "2Gi"],
  ["memory max limit to request ratio per Container is 1", "2Gi", "2Gi"],
  ["exceeded quota: team", "2Gi", "256Mi"],
  ["exceeded quota: team", "100Mi", "100Mi"],
])("after '%s' beside members of %s, an archiver requests %s", async (message, members, memory) => {
  const server = await open();
  create("EnsembleBackupSchedule", "zk", SCHEDULE);
  await until(() => phaseOf("ensemblebackupschedules", "zk") === "Starting");
  resizeMembers(members);
  const conditions = [{ type: "ReplicaFailure", status: "True", message }];
  server.patch("deployments", get("deployments", "zk-archiver"), { status: { conditions } });
  await pass(40);
  expect(requests("zk-archiver", memory)).toBe(true);
});

test.each([
  ["memory", "8Gi", "8Gi"],
  ["memory", "256Mi", undefined],
  ["ephemeral-storage", "256Mi", "8Gi"],
])("a restore that is evicted for %s then requests %s", async (resource, memory, members) => {
  await open();
  if (members !== undefined) resizeMembers(members);
  create("EnsembleRestore", "undo", SPEC);
  await until(() => requests("undo-restored", "256Mi"));
  run("undo-restored", { reason: "Evicted", message: `The node was low on resource: ${resource}` });
  await pass(20);
  expect(requests("undo-restored", memory)).toBe(true);
});

test.each([
  ["waiting", "100Mi"],
  ["running", "256Mi"],
])("an unready archiver that is %s after crashes requests %s", async (state, memory) => {
  await open();
  create("EnsembleBackupSchedule", "zk", SCHEDULE);
  await until(() => requests("zk-archiver", "256Mi"));
  resizeMembers("100Mi");
  const lastState = { terminated: { exitCode: 134, reason: "Error" } };
  const container = { name: "backup", restartCount: 2, state: { [state]: {} }, lastState };
  run("zk-archiver", { containerStatuses: [container] });
  await pass(20);
  expect(requests("zk-archiver", memory)).toBe(true);
});

test("a listing takes only a small part of the store's resources", async () => {
  const server = await open();
  const requests = { cpu: "100m", memory: "4Gi", "ephemeral-storage": "8Gi" };
  const resources = { requests, limits: { memory: "4Gi" } };
  create("EnsembleBackupStore", "large", { s3: { bucket: "b" }, recipients: [], resources });
  await until(() => server.get("jobs", "large-list") !== undefined);
  expect(get("jobs", "large-list")).toHaveProperty("spec.template.spec.containers.0.resources", {
    requests: { cpu: "100m", memory: "512Mi", "ephemeral-storage": "1Gi" },
    limits: { memory: "512Mi" },
  });
});
