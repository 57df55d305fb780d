/** The metrics that determine a member's health. An absent metric raises no alert. */

export interface Vitals {
  /** By a monotonic clock. */
  readonly atMs: number;
  /** Counts since the start of the server. */
  readonly counts?: Counts;
  /** Whether its tree differs now from the leader's, or from a quorum's. */
  readonly hasDiverged?: boolean;
  readonly disks?: readonly Disk[];
  /** About the size of the next snapshot. */
  readonly snapshotBytes?: number;
  readonly isDiskStalled?: boolean;
  readonly quarantines?: number;
  /** Files that its next start would lack. */
  readonly missingFiles?: number;
  readonly outstanding?: number;
  readonly sessions?: number;
  /** The used shares of limits, from 0 to 1. */
  readonly memoryShare?: number;
  readonly heapShare?: number;
  readonly filesShare?: number;
  readonly quotas?: readonly PathShare[];
  readonly childCounters?: readonly PathShare[];
  readonly credentials?: readonly Credentials[];
  readonly safetyCodes?: readonly string[];
}

export interface Counts {
  readonly newLeaders: number;
  readonly stalledSeconds: number;
  readonly syncs: number;
  /** Those above `LIMITS.syncMs`, as estimated from a histogram. */
  readonly slowSyncs: number;
  readonly writes: number;
  readonly slowWrites: number;
  readonly snapshotFailures: number;
  readonly deletedFiles: number;
  readonly mismatches: number;
  /** Times that it has replaced its tree with that of a quorum. */
  readonly repairs: number;
  readonly expiredSessions: number;
  readonly refusedConnections: number;
  readonly tooLarge: number;
}

interface Disk {
  /** `data` or `log`. */
  readonly folder: string;
  readonly freeBytes: number;
  readonly sizeBytes: number;
}

interface PathShare {
  readonly path: string;
  readonly share: number;
}

interface Credentials {
  /** Such as `client` or `quorum`. */
  readonly use: string;
  readonly chainLeftSeconds: number;
  readonly listsLeftSeconds: number;
  readonly isRefused: boolean;
}
