/**
 * Keeps the volumes of a member that is replaced, until its new ones have all data (decision 0033).
 * Until then the member can go back to them. That is safe only if no process with the new volumes
 * has ever counted for a quorum, and none can any more.
 */
import type { EnsembleAction, EnsembleStep } from "./ensemble-action.ts";
import type { ObservedClaim, ObservedMember } from "./ensemble-observed.ts";
import { isCaughtUp, isStaying, isVolumeTerminating, nameMembers } from "./ensemble-view.ts";
import { memberOf, recordedVoters, type EnsembleView } from "./ensemble-view.ts";

export function hasKeptVolumes({ claims, former }: ObservedMember): boolean {
  return former !== undefined || claims.some(({ isKept }) => isKept === true);
}

/** Returns the step that must come before a claim is given up; null if there is none. */
export function planKeeping(
  { sid, former }: ObservedMember,
  claim: ObservedClaim | undefined,
  reason: string,
): EnsembleStep | null {
  if (claim?.isKept !== false || claim.state !== "bound") return null;
  // This claim may have writes that the former volumes lack.
  const kind = former === undefined ? "keepVolumes" : "releaseVolumes";
  return { action: { kind, sid }, reason, progress: "Healing" };
}

/** Releases the kept volumes of a member that has caught up on its final volumes, or has left. */
export function planRelease(view: EnsembleView, member: ObservedMember): EnsembleStep | null {
  if (!hasKeptVolumes(member) || view.leader === null) return null;
  const { sid } = member;
  const stays = isStaying(view, member);
  if (stays && (!isCaughtUp(view, member) || isVolumeTerminating(member))) return null;
  const reason = `${nameMembers(view, [sid])} ${stays ? "has caught up" : "has left"}`;
  return { action: { kind: "releaseVolumes", sid }, reason, progress: "Healing" };
}

/**
 * Rules out a rollback once the new volumes may have counted for a quorum, but keeps the old ones.
 * Otherwise, after the loss of the new claim, the next empty one would be mistaken for the first.
 */
export function planOutdating(view: EnsembleView, member: ObservedMember): EnsembleStep | null {
  const isToRelease = isCaughtUp(view, member) && !isNewClaimDeleted(member);
  if (isToRelease || !isToOutdate(member)) return null;
  const { sid } = member;
  const reason = `${nameMembers(view, [sid])} may have writes that its former volume lacks`;
  return { action: { kind: "outdateVolumes", sid }, reason, progress: "Healing" };
}

/** Rules out a rollback even while no volume can be released, such as when paused. */
export function findOutdating({ observed }: EnsembleView): EnsembleAction | null {
  const member = observed.members.find(isToOutdate);
  return member === undefined ? null : { kind: "outdateVolumes", sid: member.sid };
}

function isToOutdate(member: ObservedMember): boolean {
  const { former, pod, report } = member;
  if (former === undefined || former.isOutdated || pod?.unplacedForMs !== undefined) return false;
  // A server that still loads its disk reports no problem, and no data.
  const isWhole = report?.diskProblem === null && report.zxid > 0n;
  // Until its pod ends, a deleted claim can get all data unseen. A recall has fenced that pod.
  return isWhole || ((hasLostData(member) || isNewClaimDeleted(member)) && !former.isRecalled);
}

/** Unlike an empty volume, such a one may have counted for a quorum. */
function hasLostData({ report }: ObservedMember): boolean {
  return !["complete", "empty", undefined].includes(report?.volumeState);
}

function isNewClaimDeleted({ claims }: ObservedMember): boolean {
  return claims.some(({ isKept, state }) => isKept !== true && state === "terminating");
}

/** Takes a member back to its former volumes, if the new ones cannot get the data. */
export function planRecall(view: EnsembleView, member: ObservedMember): EnsembleStep | null {
  const { former, pod, sid } = member;
  if (former === undefined || former.isOutdated || pod === null) return null;
  const { progressDeadlineMs = Infinity } = view.wanted;
  const isStuck = view.leader === null || (pod.unplacedForMs ?? -1) >= progressDeadlineMs;
  // The old process may still run on a lost node, so no other node must get its volumes.
  const displaced = former.isPinned === true ? findDisplaced(view, member) : undefined;
  const helps = isStuck && (former.isNodeReady || displaced !== undefined);
  const action = former.isRecalled || helps ? recall(member) : null;
  const why =
    displaced === undefined
      ? "as the new one has no data"
      : `as its new pod has no data, and keeps ${nameMembers(view, [displaced.sid])} from starting`;
  const reason = `${nameMembers(view, [sid])} returns to its former volume, ${why}`;
  return action && { action, reason, progress: "Healing" };
}

/** Returns an unschedulable voter whose place this member has, while no quorum serves. */
function findDisplaced(
  { wanted, observed }: EnsembleView,
  { sid, node }: ObservedMember,
): ObservedMember | undefined {
  if (node === undefined || observed.members.some(({ report }) => report?.isSynced))
    return undefined;
  const zone = wanted.requiresZoneSpread === true ? node.zone : null;
  return recordedVoters(observed.recorded)
    .map((other) => memberOf(observed, other))
    .filter((one) => one.sid !== sid && one.pod?.trouble === "unschedulable")
    .filter((one) => one.node?.state === "ready")
    .find((one) => one.node?.name === node.name || (zone !== null && one.node?.zone === zone));
}

function recall(member: ObservedMember): EnsembleAction | null {
  const { sid, pod, report, former, claims } = member;
  if (pod === null || pod.state === "terminating") return null;
  const { uid } = pod;
  if (pod.unplacedForMs === undefined) {
    if (report?.diskProblem !== "incomplete") return null;
    if (report.fenced?.includes(uid) !== true)
      return hasLostData(member) ? null : { kind: "fencePod", by: sid, uid };
  }
  if (former?.isRecalled !== true) return { kind: "recallVolumes", sid };
  // A claim without a volume gets the recalled one.
  const claim = claims.find(({ isKept, state }) => isKept !== true && state === "bound");
  if (claim !== undefined) return { kind: "deleteClaim", sid, name: claim.name, uid: claim.uid };
  const isInTheWay = isVolumeTerminating(member) || pod.lacksClaim === true;
  return isInTheWay ? { kind: "deletePod", sid, uid, reason: "VolumeGone" } : null;
}
