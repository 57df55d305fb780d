/**
 * Backups on a real Kubernetes, as a user has them: a schedule that archives every moment, a
 * deletion that is undone in place under a connected client, and an ensemble that comes back from
 * its archive after its namespace was deleted.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { EnsembleClient } from "../../src/client/index.ts";
import type { ArchiveStatus } from "../../src/operator/api/backup-status.ts";
import { eventually } from "./support/eventually.ts";
import { connect } from "../support/strict-client.ts";
import { allowedBy, callsOf, isForBackups } from "./support/audit.ts";
import { BackupObjects } from "./support/backup-objects.ts";
import { clusterTransport } from "./support/cluster-transport.ts";
import {
  EnsembleOnCluster,
  OPERATOR_NAMESPACE,
  installOperator,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { apply, get, kubectl } from "./support/kubectl.ts";
import { ONE_IN_EACH_ZONE } from "./support/nodes.ts";
import { HAS_PODS } from "./support/which-cluster.ts";

const NAMESPACE = "backups";
const BASE = {
  replicas: 3,
  storage: { size: "100Mi" },
  config: { tickTime: 500 },
  resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "512Mi" } },
  podTemplate: { ...ONE_IN_EACH_ZONE, terminationGracePeriodSeconds: 10 },
};

/**
 * Calls that the operator has no reason to make here: no schedule changes, nor does a bootstrap
 * restore, no stopped member waits for a restore (which then gets a finalizer, and is read if its
 * namespace is deleted), and the API server does not check who may block the deletion of an owner.
 */
const RARE =
  /^patch (?:apps\/deployments|ensemble\.dev\/ensemblerestores)$|^(?:delete|get) ensemble\.dev\/ensemblerestores$|\/finalizers$/u;

const ensemble = new EnsembleOnCluster(NAMESPACE, "three");
const backups = new BackupObjects(NAMESPACE);

function connectToPods(): Promise<EnsembleClient> {
  return connect(ensemble.connectString, { transport: clusterTransport });
}

/**
 * Creates the namespace with the store. It demands limits of all pods, and denies all connections
 * to the pods of backups that no other policy allows.
 *
 * @param volume an existing volume with archives.
 */
async function createStore(volume?: string): Promise<void> {
  await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } });
  const metadata = { name: "strict", namespace: NAMESPACE };
  const hard = { "limits.memory": "16Gi" };
  await apply({ apiVersion: "v1", kind: "ResourceQuota", metadata, spec: { hard } });
  const podSelector = { matchLabels: { "app.kubernetes.io/name": "ensemble-backup" } };
  const spec = { podSelector, policyTypes: ["Ingress"] };
  await apply({ apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata, spec });
  await apply({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: "archives", namespace: NAMESPACE },
    spec: {
      accessModes: ["ReadWriteOnce"],
      resources: { requests: { storage: "1Gi" } },
      ...(volume === undefined ? {} : { volumeName: volume }),
    },
  });
  await backups.apply("EnsembleBackupStore", "offsite", { volume: { claimName: "archives" } });
}

describe.skipIf(!HAS_PODS)("The backups of an ensemble", () => {
  const startedMs = Date.now();

  beforeAll(async () => {
    await installOperator();
    await createStore();
    await ensemble.want(BASE);
    await ensemble.whenReady();
  });

  afterAll(async () => {
    await kubectl(`delete namespace ${NAMESPACE} --ignore-not-found --timeout=110s`);
    await removeOperator();
  });

  test("have every moment, by a schedule", async () => {
    const retention = { all: "7d", daily: 30 };
    const spec = { ensemble: "three", store: "offsite", schedule: "* * * * *", retention };
    await backups.apply("EnsembleBackupSchedule", "three", spec);
    const { archive } = await backups.whenPhase("ensemblebackupschedule three", "Archiving");
    expect(archive).toBe((await ensemble.observe()).status?.ensembleUid);
  });

  test("continue without a gap after their archiver was killed", async () => {
    const pods = `pod -l app.kubernetes.io/instance=three-archiver -n ${NAMESPACE}`;
    await kubectl(`delete ${pods} --force --grace-period=0 --wait=false`);
    const client = await connectToPods();
    await client.create("/app", "one");
    await client.create("/app/config", "precious");
    await client.create("/app/job-", "", { mode: "persistentSequential" });
    await client.close();
    await kubectl(`wait --for=condition=Ready --timeout=60s ${pods}`);
    const { gaps } = await backups.whenPhase("ensemblebackupschedule three", "Archiving");
    expect(gaps).toBe(0);
  });

  test("undo a deletion in place, under a connected client", async () => {
    const client = await connectToPods();
    const states: string[] = [];
    client.onState((state) => states.push(state));
    await kubectl(`exec -n ${NAMESPACE} three-0 -- ensemble shell deleteall /app`);
    const log = `ensemble backup log /archive --path /app --deleted --json`;
    let first = "";
    const isFound = async (): Promise<boolean> => {
      const lines = await kubectl(`exec -n ${NAMESPACE} deploy/three-archiver -- ${log}`);
      [first = ""] = lines.split("\n");
      return first !== "";
    };
    await eventually("the archive has the deletion", isFound);
    const { zxid } = JSON.parse(first) as { zxid: string };
    const spec = { ensemble: "three", store: "offsite", before: zxid };
    await backups.apply("EnsembleRestore", "undo", spec);
    const { conditions } = await backups.whenPhase("ensemblerestore undo", "AwaitsConsent");
    const before = (await ensemble.observe()).status?.ensembleUid;
    expect(conditions?.[0]?.message).toContain(`set spec.ensembleUid to ${before}`);
    expect(await client.exists("/app")).toBeNull();

    await backups.apply("EnsembleRestore", "undo", { ...spec, ensembleUid: before });
    await backups.whenPhase("ensemblerestore undo", "Complete");
    const { status } = await ensemble.whenReady();
    expect(status?.ensembleUid).not.toBe(before);
    await eventually("the old session ends", () => states.includes("expired"));
    await client.close();
    const next = await connectToPods();
    expect((await next.getData("/app/config")).data?.toString()).toBe("precious");
    expect(await next.create("/app/job-", "", { mode: "persistentSequential" })).toBe(
      "/app/job-0000000002",
    );
    await next.close();
  });

  test("are listed by the store, and a restore names the archive that has its time", async () => {
    let archives: readonly ArchiveStatus[] = [];
    const hasBoth = async (): Promise<boolean> => {
      ({ archives = [] } = await backups.whenPhase("ensemblebackupstore offsite", "Listed"));
      return archives.length === 2;
    };
    await eventually("the store lists both archives", hasBoth);
    const { ensembleUid, recovery } = (await ensemble.observe()).status ?? {};
    const former = recovery?.lostEnsembleUid ?? "";
    const owner = { namespace: NAMESPACE, ensemble: "three" };
    expect(archives).toMatchObject([ensembleUid, former].map((archive) => ({ archive, ...owner })));

    const spec = { ensemble: "three", store: "offsite", time: archives[1]?.ranges[0]?.from };
    await backups.apply("EnsembleRestore", "earlier", spec);
    const { conditions } = await backups.whenPhase("ensemblerestore earlier", "Refused");
    expect(conditions?.[0]?.message).toContain(
      `For this time, set spec.archive to one of these:\n  ${former} (backups/three): `,
    );
    await backups.apply("EnsembleRestore", "earlier", { ...spec, archive: former });
    await backups.whenPhase("ensemblerestore earlier", "AwaitsConsent");
    await kubectl(`delete ensemblerestore earlier -n ${NAMESPACE}`);
  });

  test("fail in time where the store cannot be used, and the next one succeeds", async () => {
    await backups.apply("EnsembleBackupStore", "missing", { volume: { claimName: "nowhere" } });
    const spec = { ensemble: "three", deadlineSeconds: 10 };
    await backups.apply("EnsembleBackup", "stuck", { ...spec, store: "missing" });
    await backups.whenPhase("ensemblebackup stuck", "Failed");
    const resources = { limits: { memory: "64Gi" }, requests: { memory: "64Mi" } };
    await backups.apply("EnsembleBackup", "huge", { ...spec, store: "offsite", resources });
    const { conditions } = await backups.whenPhase("ensemblebackup huge", "Failed");
    expect(conditions?.[0]?.message).toContain("exceeded quota: strict");
    await backups.apply("EnsembleBackup", "good", {
      ...spec,
      store: "offsite",
      deadlineSeconds: 60,
    });
    const { archive } = await backups.whenPhase("ensemblebackup good", "Complete");
    expect(archive).toBe((await ensemble.observe()).status?.ensembleUid);
  });

  test("are proven by the schedule", async () => {
    const isProven = async (): Promise<boolean> => {
      const status = await backups.status("ensemblebackupschedule three");
      return status.lastVerifiedTime !== undefined;
    };
    await eventually("the archive was restored as a test", isProven);
  });

  test("bring the ensemble back after its namespace was deleted", async () => {
    const archive = (await ensemble.observe()).status?.ensembleUid;
    const { spec } = await get<{ spec: { volumeName: string } }>(`pvc archives -n ${NAMESPACE}`);
    const volume = `pv ${spec.volumeName}`;
    const patch = (text: string): Promise<string> => kubectl(`patch ${volume} -p ${text}`);
    await patch('{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}');
    await kubectl(`delete namespace ${NAMESPACE} --wait=true --timeout=110s`);
    await patch('{"spec":{"claimRef":null}}');
    await createStore(spec.volumeName);
    const { archives = [] } = await backups.whenPhase("ensemblebackupstore offsite", "Listed");
    expect(archives[0]).toMatchObject({ archive, namespace: NAMESPACE, ensemble: "three" });
    await ensemble.want({ ...BASE, bootstrap: { restore: { store: "offsite", archive } } });
    await ensemble.whenReady();
    const client = await connectToPods();
    expect((await client.getData("/app/config")).data?.toString()).toBe("precious");
    await client.close();
    await patch('{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}');
  });

  test("required exactly the rights that the operator has for them", async () => {
    const account = `system:serviceaccount:${OPERATOR_NAMESPACE}:ensemble-operator`;
    const { made, refused } = callsOf(account, startedMs);
    expect(refused).toEqual([]);
    const allowed = (await allowedBy("clusterrole ensemble-operator")).filter(isForBackups);
    const unused = allowed.filter((call) => !made.has(call) && !RARE.test(call));
    expect(unused).toEqual([]);
  });
});
