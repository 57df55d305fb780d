/**
 * Finds out why pods do not run, according to Kubernetes. The scheduler's explanation is in the
 * pod. If a quota or a policy refuses a pod, the explanation is only in an Event of its
 * StatefulSet.
 */
import type { KubeClient, KubeObject } from "../../../kube/index.ts";
import type { ConditionFact } from "../../api/conditions.ts";
import { podName } from "../../desired/member-names.ts";
import { createdMsOf } from "../../objects/cluster-reader.ts";
import { commandErrorOf, findMountFailure, readEvents } from "../../objects/pod-failures.ts";
import { componentOf, sidsOf } from "../../plan/ensemble-view.ts";
import {
  findAwaitedContainer,
  findFailedContainer,
  lastLogOf,
  memberContainerOf,
} from "./observe-pods.ts";
import { wasOomKilled, whyUnscheduled } from "./observe-pods.ts";
import type { Observation } from "./observe.ts";

/** The cause that keeps a pod from running. */
export interface PodCause {
  readonly reason:
    | "PodRefused"
    | "PodUnschedulable"
    | "ImageUnavailable"
    | "OOMKilled"
    | "MemberFailing"
    | "Container";
  readonly pod: string;
  readonly detail: string;
}

/** The controller retries at least this often, so an older Event is about another pod. */
const REFUSAL_MS = 20 * 60_000;

/** A member that runs again is reported for this long after it was OOM-killed. */
const KILLED_MS = 60 * 60_000;

/** The reasons of Degraded that a lack of memory can explain. */
const EFFECTS_OF_KILLS = new Set(["QuorumLost", "MemberFailing", "MemberUnavailable"]);

/** Returns the causes that keep pods from running, as far as they are reported. */
export async function findPodCauses(
  { observed, pods, ensemble, live }: Observation,
  client: KubeClient,
  wallMs: number,
): Promise<PodCause[]> {
  const causes = observed.members.flatMap(({ sid, pod, claims }): PodCause[] => {
    const object = pods.get(sid);
    if (object === undefined || pod === null) return [];
    const { name } = object.metadata;
    if (pod.trouble === "unschedulable") {
      const unbound = claims.find(({ state }) => state === "pending");
      const hint = unbound ? ` Claim ${unbound.name} is unbound: check its storage class` : "";
      return [{ reason: "PodUnschedulable", pod: name, detail: whyUnscheduled(object) + hint }];
    }
    if (wasOomKilled(object, wallMs - KILLED_MS)) {
      const limit = memberContainerOf(object)?.resources?.limits?.memory;
      const detail =
        limit === undefined
          ? "OOMKilled, with no memory limit set"
          : `OOMKilled at its memory limit of ${limit}`;
      return [{ reason: "OOMKilled", pod: name, detail }];
    }
    const failed = findFailedContainer(object, wallMs);
    if (failed !== null) return [{ reason: "Container", pod: name, detail: failed.detail }];
    const awaited = findAwaitedContainer(object);
    if (awaited !== null)
      return [{ reason: "Container", pod: name, detail: `waiting for container ${awaited}` }];
    const error = pod.trouble === "crashLooping" ? commandErrorOf(lastLogOf(object)) : null;
    if (error !== null) return [{ reason: "MemberFailing", pod: name, detail: error }];
    if (pod.trouble !== "imageUnavailable") return [];
    const { image = "" } = memberContainerOf(object) ?? {};
    return [{ reason: "ImageUnavailable", pod: name, detail: image }];
  });
  for (const pod of pods.values()) {
    const detail = await findMountFailure(client, pod, wallMs);
    if (detail !== null) causes.push({ reason: "PodRefused", pod: pod.metadata.name, detail });
  }
  const { isSettled, sizes } = observed.children;
  const wanted = { members: sizes.members ?? 0, observers: sizes.observers ?? 0 };
  const missing = sidsOf(wanted, observed.recorded.firstSid).filter((sid) => !pods.has(sid));
  if (missing.length === 0 || !isSettled) return causes;
  for (const [component, [sid = 0]] of Map.groupBy(missing, componentOf)) {
    const detail = await readRefusal(client, live.sets[component], wallMs);
    if (detail !== null) causes.push({ reason: "PodRefused", pod: podName(ensemble, sid), detail });
  }
  return causes;
}

/** Returns why a StatefulSet could last not create a pod or a claim; null without an Event. */
async function readRefusal(
  client: KubeClient,
  set: KubeObject | undefined,
  wallMs: number,
): Promise<string | null> {
  if (set === undefined) return null;
  const { namespace = "", name } = set.metadata;
  const fields = `reason=FailedCreate,involvedObject.kind=StatefulSet,involvedObject.name=${name}`;
  const last = (await readEvents(client, namespace, fields)).at(-1);
  const isOld = last === undefined || wallMs - last.lastMs >= REFUSAL_MS;
  return isOld || last.lastMs < createdMsOf(set) ? null : last.message;
}

/** Adds the causes that keep pods from running to the condition Degraded. */
export function withCauses(
  fact: ConditionFact<"Degraded">,
  causes: readonly PodCause[],
): ConditionFact<"Degraded"> {
  const refused = causes.filter(({ reason }) => reason === "PodRefused");
  const isUnexplained = ["AsExpected", "Starting", "MemberUnavailable"].includes(fact.reason);
  if (isUnexplained && refused.length > 0) {
    return { reason: "PodRefused", message: `Kubernetes rejected a pod: ${quoteCauses(refused)}` };
  }
  // A failing sidecar or init container is named beside any worse problem, too.
  const same = causes.filter(({ reason }) =>
    reason === "OOMKilled"
      ? EFFECTS_OF_KILLS.has(fact.reason)
      : reason === fact.reason || reason === "Container",
  );
  return same.length === 0 ? fact : { ...fact, message: `${fact.message} (${quoteCauses(same)})` };
}

export function quoteCauses(causes: readonly PodCause[]): string {
  return causes.map(({ pod, detail }) => `${pod}: ${detail}`).join("; ");
}
