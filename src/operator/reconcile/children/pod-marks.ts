/**
 * Keeps the operator's marks on pods up to date: labels for selectors and probes, and an
 * annotation that stands for the settings and certificates. A kubelet updates a pod's mounted
 * files when the pod changes, and otherwise only about every minute. So the annotation makes
 * members get new settings at once. Without a quorum, the roles stay as they are.
 */
import { hashText } from "../../../base/index.ts";
import { POD, nodeNameOf, type KubeClient, type Manifest } from "../../../kube/index.ts";
import { ROLE_LABEL, SCHEDULED_LABEL } from "../../desired/child.ts";
import { annotationsOf, isBeingDeleted, labelsOf } from "../../objects/cluster-reader.ts";
import { FIELD_MANAGER, SETTINGS } from "../../objects/resources.ts";
import type { Membership } from "../../plan/ensemble-observed.ts";
import type { Recorded } from "../../plan/ensemble-recorded.ts";
import { memberOf } from "../../plan/ensemble-view.ts";
import type { Observation } from "../observe/observe.ts";

const REFRESH_MS = 2000;

/** Returns the marks to apply, for the pods on which they are out of date. */
export function buildPodMarks(observation: Observation, wallMs: number): Manifest[] {
  const { committed } = observation.observed;
  return [...observation.pods].flatMap(([sid, pod]) => {
    const role = committed === null ? labelsOf(pod.metadata)[ROLE_LABEL] : roleOf(committed, sid);
    const settings = mountedSettings(observation, refreshNonceOf(observation, sid, wallMs));
    const labels = {
      ...(typeof role === "string" && { [ROLE_LABEL]: role }),
      ...(nodeNameOf(pod) !== null && { [SCHEDULED_LABEL]: "true" }),
    };
    const isTrue =
      Object.entries(labels).every(([key, value]) => labelsOf(pod.metadata)[key] === value) &&
      annotationsOf(pod)[SETTINGS] === settings;
    if (isBeingDeleted(pod) || isTrue) return [];
    const { name, namespace, uid } = pod.metadata;
    const metadata = {
      name,
      ...(namespace === undefined ? {} : { namespace }),
      uid,
      ...(Object.keys(labels).length === 0 ? {} : { labels }),
      ...(settings === undefined ? {} : { annotations: { [SETTINGS]: settings } }),
    };
    return { apiVersion: "v1", kind: POD.kind, metadata };
  });
}

export async function markPod(marks: Manifest, client: KubeClient): Promise<void> {
  await client.apply(POD, marks, { fieldManager: FIELD_MANAGER, force: true });
}

/**
 * Marks the pods again as soon as the order to switch is written. The first member that sees it may
 * end the quorum, and the next observation takes seconds if a member is unreachable.
 */
export async function refreshMounts(
  observation: Observation,
  client: KubeClient,
  wallMs: number,
): Promise<void> {
  if (!isSwitching(observation.observed.recorded)) return;
  const marks = buildPodMarks(observation, wallMs + REFRESH_MS);
  // The next reconcile retries and reports a failure.
  await Promise.allSettled(marks.map((one) => markPod(one, client)));
}

function isSwitching({ phase, recovery }: Recorded): boolean {
  return phase === "Recovering" && recovery?.operation === "stagedRestore";
}

/** Returns the hash of the files that pods mount; undefined while there are none. */
function mountedSettings(
  { live: { configMap }, tlsSecrets }: Observation,
  nonce: string,
): string | undefined {
  const data = configMap?.["data"] as Readonly<Record<string, string>> | undefined;
  const text = data?.["zoo.cfg"];
  const certificates = tlsSecrets?.objects.members?.metadata.resourceVersion ?? "";
  const orders = (data?.["staging"] ?? "") + (data?.["verdict"] ?? "");
  return text === undefined ? undefined : hashText(text + certificates + orders + nonce);
}

/**
 * Returns a text that changes every few seconds while a member has not switched to restored data.
 * Its kubelet may have seen the last mark before the new files, and clients may be waiting.
 */
function refreshNonceOf({ observed }: Observation, sid: number, wallMs: number): string {
  const { ensembleUid } = observed.recorded;
  const reported = memberOf(observed, sid).report?.ensembleUid ?? ensembleUid;
  const isLate = isSwitching(observed.recorded) && reported !== ensembleUid;
  return isLate ? String(Math.floor(wallMs / REFRESH_MS)) : "";
}

function roleOf({ voters, observers }: Membership, sid: number): "voter" | "observer" | "joining" {
  if (voters.includes(sid)) return "voter";
  return observers.includes(sid) ? "observer" : "joining";
}
