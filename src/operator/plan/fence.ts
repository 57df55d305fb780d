/**
 * Fences pods that may still run where nobody can stop them (decision 0027). A pod is fenced
 * when the leader and a majority of the voters reject it. Members pass fences on whenever they
 * join a leader, so every later leader learns of it before it serves.
 */
import type { EnsembleStep } from "./ensemble-action.ts";
import type { ObservedMember } from "./ensemble-observed.ts";
import { isCaughtUp, nameMembers, type EnsembleView } from "./ensemble-view.ts";

/** Whether any member has fenced a pod, which makes it unusable. */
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

/** Whether all serving members support fencing. */
export function canFence(view: EnsembleView): boolean {
  return servingMembers(view).every(({ report }) => report?.fenced !== undefined);
}

/** Returns the next step until all serving members have fenced a pod; then null. */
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
  const reason = `${name} cannot join or leave until all members know the fenced pods`;
  for (const uid of view.leader?.report?.fenced ?? []) {
    const fence = planFence(view, uid, reason);
    if (fence !== null) return { ...fence, progress };
  }
  return step;
}

function servingMembers(view: EnsembleView): ObservedMember[] {
  return view.observed.members.filter((one) => one === view.leader || isCaughtUp(view, one));
}
