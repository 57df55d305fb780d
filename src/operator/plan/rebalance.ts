/**
 * Rebalances clients after a rolling restart, if the spec asks for it. Members report when they
 * started and when they last shed clients, so the planner needs no state.
 */
import { planShedding } from "../../health/index.ts";
import type { EnsembleStep } from "./ensemble-action.ts";
import { expectedMembers, nameMembers, type EnsembleView } from "./ensemble-view.ts";

/** Clients are moved only for this long after the start of a member, and once in each pause. */
const AFTER_START_MS = 300_000;
const PAUSE_MS = 60_000;

/** Whether clients may still be moved, now or after a pause. */
export function mayRebalance(view: EnsembleView): boolean {
  const { wanted, observed } = view;
  if (wanted.rebalancesClients !== true || observed.recorded.phase !== "Running") return false;
  return expectedMembers(view).some(
    ({ report }) => (report?.load?.uptimeMs ?? Infinity) <= AFTER_START_MS,
  );
}

/** Call this only when all members are healthy and as wanted. */
export function planRebalance(view: EnsembleView): EnsembleStep | null {
  if (!mayRebalance(view)) return null;
  const { isLeaderServing } = view.wanted;
  const members = expectedMembers(view);
  const loads = members.flatMap(({ sid, report }) => (report?.load ? { sid, ...report.load } : []));
  if (loads.length < members.length) return null;
  if (loads.some(({ shedAgoMs }) => shedAgoMs !== null && shedAgoMs < PAUSE_MS)) return null;
  const serving = loads.filter(({ sid }) => isLeaderServing !== false || sid !== view.leader?.sid);
  const [busiest] = planShedding(serving);
  if (busiest === undefined) return null;
  const { server, percentage } = busiest;
  const reason = `${nameMembers(view, [server.sid])} has more than its share of the clients`;
  const action = { kind: "shedClients", sid: server.sid, percentage } as const;
  return { action, reason, progress: "AsWanted" };
}
