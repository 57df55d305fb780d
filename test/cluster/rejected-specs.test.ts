/** The operator keeps working after a wrong storage class, a rejected spec and a drain. */
import { chmodSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { INVALID_SPECS } from "../operator/reconcile/support/invalid-specs.ts";
import {
  OPERATOR,
  OPERATOR_NAMESPACE,
  installOperator,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { CLUSTER_HOME, apply, kubectl } from "./support/kubectl.ts";
import { NODES, repairNode } from "./support/nodes.ts";
import { NAMESPACE, ensemble, podNamed } from "./support/on-three-nodes.ts";

const POLL = { interval: 1000 };

const field = (what: string, path: string) => () =>
  kubectl(`get ${what} -n ${NAMESPACE} -o jsonpath={${path}}`);
const shell = (line: string) => kubectl(`exec demo-0 -n ${NAMESPACE} -- ensemble shell ${line}`);
const volumeNames = field("pvc", "..volumeName");
const podUids = async () => (await ensemble.pods()).map(({ metadata }) => metadata.uid);

function specIn(storageClassName: string): object {
  return { storage: { size: "100Mi", storageClassName }, tls: { enabled: false } };
}

/** All nodes share the host's files, so this volume can follow its pod. */
function movableVolume(name: string): object {
  const path = join(CLUSTER_HOME, "run/volumes", name);
  mkdirSync(path, { recursive: true });
  chmodSync(path, 0o777);
  const anyRegion = { key: "topology.kubernetes.io/region", operator: "NotIn", values: ["none"] };
  const spec = {
    storageClassName: "movable",
    capacity: { storage: "1Gi" },
    accessModes: ["ReadWriteOnce"],
    // The operator never moves a pod away from a hostPath volume.
    local: { path },
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [anyRegion] }] } },
  };
  const metadata = { name, labels: { class: "movable" } };
  return { apiVersion: "v1", kind: "PersistentVolume", metadata, spec };
}

beforeAll(async () => {
  await installOperator();
  const volumes = NODES.map((_, index) => movableVolume(`movable-${index}`));
  await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } }, ...volumes);
});

afterAll(async () => {
  await kubectl(`delete namespace ${NAMESPACE} --timeout=110s`);
  await kubectl("delete pv -l class=movable --timeout=60s");
  await removeOperator();
});

test("unbound claims are replaced when their storage class is corrected", async () => {
  await ensemble.want(specIn("absent"));
  const message = await ensemble.whenReason("Degraded", "PodUnschedulable");
  expect(message).toContain("is unbound: check its storage class");
  await ensemble.want(specIn("movable"));
  await ensemble.whenReady();
  expect(await field("pod/demo-0", ".status.qosClass")()).toBe("Burstable");
  await shell("create /kept original");
});

test("each rejected spec is quoted, and restarts nothing", async () => {
  const before = await podUids();
  const progressing = field("ensemble/demo", '.status.conditions[?(@.type=="Progressing")]');
  for (const { spec, reason, quote } of INVALID_SPECS) {
    await ensemble.want({ ...specIn("movable"), ...spec });
    await expect.poll(progressing, POLL).toMatch(new RegExp(`${quote}.*${reason}`, "u"));
  }
  expect(await podUids()).toEqual(before);
});

test("voters spread after a drain, despite a rejected spec and a new operator", async () => {
  await ensemble.want({ ...specIn("movable"), ...INVALID_SPECS[2].spec });
  await kubectl(`delete pod -l ${OPERATOR} -n ${OPERATOR_NAMESPACE} --wait=false`);
  const before = await volumeNames();
  const node = (await podNamed("demo-0"))!.spec.nodeName!;
  onTestFinished(() => repairNode(node));
  await kubectl(
    `drain ${node} --delete-emptydir-data --pod-selector=app.kubernetes.io/name=ensemble`,
  );
  await ensemble.whenReason("FaultTolerant", "MajorityOnNode");
  await kubectl(`uncordon ${node}`);
  await ensemble.whenReason("FaultTolerant", "SpreadOverZones");
  await ensemble.whenReason("Ready", "AsWanted");
  await ensemble.whenReason("Stalled", "ObjectRefused");
  expect(await volumeNames()).toBe(before);
});

test("members move to a new storage class on request", async () => {
  await ensemble.want(specIn("local"));
  await kubectl(`annotate pvc --all -n ${NAMESPACE} ensemble.dev/move=true`);
  await expect.poll(field("pvc", "..storageClassName"), POLL).toBe("local local local");
  await ensemble.whenReady();
  expect(await shell("get /kept")).toContain("original");
  expect(await ensemble.events("QuorumLost")).toEqual([]);
});

test("backup resources quote an unknown field of their store", async () => {
  const object = (kind: string, spec: object) => {
    return {
      apiVersion: "ensemble.dev/v1",
      kind,
      metadata: { name: "typo", namespace: NAMESPACE },
      spec,
    };
  };
  const podTemplate = { nodeAffinity: { requird: {} } };
  await apply(
    object("EnsembleBackupStore", { volume: { claimName: "absent" }, podTemplate }),
    object("EnsembleBackupSchedule", { ensemble: "demo", store: "typo" }),
    object("EnsembleBackup", { ensemble: "demo", store: "typo" }),
    object("EnsembleRestore", { ensemble: "demo", store: "typo" }),
  );
  for (const kind of ["backupschedule", "backup", "restore"]) {
    await expect.poll(field(`ensemble${kind}/typo`, ".status"), POLL).toContain("requird");
  }
});
