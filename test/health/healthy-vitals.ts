/** The figures of a member that is just inside all limits. */
import type { Vitals } from "../../src/health/index.ts";

export const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;

export const healthy = {
  atMs: 2 * DAY_MS,
  counts: {
    deletedFiles: 0,
    ...{ newLeaders: 3, stalledSeconds: 0, snapshotFailures: 0, mismatches: 0, repairs: 0 },
    ...{ syncs: 1000, slowSyncs: 10, writes: 1000, slowWrites: 10 },
    ...{ expiredSessions: 20, tooLarge: 0 },
  },
  rejections: new Map([["sasl", { count: 4, last: "10.0.0.7" }]] as const),
  rejoins: new Map([[2n, { count: 4, last: "it timed out" }]]),
  hasDiverged: false,
  disks: [{ folder: "data", freeBytes: 11e9, sizeBytes: 100e9 }],
  snapshotBytes: 1e8,
  quarantines: 0,
  outstanding: 100,
  sessions: 100,
  memoryShare: 0.85,
  heapShare: 0.85,
  filesShare: 0.8,
  quotas: [{ path: "/app", share: 0.9 }],
  childCounters: [{ path: "/queue", share: 0.8 }],
  credentials: [
    { use: "client", chainLeftSeconds: 7 * 86_400, listsLeftSeconds: Infinity, isRefused: false },
  ],
  safetyCodes: ["open_root"],
} satisfies Vitals;

export function counted(changes: Partial<typeof healthy.counts>): Pick<Vitals, "counts"> {
  return { counts: { ...healthy.counts, ...changes } };
}
