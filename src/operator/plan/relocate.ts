/**
 * Gives a member a new pod and a new volume, which the scheduler can place anywhere: because its
 * node is lost, or because the user asks for it. The member keeps its id and its place in the
 * membership. It votes again when it has all data.
 *
 * A node that is lost may only be cut off, and run the old pod with the old volume. So the order
 * is: fence the pod, delete the claims, and only then remove the pod without its node's word.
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
  isVolumeLeaving,
  memberOf,
  membersToBe,
  nameMembers,
  type EnsembleView,
} from "./ensemble-view.ts";
import { canFence, isFencedByAny, planFence } from "./fence.ts";
import { planHandOver } from "./hand-over.ts";
import { endingMembers } from "./roll.ts";

/** A member with a pod, and the node that it depends on. */
interface Placed extends ObservedMember {
  readonly pod: ObservedPod;
  readonly node: ObservedNode;
}

/** Why a member on a lost node is not replaced now. */
export type Blocker = "notAsked" | "tooEarly" | "noMajority" | "noFence";

/** Returns the next step for members that must leave their nodes; null if there is none now. */
export function planRelocation(view: EnsembleView): EnsembleStep | null {
  if (view.leader === null) return planReturn(view);
  for (const member of view.observed.members) {
    const step = isStranded(view, member) ? planRescue(view, member) : planMove(view, member);
    if (step !== null) return step;
  }
  return null;
}

/**
 * Without a quorum, a replacement cannot go on, and the volume may be needed. If the node is back,
 * its kubelet ends the fenced pod, and a new pod takes part with that volume.
 */
function planReturn(view: EnsembleView): EnsembleStep | null {
  for (const member of view.observed.members) {
    const { sid, pod, node } = member;
    if (pod === null || pod.state === "terminating" || node?.state !== "ready") continue;
    if (!isFencedByAny(view, pod.uid) || isVolumeLeaving(member)) continue;
    const action = { kind: "deletePod", sid, uid: pod.uid, reason: "Fenced" } as const;
    const reason = `${nameMembers(view, [sid])} is fenced, but a quorum may need its volume`;
    return { action, reason, progress: "Healing" };
  }
  return null;
}

/** Whether a member cannot come back unless its node does, or was fenced for that reason. */
export function isStranded(view: EnsembleView, member: ObservedMember): member is Placed {
  const { pod, node, report } = member;
  if (pod === null || node === undefined) return false;
  // The pod may follow its volume to another node.
  if (pod.uid !== node.podUid) return node.state === "lost" && pod.trouble === "unschedulable";
  if (node.state === "lost" || isFencedByAny(view, pod.uid)) return true;
  return node.state === "unknown" && isToMove(member) && pod.state === "terminating" && !report;
}

/** Returns what keeps a stranded member from being replaced; null if nothing does. */
export function findBlocker(view: EnsembleView, member: Placed): Blocker | null {
  const { replaceAfterMs = null } = view.wanted;
  const { pod, node } = member;
  if (!isToMove(member) && !isFencedByAny(view, pod.uid)) {
    if (replaceAfterMs === null) return "notAsked";
    if (node.lostForMs < replaceAfterMs) return "tooEarly";
  }
  if (!isDataElsewhere(view, member.sid)) return "noMajority";
  const isUnfit = pod.uid === node.podUid && pod.canBeFenced !== true;
  return isUnfit || !canFence(view) ? "noFence" : null;
}

function planRescue(view: EnsembleView, member: Placed): EnsembleStep | null {
  const { sid, pod, node, claims } = member;
  const name = nameMembers(view, [sid]);
  const reason = `${name} is replaced, because its node ${node.name} is lost`;
  const blocker = findBlocker(view, member);
  if (member === view.leader) {
    // Only the kubelet is gone. Once the pod is evicted, it cannot be asked to hand over.
    if (blocker === "notAsked") return null;
    const why = `${name} leads on the lost node ${node.name}, so another member takes over`;
    return planHandOver(view, sid, { reason: why, progress: "Healing", mayLead: () => true });
  }
  if (blocker !== null) return null;
  const fence = node.podUid === null ? null : planFence(view, node.podUid, reason);
  if (fence !== null) return fence;
  const isPlaced = pod.uid === node.podUid;
  // The volumes of a member that has left are a matter of the retention.
  const isStaying = membersToBe(view).some((one) => one.sid === sid);
  const claim = nextClaim(claims.filter(({ ensembleUid }) => isPlaced || ensembleUid !== null));
  if (isStaying && claim !== undefined) return deleteClaim(sid, claim, reason);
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
  if ((view.observed.recorded.staging ?? null) !== null && !isVolumeLeaving(member)) return null;
  const leaving = view.observed.members.filter(isVolumeLeaving).map((one) => one.sid);
  const others = [...awaitedVoters(view), ...endingMembers(view), ...leaving];
  if (others.some((other) => other !== sid) || !isDataElsewhere(view, sid)) return null;
  return deleteClaim(sid, claim, `${nameMembers(view, [sid])} is asked to move`);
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
    .filter((one) => one.sid !== sid && isHealthy(view, one) && !isVolumeLeaving(one));
  return isMajority(keeping.length, voters.length);
}

function isToMove({ claims }: ObservedMember): boolean {
  return claims.some((claim) => claim.isToMove === true);
}

/** Returns a claim to delete. One with the request to move goes last, so that it is not lost. */
function nextClaim(claims: readonly ObservedClaim[]): ObservedClaim | undefined {
  const left = claims.filter(({ state }) => state !== "terminating");
  return left.find((claim) => claim.isToMove !== true) ?? left[0];
}

function deleteClaim(sid: number, { name, uid }: ObservedClaim, reason: string): EnsembleStep {
  return { action: { kind: "deleteClaim", sid, name, uid }, reason, progress: "Healing" };
}
