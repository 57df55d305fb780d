/**
 * Moves the leadership away from a member that is about to stop. If the leadership transfer fails
 * several times in a row, the operator stops the member without it. A server that stops transfers
 * leadership by itself, and in the worst case clients wait for an election.
 */
import type { EnsembleStep } from "./ensemble-action.ts";
import type { ObservedMember } from "./ensemble-observed.ts";
import {
  needsRestart,
  isImported,
  isHealthy,
  memberOf,
  type EnsembleView,
} from "./ensemble-view.ts";

/** Failures in a row after which no leadership transfer is tried any more. */
const FAILURES_MAX = 3;

/** What to report for a leadership transfer, and the eligible successors. */
export interface HandOver {
  readonly reason: string;
  readonly progress: EnsembleStep["progress"];
  readonly mayLead: (member: ObservedMember) => boolean;
}

/** Returns a leadership transfer if `sid` leads and has a successor; otherwise null. */
export function planHandOver(
  view: EnsembleView,
  sid: number,
  { reason, progress, mayLead }: HandOver,
): EnsembleStep | null {
  const { observed, leader } = view;
  if (leader?.sid !== sid || observed.failedHandOvers >= FAILURES_MAX) return null;
  const voters = (observed.committed?.voters ?? []).map((voter) => memberOf(observed, voter));
  const [successor] = voters
    .filter((member) => member.sid !== sid && isHealthy(view, member) && mayLead(member))
    // ZooKeeper servers do not support leadership transfers.
    .filter((member) => !isImported(observed, member.sid))
    .sort(compareSuccessors);
  if (successor === undefined) return null;
  return { action: { kind: "transferLeadership", from: sid, to: successor.sid }, reason, progress };
}

/** Sorts the best successor first: one that need not be replaced soon, then one with little lag. */
function compareSuccessors(a: ObservedMember, b: ObservedMember): number {
  const lagOf = ({ report }: ObservedMember): number => report?.lag ?? 0;
  return Number(needsRestart(a)) - Number(needsRestart(b)) || lagOf(a) - lagOf(b) || a.sid - b.sid;
}
