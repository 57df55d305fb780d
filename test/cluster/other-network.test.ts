/**
 * The life of an ensemble in a cluster with only IPv6 and another domain. Run it with
 * `CLUSTER_IPV6=yes CLUSTER_DOMAIN=corp.example`.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { BackupObjects } from "./support/backup-objects.ts";
import {
  EnsembleOnCluster,
  installOperator,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { apply, kubectl } from "./support/kubectl.ts";
import { SPEC } from "./support/on-three-nodes.ts";

const NAMESPACE = "elsewhere";
const clusterDomain = "corp.example";

const ensemble = new EnsembleOnCluster(NAMESPACE, "demo");
const backups = new BackupObjects(NAMESPACE);

/** Runs a command of the shell in a member's pod, through the Service. */
function shell(line: string): Promise<string> {
  const server = `demo.${NAMESPACE}.svc.${clusterDomain}:2181`;
  return kubectl(`exec demo-0 -n ${NAMESPACE} -- ensemble shell -s ${server} ${line}`);
}

beforeAll(async () => {
  await installOperator();
  await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } });
});

afterAll(async () => {
  await kubectl(`delete namespace ${NAMESPACE} --timeout=110s`);
  await removeOperator();
});

test("an Ensemble with the usual domain is told the right one", async () => {
  const wrong = new EnsembleOnCluster(NAMESPACE, "wrong");
  await wrong.want(SPEC);
  const message = await wrong.whenReason("Stalled", "SpecRefused");
  expect(message).toContain(`expected ${clusterDomain}`);
});

test("an ensemble forms, grows, and tells its status", async () => {
  await ensemble.want({ ...SPEC, clusterDomain });
  await ensemble.whenReady();
  for (const { status } of await ensemble.pods()) expect(status.podIP).toContain(":");
  await shell("create /kept");
  await ensemble.want({ ...SPEC, clusterDomain, observers: 1 });
  await ensemble.whenReady();
  expect(await kubectl(`ensemble status demo -n ${NAMESPACE}`)).toMatch(/^WELL/u);
});

test("it is archived, restored and rolled", async () => {
  await backups.storeOnVolume("near");
  const spec = { ensemble: "demo", store: "near" };
  await backups.apply("EnsembleBackupSchedule", "demo", spec);
  await backups.whenPhase("ensemblebackupschedule demo", "Archiving");
  await backups.apply("EnsembleBackup", "demo", spec);
  await backups.whenPhase("ensemblebackup demo", "Complete");
  await shell("create /dropped");
  const { ensembleUid } = (await ensemble.observe()).status ?? {};
  await backups.apply("EnsembleRestore", "demo", { ensemble: "demo", backup: "demo", ensembleUid });
  await backups.whenPhase("ensemblerestore demo", "Complete");
  await ensemble.whenReady();
  const nodes = await shell("ls /");
  expect([nodes.includes("kept"), nodes.includes("dropped")]).toEqual([true, false]);
});
