/**
 * Builds reports from what members report about themselves and what their leader reports about
 * them. The leader knows how far behind a learner is, because it knows both zxids at the same
 * moment. A ZooKeeper leader does not report this, so the lag is computed from zxids of about the
 * same moment.
 */
import type { MemberState } from "./member-state.ts";
import type { ObservedReport } from "../plan/ensemble-observed.ts";

/** Returns the reports of members, by id. */
export function joinReports(states: readonly MemberState[]): Map<number, ObservedReport> {
  const leader = findLeader(states);
  return new Map(states.map((state) => [state.sid, reportOf(state, leader)]));
}

export function leaderSidOf(reports: ReadonlyMap<number, ObservedReport>): number | null {
  return findLeader([...reports].map(([sid, report]) => ({ ...report, sid })))?.sid ?? null;
}

/** Returns the leader. If two members claim to lead, the one with the later epoch is right. */
function findLeader<T extends { role: string; epoch: number }>(states: readonly T[]): T | null {
  let leader: T | null = null;
  for (const state of states) {
    if (state.role === "leader" && state.epoch > (leader?.epoch ?? -1)) leader = state;
  }
  return leader;
}

function reportOf(state: MemberState, leader: MemberState | null): ObservedReport {
  const role = ROLES[state.role] ?? "none";
  const isSynced = role !== "none" && role !== "learner";
  const lag = isSynced || state === leader ? lagOf(state, leader) : null;
  const led = state === leader && state.learnerLags && { learners: [...state.learnerLags.keys()] };
  return { ...ownFieldsOf(state), ...led, role, isSynced, lag, epoch: epochOf(state, leader) };
}

function ownFieldsOf({ sid: _sid, learnerLags: _lags, ...own }: MemberState) {
  return own;
}

/** Returns a member's epoch. A learner that does not report its epoch is in its leader's epoch. */
function epochOf(state: MemberState, leader: MemberState | null): number {
  const isUnknown = state.learnerLags === null && state.role !== "leader";
  return isUnknown ? Math.max(state.epoch, leader?.epoch ?? 0) : state.epoch;
}

function lagOf(state: MemberState, leader: MemberState | null): number | null {
  if (leader === null) return null;
  if (state === leader) return 0;
  if (leader.learnerLags !== null) return leader.learnerLags.get(state.sid) ?? null;
  const difference = leader.zxid - state.zxid;
  if (difference <= 0n) return 0;
  // A learner that follows in this epoch has all transactions of earlier epochs.
  const isSameEpoch = leader.zxid >> 32n === state.zxid >> 32n;
  return Number(isSameEpoch ? difference : BigInt.asUintN(32, leader.zxid));
}

/** Members in any other role serve no client that writes. */
const ROLES: Readonly<Record<string, ObservedReport["role"] | undefined>> = {
  leader: "leader",
  follower: "follower",
  observer: "observer",
  joining: "learner",
};
