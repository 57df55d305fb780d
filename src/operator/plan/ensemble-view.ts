/**
 * Facts that the planner of whole ensembles derives from its input: who leads, who is healthy, who
 * is a member. A voter is healthy if the quorum can count on it. That takes more than a ready pod:
 * the voter must have all data, be in the leader's epoch, and lag little behind.
 */
import { isMajority } from "../../base/index.ts";
import type { EnsembleObserved, Membership, ObservedMember } from "./ensemble-observed.ts";
import type { Component, Recorded, Sizes } from "./ensemble-recorded.ts";
import type { EnsembleWanted } from "./ensemble-wanted.ts";

/** Transactions that a healthy member may be behind, because reports are from different moments. */
export const LAG_MAX = 1000;
/** The first server id of observers. */
const OBSERVER_SID_MIN = 101;

/** What is wanted, what was observed, and what follows from both. */
export interface EnsembleView {
  readonly wanted: EnsembleWanted;
  readonly observed: EnsembleObserved;
  /** The member that leads a quorum; null if there is none, or it is unknown. */
  readonly leader: ObservedMember | null;
}

/** Combines what is wanted with what was observed. */
export function viewEnsemble(wanted: EnsembleWanted, observed: EnsembleObserved): EnsembleView {
  return { wanted, observed, leader: findLeader(observed) };
}

/**
 * Returns the leader. Reports are from different moments: if two members claim to lead, the one
 * with the later epoch is right. The committed membership was read from a leader with a quorum, so
 * without it there is no leader.
 */
function findLeader(observed: EnsembleObserved): ObservedMember | null {
  const { committed, members } = observed;
  if (committed === null) return null;
  let leader: ObservedMember | null = null;
  for (const member of members) {
    if (member.report?.role !== "leader" || !isRunning(observed, member)) continue;
    if (leader?.report && leader.report.epoch >= member.report.epoch) continue;
    leader = member;
  }
  return leader;
}

/** Whether a server belongs to the imported ensemble. */
export function isImported({ recorded }: EnsembleObserved, sid: number): boolean {
  return recorded.imported.some((server) => server.sid === sid);
}

/** Whether a member runs. Imported servers have no pods, and count as running. */
function isRunning(observed: EnsembleObserved, { sid, pod }: ObservedMember): boolean {
  return pod?.state === "running" || isImported(observed, sid);
}

/** Whether a member has all data of this ensemble and keeps up with the leader. */
export function isCaughtUp({ leader, observed }: EnsembleView, member: ObservedMember): boolean {
  const { report } = member;
  if (!isRunning(observed, member) || report === null || !leader?.report) return false;
  const isOurs =
    report.ensembleUid === null || report.ensembleUid === observed.recorded.ensembleUid;
  if (!isOurs || report.diskProblem !== null) return false;
  if (!report.isSynced || report.epoch !== leader.report.epoch) return false;
  return member === leader || (report.lag !== null && report.lag <= LAG_MAX);
}

/** Whether the others can count on a member, and it is ready for clients if it should be. */
export function isHealthy(view: EnsembleView, member: ObservedMember): boolean {
  const { leader, observed, wanted } = view;
  const isForClients = member !== leader || wanted.isLeaderServing !== false;
  const isReady = member.pod?.isReady === true || isImported(observed, member.sid);
  return isCaughtUp(view, member) && (isReady || !isForClients);
}

/** Whether a member is healthy, and no failing sidecar keeps it out of its Services. */
export function isAvailable(view: EnsembleView, member: ObservedMember): boolean {
  return isHealthy(view, member) && member.pod?.containerTrouble === undefined;
}

/** Returns the expected members that are not available, by ascending id. */
export function unavailableMembers(view: EnsembleView): number[] {
  return expectedMembers(view).flatMap((member) => (isAvailable(view, member) ? [] : member.sid));
}

/** Says what members that are not available must do. */
export function describeUnavailable(view: EnsembleView, sids: readonly number[]): string {
  const areHealthy = sids.every((sid) => isHealthy(view, memberOf(view.observed, sid)));
  const goal = areHealthy ? "have running sidecars" : "become synchronised";
  return `${nameMembers(view, sids)} must ${goal}`;
}

/** Returns the member with an id. If it was not observed, nothing is known about it. */
export function memberOf({ members }: EnsembleObserved, sid: number): ObservedMember {
  const member = members.find((candidate) => candidate.sid === sid);
  return member ?? { sid, pod: null, claims: [], report: null };
}

/** Returns the voters that are not healthy, by ascending id; empty if no membership is known. */
export function unhealthyVoters(view: EnsembleView): number[] {
  const voters = view.observed.committed?.voters ?? [];
  return voters.filter((sid) => !isHealthy(view, memberOf(view.observed, sid)));
}

/**
 * Returns the voters that must become healthy before anything else changes. If a majority serves,
 * imported servers do not count, because they will leave soon and the operator cannot repair them.
 */
export function awaitedVoters(view: EnsembleView): number[] {
  const unhealthy = unhealthyVoters(view);
  return hasQuorum(view) ? unhealthy.filter((sid) => !isImported(view.observed, sid)) : unhealthy;
}

/** Whether a majority of the remaining voters serves after a member has left the membership. */
export function canLeave(view: EnsembleView, sid: number): boolean {
  const staying = (view.observed.committed?.voters ?? []).filter((voter) => voter !== sid);
  const unhealthy = unhealthyVoters(view).filter((voter) => voter !== sid);
  return isMajority(staying.length - unhealthy.length, staying.length);
}

/** Whether a leader and a majority of the voters serve. */
export function hasQuorum(view: EnsembleView): boolean {
  const { committed } = view.observed;
  if (committed === null || view.leader === null) return false;
  const { voters } = committed;
  return isMajority(voters.length - unhealthyVoters(view).length, voters.length);
}

/** Whether a majority of the voters serves even without this member. */
export function hasQuorumWithout(view: EnsembleView, sid: number): boolean {
  const { committed } = view.observed;
  if (committed === null) return false;
  const { voters } = committed;
  const missing = new Set([...unhealthyVoters(view), ...voters.filter((voter) => voter === sid)]);
  return isMajority(voters.length - missing.size, voters.length);
}

/**
 * Whether a member's pod differs from what its StatefulSet would create, or the member has received
 * settings that take effect only after a restart.
 */
export function isOutOfDate({ pod, report, settingsDigest }: ObservedMember): boolean {
  if (pod === null || settingsDigest === undefined) return pod?.isCurrent === false;
  const { digest, awaitsRestart } = report?.settings ?? { digest: null, awaitsRestart: false };
  return !pod.isCurrent || (awaitsRestart && digest === settingsDigest);
}

/** Whether a member's pod is out of date, or must mount a volume again. */
export function needsRestart(member: ObservedMember): boolean {
  return isOutOfDate(member) || member.claims.some(({ growth }) => growth === "awaitsRestart");
}

/** Whether a member's volume was deleted and disappears as soon as its pod ends. */
export function isVolumeTerminating({ claims, pod }: ObservedMember): boolean {
  return pod !== null && claims.some(({ state }) => state === "terminating");
}

/**
 * Whether a pod can end as far as its volume is concerned. Either the volume stays, or a majority
 * of the voters is known to have its data.
 */
export function isVolumeSafe(view: EnsembleView, member: ObservedMember): boolean {
  if (!isVolumeTerminating(member)) return true;
  const { committed } = view.observed;
  if (committed === null) return false;
  return !committed.voters.includes(member.sid) || hasQuorumWithout(view, member.sid);
}

/** Returns all members in the membership, and all for which a pod is recorded, by ascending id. */
export function expectedMembers({ observed }: EnsembleView): ObservedMember[] {
  const { committed, recorded } = observed;
  const sids = new Set([
    ...sidsOf(recorded.sizes, recorded.firstSid),
    ...(committed?.voters ?? []),
    ...(committed?.observers ?? []),
  ]);
  return [...sids].sort((a, b) => a - b).map((sid) => memberOf(observed, sid));
}

/** Whether an id is in the membership, in any role. */
export function isCommitted({ voters, observers }: Membership, sid: number): boolean {
  return voters.includes(sid) || observers.includes(sid);
}

/** Returns the set that a member's pod belongs to. */
export function componentOf(sid: number): Component {
  return sid < OBSERVER_SID_MIN ? "members" : "observers";
}

/** Returns the last id of a set that has `size` pods. */
export function lastSid(component: Component, size: number, firstSid = 1): number {
  return (component === "members" ? firstSid : OBSERVER_SID_MIN) - 1 + size;
}

/** Returns the ids of all pods in sets of these sizes, ascending. */
export function sidsOf({ members, observers }: Sizes, firstSid = 1): number[] {
  return [
    ...Array.from({ length: members }, (_, index) => firstSid + index),
    ...Array.from({ length: observers }, (_, index) => OBSERVER_SID_MIN + index),
  ];
}

/** Returns the voters by the recorded sizes, for when no quorum reports the membership. */
export function recordedVoters({ sizes, firstSid }: Recorded): number[] {
  return sidsOf({ ...sizes, observers: 0 }, firstSid);
}

/** Returns how many pods each set needs so that every member has one. */
export function sizesCovering({ voters, observers }: Membership, firstSid: number): Sizes {
  const sids = [...voters, ...observers];
  const sizeOf = (component: Component): number =>
    Math.max(
      0,
      ...sids
        .filter((sid) => componentOf(sid) === component)
        .map((sid) => sid - lastSid(component, 0, firstSid)),
    );
  return { members: sizeOf("members"), observers: sizeOf("observers") };
}

/** Whether an ensemble is or will be hibernated. An import or a recovery is completed first. */
export function isToHibernate({ wanted, observed }: EnsembleView): boolean {
  const { phase } = observed.recorded;
  return wanted.isHibernated && phase !== "Importing" && phase !== "Recovering";
}

/** Returns "Member zk-2" or "Members zk-0 and zk-2", with ids if the members have no names. */
export function nameMembers({ wanted }: EnsembleView, sids: readonly number[]): string {
  return enumerate(sids.map(wanted.nameOf ?? String));
}

/** Returns "Member 3" or "Members 1 and 3", as specifications name members. */
export function nameIds(sids: readonly number[]): string {
  return enumerate(sids.map(String));
}

function enumerate(names: string[]): string {
  const last = names.pop() ?? "none";
  return names.length === 0 ? `Member ${last}` : `Members ${names.join(", ")} and ${last}`;
}

export function isStaying(view: EnsembleView, { sid }: ObservedMember): boolean {
  return expectedMembers(view).some((one) => one.sid === sid);
}
