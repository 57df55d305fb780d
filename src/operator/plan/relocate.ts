/**
 * Gives a member a new pod and a new volume, which the scheduler can place anywhere: because its
 * node is lost, or on request. The member keeps its id and its place in the membership. It votes
 * again when it has caught up.
 *
 * A lost node may only be partitioned, and still run the old pod with the old volume. So the order
 * is: find capacity, retain the volumes, fence the pod, delete the claims, and only then
 * force-delete the pod.
 */
import { isMajority } from "../../base/index.ts";
import type { EnsembleStep } from "./ensemble-action.ts";
import type {
  ObservedClaim,
  ObservedMember,
  ObservedNode,
  ObservedPod,
} from "./ensemble-observed.ts";
import {
  awaitedVoters,
  isHealthy,
  isStaying,
  isVolumeTerminating,
  memberOf,
  expectedMembers,
  nameMembers,
  type EnsembleView,
} from "./ensemble-view.ts";
import { canFence, isFencedByAny, isFencedByOthers, planFence } from "./fence.ts";
import { planKeeping, planOutdating, planRecall, planRelease } from "./former-volumes.ts";
import { planHandOver } from "./hand-over.ts";
import { terminatingMembers } from "./roll.ts";
import { hasCapacity, probingFor, type Probing } from "./capacity.ts";

/** A member with a pod, and the node that it depends on. */
interface Placed extends ObservedMember {
  readonly pod: ObservedPod;
  readonly node: ObservedNode;
}

/** Why a member on a lost node is not replaced now. */
export type Blocker = "notAsked" | "tooEarly" | "noMajority" | "noFence" | "noRoom";

/** Returns the next step for members that must leave their nodes; null if there is none now. */
export function planRelocation(view: EnsembleView): EnsembleStep | null {
  for (const member of view.observed.members) {
    const step =
      planRecall(view, member) ??
      planOutdating(view, member) ??
      (member.former?.isRecalled === true ? null : planReturn(view, member)) ??
      planLeaving(view, member);
    if (step !== null) return step;
  }
  return null;
}

/** Replaces claims of a former storage class that were never bound. This needs no quorum. */
export function planUnboundClaims(view: EnsembleView): EnsembleStep | null {
  for (const member of expectedMembers(view)) {
    const claim = member.claims.find(
      (one) => one.isObsolete === true && one.state === "pending" && one.ensembleUid === null,
    );
    if (claim) return deleteClaim(member.sid, claim, "An unbound claim has a former storage class");
    // In a running ensemble, the pod is left to `planRelocation()`.
    const step = view.observed.recorded.phase === "Running" ? null : planNewClaims(view, member);
    if (step !== null) return step;
  }
  return null;
}

/** Ends the fenced pods that a switch to restored data would wait for in vain. */
export function planFencedPod(view: EnsembleView): EnsembleStep | null {
  if (view.observed.recorded.recovery?.operation !== "stagedRestore") return null;
  for (const member of view.observed.members) {
    // The restored data is on the present volume, so a recall does not matter any more.
    const step = isVolumeTerminating(member) ? null : planReturn(view, member);
    if (step !== null) return { ...step, progress: "Restoring" };
  }
  return null;
}

function planLeaving(view: EnsembleView, member: ObservedMember): EnsembleStep | null {
  if (view.leader === null) return null;
  // A member on a lost node may still serve. Its volumes stay kept.
  const isGoing = isStranded(view, member) || (isToMove(member) && member.former === undefined);
  const release = isGoing && isStaying(view, member) ? null : planRelease(view, member);
  if (release === null && isStranded(view, member)) return planRescue(view, member);
  const step = release ?? planMove(view, member);
  return step && (planCancellation(view) ?? step);
}

/**
 * Cancels the pending moves after a rollback, because they would fail in the same way. It precedes
 * the release of the volume, which ends the record of the rollback.
 */
function planCancellation(view: EnsembleView): EnsembleStep | null {
  const { members } = view.observed;
  const failed = members.find((one) => !isToMove(one) && one.claims.some((it) => it.isRolledBack));
  const next = members.find(
    (one) => isToMove(one) && !isVolumeTerminating(one) && !isStranded(view, one),
  );
  if (failed === undefined || next === undefined) return null;
  const reason = `${nameMembers(view, [failed.sid])} was rolled back to its previous volume`;
  return { action: { kind: "cancelMove", sid: next.sid }, reason, progress: "Healing" };
}

/**
 * Ends a fenced pod whose node is back. The next one takes part with the same volume, or gets it
 * back if the claim was deleted.
 */
function planReturn(view: EnsembleView, member: ObservedMember): EnsembleStep | null {
  const { sid, pod, node, claims } = member;
  if (pod === null || pod.state === "terminating" || node?.state !== "ready") return null;
  if (!isFencedByAny(view, pod.uid)) return null;
  const isNeeded = view.leader === null && claims.every(({ isKept }) => isKept === true);
  if (isVolumeTerminating(member) && !isNeeded) return null;
  if (isToMove(member) && view.leader !== null) return null;
  const action = { kind: "deletePod", sid, uid: pod.uid, reason: "Fenced" } as const;
  const reason = `${nameMembers(view, [sid])} is fenced, but its node is back`;
  return { action, reason, progress: "Healing" };
}

/**
 * Returns the probe that a member on a lost node lacks; null if none does. It is placed when
 * nothing else can be done, so a refused one holds up nothing.
 */
export function findProbing(view: EnsembleView): Probing | null {
  if (view.leader === null || isAnyRelocating(view)) return null;
  const waiting = view.observed.members.filter(
    (member) => isStranded(view, member) && findBlocker(view, member) === "noRoom",
  );
  const unasked = waiting
    .map((member) => [member, probingFor(view, member, null)] as const)
    .find(([{ probe }, { question }]) => probe?.question !== question);
  return unasked?.[1] ?? null;
}

/** True if a member is about to use capacity that a probe may have found too. */
function isAnyRelocating(view: EnsembleView): boolean {
  return expectedMembers(view).some((member) =>
    isStranded(view, member)
      ? isFencedByOthers(view, member)
      : member.pod === null || member.pod.uid !== member.node?.podUid,
  );
}

/** Whether a member cannot come back unless its node does, or was fenced for that reason. */
export function isStranded(view: EnsembleView, member: ObservedMember): member is Placed {
  const { pod, node, report } = member;
  if (pod === null || node === undefined) return false;
  // The pod may follow its volume to another node.
  if (pod.uid !== node.podUid) return node.state === "lost" && pod.trouble === "unschedulable";
  if (node.state === "lost" || isFencedByOthers(view, member)) return true;
  return node.state === "unknown" && isToMove(member) && pod.state === "terminating" && !report;
}

/** Returns what keeps a stranded member from being replaced; null if nothing does. */
export function findBlocker(view: EnsembleView, member: Placed): Blocker | null {
  const { replaceAfterMs = null } = view.wanted;
  const { pod, node } = member;
  const isDecided = isToMove(member) || isFencedByOthers(view, member);
  if (!isDecided) {
    if (replaceAfterMs === null) return "notAsked";
    if (node.lostForMs < replaceAfterMs) return "tooEarly";
  }
  if (!isDataElsewhere(view, member.sid)) return "noMajority";
  const isUnfit = pod.uid === node.podUid && pod.canBeFenced !== true;
  if (isUnfit || !canFence(view)) return "noFence";
  if (isDecided || !isStaying(view, member)) return null;
  return hasCapacity(member, probingFor(view, member, null)) && !isAnyRelocating(view)
    ? null
    : "noRoom";
}

function planRescue(view: EnsembleView, member: Placed): EnsembleStep | null {
  const { sid, pod, node, claims } = member;
  const name = nameMembers(view, [sid]);
  const reason = `${name} is being replaced, because its node ${node.name} is lost`;
  const blocker = findBlocker(view, member);
  if (member === view.leader) {
    // Only the kubelet is gone. Once the pod is evicted, it cannot be asked to transfer leadership.
    if (blocker === "notAsked") return null;
    const why = `${name} is the leader, and its node ${node.name} is lost`;
    return planHandOver(view, sid, { reason: why, progress: "Healing", mayLead: () => true });
  }
  // The node is back, and its kubelet ends the pod.
  const isBack = node.state === "ready" && !isToMove(member) && !isVolumeTerminating(member);
  if (blocker !== null || isBack) return null;
  const isPlaced = pod.uid === node.podUid;
  // The volumes of a member that has left are a matter of the retention.
  const used = claims.filter((one) => isPlaced || one.ensembleUid !== null || one.isKept === true);
  const claim = isStaying(view, member) ? nextClaim(used) : undefined;
  const first =
    planKeeping(member, claim, reason) ??
    (node.podUid === null ? null : planFence(view, node.podUid, reason));
  if (first !== null) return first;
  if (claim !== undefined) return deleteClaim(sid, claim, reason);
  if (!isPlaced) return planNewClaims(view, member);
  if (pod.isAbandoned === true) return null;
  return { action: { kind: "abandonPod", sid, uid: pod.uid }, reason, progress: "Healing" };
}

/** Deletes the claims that the user has given up. `planHealing()` then replaces the pod. */
function planMove(view: EnsembleView, member: ObservedMember): EnsembleStep | null {
  const { sid, claims } = member;
  const claim = isToMove(member) ? nextClaim(claims) : undefined;
  if (claim === undefined) return planNewClaims(view, member);
  // Move no member while a restore is staged: its volume keeps the replaced data, and the switch
  // should survive the failure of a voter.
  if ((view.observed.recorded.staging ?? null) !== null && !isVolumeTerminating(member))
    return null;
  const leaving = view.observed.members.filter(isVolumeTerminating).map((one) => one.sid);
  // The new pod would get the sidecar that fails in another one.
  const failing = view.observed.members.flatMap((one) =>
    one.pod?.containerTrouble ? one.sid : [],
  );
  const others = [...awaitedVoters(view), ...terminatingMembers(view), ...leaving, ...failing];
  if (others.some((other) => other !== sid) || !isDataElsewhere(view, sid)) return null;
  const reason = `${nameMembers(view, [sid])} is being moved on request`;
  const keeping = isStaying(view, member) ? planKeeping(member, claim, reason) : null;
  return keeping ?? deleteClaim(sid, claim, reason);
}

/** A pod without a node does not hold its claims. Only a new pod is sure to get new ones. */
function planNewClaims(view: EnsembleView, { sid, pod }: ObservedMember): EnsembleStep | null {
  if (pod?.state !== "pending" || pod.lacksClaim !== true) return null;
  const action = { kind: "deletePod", sid, uid: pod.uid, reason: "VolumeGone" } as const;
  return { action, reason: `${nameMembers(view, [sid])} needs a new volume`, progress: "Healing" };
}

/** Whether a majority of the voters has all data on volumes that stay, without this member. */
function isDataElsewhere(view: EnsembleView, sid: number): boolean {
  const voters = view.observed.committed?.voters ?? [];
  const keeping = voters
    .map((voter) => memberOf(view.observed, voter))
    .filter((one) => one.sid !== sid && isHealthy(view, one) && !isVolumeTerminating(one));
  return isMajority(keeping.length, voters.length);
}

function isToMove({ claims }: ObservedMember): boolean {
  return claims.some((claim) => claim.isToMove === true);
}

/** Returns a claim to delete. One with the request to move goes last, so that it is not lost. */
function nextClaim(claims: readonly ObservedClaim[]): ObservedClaim | undefined {
  // Beside a kept claim, any other one is new.
  const hasKept = claims.some(({ isKept }) => isKept === true);
  const isOld = (claim: ObservedClaim): boolean => !hasKept || claim.isKept === true;
  const left = claims.filter((one) => one.state !== "terminating" && (isOld(one) || one.isToMove));
  return left.find((claim) => claim.isToMove !== true) ?? left[0];
}

function deleteClaim(sid: number, { name, uid }: ObservedClaim, reason: string): EnsembleStep {
  return { action: { kind: "deleteClaim", sid, name, uid }, reason, progress: "Healing" };
}
