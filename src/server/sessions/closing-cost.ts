/** Estimates the work of ending a session, which is one transaction. The unit is a deleted node. */
import type { DataTree, WatchTable } from "../../tree/index.ts";

/** Limits the cost of session closes in flight, because client writes queue behind them. */
export const CLOSING_COST_MAX = 2000;

const SESSION_COST = 3;
const EVENTS_PER_NODE = 20;

/** Only this server's watches are known. Those of the others are taken to be alike. */
export function closingCost(sessionId: bigint, tree: DataTree, watches: WatchTable): number {
  let events = 0;
  for (const path of watches.watchCount > 0 ? tree.ephemeralsOf(sessionId) : []) {
    events += watches.countAtDeletion(path);
  }
  return SESSION_COST + tree.ephemeralCountOf(sessionId) + Math.floor(events / EVENTS_PER_NODE);
}
