/** The thresholds of health. The rules for Prometheus and `evaluateHealth` both use them. */

export const LIMITS = {
  newLeaders: { count: 3, minutes: 30 },
  diskFree: { share: 0.1, trendShare: 0.4, trendDays: 3, spareBytes: 2 ** 20 },
  diskStallMinutes: 5,
  /** The 99th percentiles of the last `latencyMinutes`. */
  syncMs: 100,
  writeMs: 500,
  latencyMinutes: 5,
  snapshotFailureHours: 1,
  deletedFileHours: 1,
  mismatchHours: 1,
  quotaShare: 0.9,
  childCounter: { share: 0.8, trendShare: 0.25, trendDays: 14 },
  /** The past from which a trend is taken. */
  trendHours: 6,
  outstanding: 100,
  /** So many sessions may expire, and this share of the open ones on top. */
  expiredSessions: { count: 10, share: 0.1, minutes: 10 },
  refusalMinutes: 5,
  tooLargeMinutes: 15,
  memoryShare: 0.85,
  dataRoomShare: 0.8,
  filesShare: 0.8,
  certificateDays: 7,
  revocationListHours: 6,
  newFindingDays: 1,
  archiveLagSeconds: 60,
  drillDays: 8,
} as const;
