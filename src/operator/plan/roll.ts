/**
 * Replaces pods that differ from the spec, one at a time. Pods that do not serve go first,
 * then observers and followers, and the leader last, after a leadership transfer. The current roles
 * count, not those at the start of the rolling restart.
 *
 * A pod that serves is replaced only while all others are healthy, so a bad image stops at the
 * first pod that gets it. A pod that does not serve blocks nothing and is replaced first, so a
 * stuck rolling restart continues when the spec is fixed.
 *
 * A member whose sidecar fails still counts for the quorum. If its pod is up to date, the rolling
 * restart stops there. Otherwise that pod goes before those that clients can reach.
 */
import type { DeletionReason, EnsembleStep } from "./ensemble-action.ts";
import type { ObservedMember, ObservedPod } from "./ensemble-observed.ts";
import {
  hasQuorumWithout,
  needsRestart,
  isImported,
  isOutOfDate,
  isHealthy,
  isVolumeSafe,
  expectedMembers,
  nameMembers,
  unhealthyVoters,
  type EnsembleView,
} from "./ensemble-view.ts";
import { planHandOver } from "./hand-over.ts";

/** How long a pod with sidecars must stay ready, as they may crash after the member's start. */
export const SETTLING_SECONDS = 30;

/** A member whose pod must be replaced. */
interface Candidate extends ObservedMember {
  readonly pod: ObservedPod;
}

/** Returns the members whose pods differ from what is wanted, or must mount their volumes again. */
export function outdatedMembers({ observed }: EnsembleView): readonly Candidate[] {
  return observed.members.filter(
    (member): member is Candidate =>
      member.pod !== null && member.pod.state !== "terminating" && needsRestart(member),
  );
}

/** Returns the members whose pods are ending. */
export function terminatingMembers({ observed }: EnsembleView): number[] {
  const ending = observed.members.filter(({ pod }) => pod?.state === "terminating");
  return ending.map(({ sid }) => sid);
}

/** Replaces a pod that is out of date and does not serve. This needs no quorum. */
export function planReplacement(view: EnsembleView): EnsembleStep | null {
  if (!view.observed.children.isSettled || terminatingMembers(view).length > 0) return null;
  const idle = outdatedMembers(view).find((member) => isIdle(view, member));
  if (idle === undefined) return null;
  const reason = `${describeRestartCause(view, idle)} and is not serving`;
  return deletePod(idle, isOutOfDate(idle) ? "OutOfDateAndUnready" : "VolumeGrown", reason);
}

/**
 * Whether the quorum does not depend on a member. A member that is not ready and does not answer
 * may still serve the others. It may go only if the quorum is known to exist without it.
 */
function isIdle(view: EnsembleView, candidate: Candidate): boolean {
  const { sid, pod, report } = candidate;
  if (pod.isReady || report?.isSynced === true || !isVolumeSafe(view, candidate)) return false;
  const { committed } = view.observed;
  if (committed !== null && !committed.voters.includes(sid)) return true;
  if (committed !== null && hasQuorumWithout(view, sid)) return true;
  return committed === null && (pod.state === "pending" || pod.trouble !== null || report !== null);
}

/** The next step of a rolling restart; null if every pod is as wanted. */
export function planRoll(view: EnsembleView): EnsembleStep | null {
  const outdated = outdatedMembers(view);
  if (outdated.length === 0) return null;
  const obstacle = describeObstacle(view);
  if (obstacle !== null) return wait(obstacle);
  const leaderSid = view.leader?.sid;
  const [candidate] = outdated.toSorted((a, b) => rank(view, a) - rank(view, b) || b.sid - a.sid);
  if (candidate === undefined) return null;
  const awaited = awaitedMembers(view, candidate);
  if (awaited.length > 0) {
    return wait(
      `${nameMembers(view, awaited)} must be synchronised before the next pod is replaced`,
    );
  }
  const unproven = expectedMembers(view).flatMap((member) =>
    isUnproven(member) ? member.sid : [],
  );
  if (unproven.length > 0) {
    const sidecars = `The sidecars of ${nameMembers(view, unproven).toLowerCase()}`;
    return wait(`${sidecars} must run for ${SETTLING_SECONDS} s before the next pod is replaced`);
  }
  if (!isVolumeSafe(view, candidate)) {
    return wait(
      `Restarting ${nameMembers(view, [candidate.sid]).toLowerCase()} would destroy its volume`,
    );
  }
  const reason = describeRestartCause(view, candidate);
  if (candidate.sid === leaderSid) {
    const handOver = planHandOver(view, candidate.sid, {
      reason: `${reason}, so it transfers leadership first`,
      progress: "Rolling",
      mayLead: () => true,
    });
    if (handOver !== null) return handOver;
  }
  return deletePod(candidate, isOutOfDate(candidate) ? "OutOfDate" : "VolumeGrown", reason);
}

/** Whether a pod is as wanted, but has yet to show that its sidecars work. */
function isUnproven(member: ObservedMember): boolean {
  const { containerTrouble, isSettling = false } = member.pod ?? {};
  return !needsRestart(member) && (containerTrouble !== undefined || isSettling);
}

function describeRestartCause(view: EnsembleView, candidate: Candidate): string {
  const name = nameMembers(view, [candidate.sid]);
  if (isOutOfDate(candidate)) return `${name} is out of date`;
  return `${name} must remount its expanded volume`;
}

function describeObstacle(view: EnsembleView): string | null {
  const { children, committed } = view.observed;
  if (!children.isSettled) return "The StatefulSet controller has not processed the latest change";
  if (committed === null) return "Without a quorum, pods that may be serving are not restarted";
  const ending = terminatingMembers(view);
  if (ending.length > 0)
    return `Waiting for the pod of ${nameMembers(view, ending).toLowerCase()} to stop`;
  return null;
}

/** Ranks members: those that do not serve, those with failing sidecars, the others, the leader. */
function rank(view: EnsembleView, candidate: Candidate): number {
  const isLeader = candidate.sid === view.leader?.sid;
  if (candidate.pod.containerTrouble !== undefined) return isLeader ? 2 : 1;
  if (isLeader) return 4;
  return isHealthy(view, candidate) ? 3 : 0;
}

/**
 * Returns the members that must be healthy before the candidate may go. If the candidate does not
 * serve, only voters count. Imported servers do not count if a majority remains.
 */
function awaitedMembers(view: EnsembleView, candidate: Candidate): number[] {
  const isServing = isHealthy(view, candidate);
  const canDoWithout = hasQuorumWithout(view, candidate.sid);
  const unhealthy = isServing
    ? expectedMembers(view)
        .filter((member) => !isHealthy(view, member))
        .map(({ sid }) => sid)
    : unhealthyVoters(view);
  return unhealthy.filter(
    (sid) => sid !== candidate.sid && !(canDoWithout && isImported(view.observed, sid)),
  );
}

function wait(reason: string): EnsembleStep {
  return { action: { kind: "wait" }, reason, progress: "Rolling" };
}

function deletePod({ sid, pod }: Candidate, why: DeletionReason, reason: string): EnsembleStep {
  const action = { kind: "deletePod", sid, uid: pod.uid, reason: why } as const;
  return { action, reason, progress: "Rolling" };
}
