/** The pods of an ensemble's members, and why they do not run. */
import { wrongValue } from "../../base/index.ts";
import {
  POD,
  conditionOf,
  containerOf,
  isPodReady,
  nodeNameOf,
  statusOf,
  type StatusReason,
  type KubeObject,
  type PodStatus,
} from "../../kube/index.ts";
import { memberLabels } from "../desired/child.ts";
import { memberIdOf } from "../desired/member-names.ts";
import { MEMBER_CONTAINER } from "../desired/pod-template.ts";
import { isBeingDeleted } from "../objects/cluster-reader.ts";
import { declaredPortOf } from "../reconcile/observe/client-port.ts";
import {
  findAwaitedContainer,
  findFailedContainer,
  type FailedContainer,
} from "../reconcile/observe/observe-pods.ts";
import type { ClusterEnsemble } from "./find-ensemble.ts";

export interface MemberPod {
  readonly id: number;
  readonly name: string;
  readonly uid: string;
  readonly node: string | null;
  readonly ip: string | null;
  readonly clientPort: number;
  /** Whether the member's process runs. */
  readonly isRunning: boolean;
  readonly isReady: boolean;
  readonly restarts: number;
  /** Whether the last process was OOM-killed. */
  readonly wasOutOfMemory: boolean;
  /** The word that `kubectl get pods` shows, such as `CrashLoopBackOff`. */
  readonly state: string;
  /** Kubernetes' explanation of a state other than `Running`. */
  readonly detail: string | null;
  readonly failedContainer: FailedContainer | null;
  readonly awaitedContainer: string | null;
}

/** Returns the pods by ascending id. */
export async function listMemberPods({ cluster, ensemble }: ClusterEnsemble): Promise<MemberPod[]> {
  const pods = await cluster.list(POD, memberLabels(ensemble));
  return pods.flatMap((pod) => readMemberPod(pod) ?? []).sort((a, b) => a.id - b.id);
}

/** Returns the pod that an option names, by its name or its server id. */
export function choosePod(pods: readonly MemberPod[], option: string, given: string): MemberPod {
  const chosen = pods.find(({ name, id }) => name === given || String(id) === given);
  if (chosen !== undefined) return chosen;
  const names = pods.map(({ name }) => name).join(", ");
  throw wrongValue(option, given, `one of ${names}, or its server id`);
}

/** Returns null for a pod that has the labels of members, but not the name of one. */
export function readMemberPod(pod: KubeObject): MemberPod | null {
  const { name, uid } = pod.metadata;
  const id = memberIdOf(name);
  if (id === null) return null;
  const status = statusOf(pod);
  const container = containerOf(status, MEMBER_CONTAINER);
  const { reason = status.phase ?? "Pending", message = null } = isBeingDeleted(pod)
    ? { reason: "Terminating" }
    : explain(status);
  return {
    id,
    name,
    uid,
    node: nodeNameOf(pod),
    ip: status.podIP ?? null,
    clientPort: declaredPortOf(pod),
    isRunning: container?.state?.running !== undefined,
    isReady: isPodReady(pod),
    wasOutOfMemory:
      (container?.state?.terminated ?? container?.lastState?.terminated)?.reason === "OOMKilled",
    restarts: container?.restartCount ?? 0,
    state: reason,
    detail: message,
    failedContainer: findFailedContainer(pod),
    awaitedContainer: findAwaitedContainer(pod),
  };
}

function explain(status: PodStatus): StatusReason {
  const scheduled = conditionOf(status, "PodScheduled");
  if (scheduled?.status === "False") return scheduled;
  const { state = {}, lastState = {} } = containerOf(status, MEMBER_CONTAINER) ?? {};
  const ended = state.terminated ?? lastState.terminated;
  const current = state.waiting ?? state.terminated ?? status;
  const isCrashed = state.terminated !== undefined || current.reason === "CrashLoopBackOff";
  if (!isCrashed || ended === undefined) return current;
  const cause = ended.reason === "OOMKilled" ? ", out of memory" : "";
  return { ...current, message: `the process exited with code ${ended.exitCode}${cause}` };
}
