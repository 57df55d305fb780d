/**
 * Fences pods that may still run where nobody can stop them (decision 0027). A pod is fenced
 * when the leader and a majority of the voters keep it out. Members pass fences on whenever they
 * join a leader, so every later leader learns of it before it serves.
 */
import type { EnsembleStep } from "./ensemble-action.ts";
import type { ObservedMember } from "./ensemble-observed.ts";
import { isCaughtUp, nameMembers, type EnsembleView } from "./ensemble-view.ts";

/** Whether any member keeps a pod out, so that the pod is of no use any more. */
export function isFencedByAny({ observed }: EnsembleView, uid: string | null): boolean {
  return uid !== null && observed.members.some(({ report }) => report?.fenced?.includes(uid));
}

/** True if the replacement of a member's pod has begun. A pod's own fence does not show that. */
export function isFencedByOthers(
  { observed }: EnsembleView,
  { sid, pod }: ObservedMember,
): boolean {
  const others = observed.members.filter((member) => member.sid !== sid);
  return pod !== null && others.some(({ report }) => report?.fenced?.includes(pod.uid));
}

/** Whether all members that serve can keep pods out. */
export function canFence(view: EnsembleView): boolean {
  return servingMembers(view).every(({ report }) => report?.fenced !== undefined);
}

/** Returns the next step until all members that serve keep a pod out; then null. */
export function planFence(view: EnsembleView, uid: string, reason: string): EnsembleStep | null {
  const lacking = servingMembers(view).filter(
    ({ pod, report }) => pod?.uid !== uid && report?.fenced?.includes(uid) === false,
  );
  const next = lacking.find((member) => member === view.leader) ?? lacking[0];
  if (next === undefined) return null;
  return { action: { kind: "fencePod", by: next.sid, uid }, reason, progress: "Healing" };
}

/**
 * Gives all members all fences before the membership changes. Otherwise a majority of the new
 * voters might know nothing of one.
 */
export function withFencesFirst(view: EnsembleView, step: EnsembleStep): EnsembleStep {
  const { action, progress } = step;
  if (action.kind !== "addMember" && action.kind !== "removeMember") return step;
  const name = nameMembers(view, [action.sid]);
  const reason = `${name} comes or goes only when all members have all fences`;
  for (const uid of view.leader?.report?.fenced ?? []) {
    const fence = planFence(view, uid, reason);
    if (fence !== null) return { ...fence, progress };
  }
  return step;
}

function servingMembers(view: EnsembleView): ObservedMember[] {
  return view.observed.members.filter((one) => one === view.leader || isCaughtUp(view, one));
}
