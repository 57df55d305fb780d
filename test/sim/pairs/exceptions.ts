/** All that an option may cost: its purpose, or a cost that the manual states. */
import type { OptionName } from "./options.ts";
import type { Costs } from "./simulation.ts";
import { WAVES } from "./workloads.ts";

export interface Exception {
  readonly option: OptionName;
  /** Matches `condition/workload`. */
  readonly rows: RegExp;
  /** Returns what the run with the option may cost beyond the run without it. */
  readonly allows: (run: { readonly clients: number }) => Partial<Costs>;
  readonly reason: string;
}

/** A client's round trip and a commit. */
const ROUND_TRIP_MS = 30;

export const EXCEPTIONS: readonly Exception[] = [
  {
    option: "rateLimits",
    rows: /./u,
    allows: () => ({ waitMs: Infinity }),
    reason: "Purpose: requests above the limit wait",
  },
  {
    option: "rateLimits",
    rows: /^rolling-restart\//u,
    allows: () => ({ roundTrips: 1 }),
    reason: "Purpose: a server that stops leaves the waiting part of a pipeline to the next",
  },
  {
    option: "exactlyOnce",
    rows: /^stall\//u,
    // Two stalls are that long. After the second, a server that reads an abandoned handshake may
    // take the session, and cause a third move. Each needs a handshake.
    allows: ({ clients }) => ({ connections: 3 * clients, roundTrips: 3 }),
    reason: "Purpose: the client leaves a server that is silent for 4 s",
  },
  {
    option: "exactlyOnce",
    rows: /\/close$/u,
    allows: () => ({ roundTrips: 1, waitMs: WAVES * ROUND_TRIP_MS }),
    reason: "Purpose: close() waits for the results of writes, which end with the session",
  },
  {
    option: "exactlyOnce",
    rows: /^(?:rolling-restart|failover)\/close$/u,
    allows: () => ({ roundTrips: 1, waitMs: 2 * ROUND_TRIP_MS }),
    reason: "Purpose: if its server stops during that wait, the client closes at another",
  },
  {
    option: "localSessions",
    rows: /^(?:rolling-restart|failover)\/(?!lock|close)/u,
    // A workload has up to 20 requests in flight then. Owners of ephemeral znodes are not excused.
    allows: ({ clients }) => ({ sessions: clients, requests: 20, roundTrips: 1 }),
    reason: "Cost (docs/operate/sessions.md): a local session cannot move to another server",
  },
];
