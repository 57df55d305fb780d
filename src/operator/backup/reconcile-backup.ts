/** Takes the backup that an `EnsembleBackup` wants, once. */
import type { KubeObject, Manifest, WorkResult } from "../../kube/index.ts";
import type { BackupSpec } from "../api/backup-schemas.ts";
import type { MomentStatus } from "../api/backup-status.ts";
import { buildBackupJob } from "../desired/backup-children.ts";
import { isOwnedBy } from "../objects/child-writer.ts";
import { isBeingDeleted } from "../objects/cluster-reader.ts";
import { isBeingCreated } from "../objects/pod-failures.ts";
import { findEnsemble, findStore, type BackupTools } from "./backup-context.ts";
import { readOwner, readStatus, type Report } from "./backup-object.ts";
import { findPod, lostNodeOf, resultOf } from "./backup-pods.ts";
import { lookAtJob } from "./job-progress.ts";
import { JOB } from "./resources.ts";

/** Pause between two looks at a Job without a container. No watch reports the reason. */
const LOOK_MS = 5000;

/** @throws Refusal, OperatorError, KubeError. */
export async function reconcileBackup(
  object: KubeObject,
  tools: BackupTools,
): Promise<WorkResult & { readonly report: Report | null }> {
  const { phase } = readStatus(object);
  if (phase === "Complete" || phase === "Failed") return { report: null };
  const owner = readOwner<BackupSpec>(object);
  const { namespace, spec, uid } = owner;
  const { ensemble } = findEnsemble(tools, owner);
  const store = findStore(tools, spec.store, namespace);
  const job = buildBackupJob(owner, { ensemble, store, image: tools.image }) as Manifest;
  const { name } = job.metadata;
  const live = tools.cache.get(JOB, { namespace, name });
  // A Job cannot be changed, and must not run again.
  if (live === undefined) await tools.children.put(job, uid);
  const pod = findPod(tools.cache, { namespace, instance: name });
  const result = resultOf(pod);
  if (result !== null) return { report: describeResult(result) };
  const { hasFailed, trouble } = await lookAtJob(tools, live, pod);
  if (live !== undefined && pod !== undefined && lostNodeOf(pod) !== null) {
    // The backup has not failed by itself, so another Job tries it on another node.
    const isOver = hasFailed || isBeingDeleted(pod);
    if (isOver && isOwnedBy(pod, live.metadata.uid)) {
      const { metadata } = live;
      await tools.client.delete(JOB, metadata, { uid: metadata.uid, propagation: "Background" });
      return { report: { phase: "Running", message: "The backup begins again on another node" } };
    }
  }
  if (hasFailed) return { report: { phase: "Failed", message: trouble ?? "The Job failed" } };
  const hasNoPod = pod === undefined && live !== undefined;
  const report = { phase: "Running", message: trouble ?? "The backup is being written" };
  return hasNoPod || isBeingCreated(pod) ? { report, requeueAfterMs: LOOK_MS } : { report };
}

function describeResult(text: string): Report {
  const { ensemble, zxid, time, nodeCount } = JSON.parse(text) as MomentStatus & {
    readonly ensemble: string;
  };
  const message = `The archive has the state at ${zxid ?? ""}`;
  return { phase: "Complete", message, facts: { archive: ensemble, zxid, time, nodeCount } };
}
