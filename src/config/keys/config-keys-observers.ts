/** Keys about observers: which server they learn from, and when they connect. */
import type { ConfigKey } from "./config-key.ts";

export const OBSERVER_KEYS = [
  {
    name: "observer.election.DelayMs",
    below: 0,
    kind: "integer",
    default: "200",
    unit: "ms",
    min: 0,
    doc: "Maximum random delay before an observer that lost its leader looks for a new one.",
  },
  {
    name: "observer.reconnectDelayMs",
    kind: "integer",
    default: "0",
    unit: "ms",
    min: 0,
    doc: "Maximum random delay before an observer connects to the leader.",
  },
  {
    name: "observerMasterPort",
    from: "line",
    kind: "integer",
    default: "0",
    max: 65_535,
    doc:
      "Port at which followers serve observers; the same on all servers. 0: observers " +
      "learn from the leader.",
  },
  {
    name: "observerMaster.sizeLimit",
    kind: "integer",
    default: "33554432",
    unit: "bytes",
    min: 0,
    doc:
      "Bytes of committed transactions that a server with `observerMasterPort` keeps in " +
      "memory for lagging learners, in addition to `commitLogCount`.",
  },
] as const satisfies readonly ConfigKey[];
