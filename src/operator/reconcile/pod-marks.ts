/**
 * Keeps the operator's marks on pods up to date: a label with the member's role, for selectors, and
 * an annotation that stands for the settings and certificates. A kubelet updates a pod's mounted
 * files when the pod changes, and otherwise only about every minute. So the annotation makes
 * members get new settings at once. Without a quorum, all marks stay as they are.
 */
import { hashText } from "../../base/index.ts";
import { ROLE_LABEL } from "../desired/child.ts";
import { KubeError } from "../kube/index.ts";
import type { KubeClient } from "../kube/index.ts";
import type { Membership } from "../plan/ensemble-observed.ts";
import { annotationsOf, labelsOf } from "./cluster-reader.ts";
import { isBeingDeleted } from "./observe-pods.ts";
import type { Observation } from "./observe.ts";
import { FIELD_MANAGER, POD, SETTINGS } from "./resources.ts";

/** Updates the marks of the pods on which they are out of date. */
export async function markPods(observation: Observation, client: KubeClient): Promise<void> {
  const { committed } = observation.observed;
  if (committed === null) return;
  const settings = mountedSettings(observation);
  for (const [sid, pod] of observation.pods) {
    const role = roleOf(committed, sid);
    const isTrue =
      labelsOf(pod.metadata)[ROLE_LABEL] === role && annotationsOf(pod)[SETTINGS] === settings;
    if (isBeingDeleted(pod) || isTrue) continue;
    const { name, namespace, uid } = pod.metadata;
    const metadata = {
      name,
      ...(namespace === undefined ? {} : { namespace }),
      uid,
      labels: { [ROLE_LABEL]: role },
      ...(settings === undefined ? {} : { annotations: { [SETTINGS]: settings } }),
    };
    try {
      await client.apply(
        POD,
        { apiVersion: "v1", kind: "Pod", metadata },
        { fieldManager: FIELD_MANAGER, force: true },
      );
    } catch (error) {
      // The pod was deleted meanwhile.
      const isGone = error instanceof KubeError && error.code === "CONFLICT";
      if (!isGone) throw error;
    }
  }
}

/** Returns the hash of the files that pods mount; undefined while there are none. */
function mountedSettings({ live: { configMap }, tlsSecrets }: Observation): string | undefined {
  const data = configMap?.["data"] as Readonly<Record<string, string>> | undefined;
  const text = data?.["zoo.cfg"];
  const certificates = tlsSecrets?.objects.members?.metadata.resourceVersion ?? "";
  return text === undefined ? undefined : hashText(text + certificates);
}

function roleOf({ voters, observers }: Membership, sid: number): "voter" | "observer" | "joining" {
  if (voters.includes(sid)) return "voter";
  return observers.includes(sid) ? "observer" : "joining";
}
