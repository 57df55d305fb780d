/** The metrics that determine a member's health. An absent metric raises no alert. */

/** Why clients are rejected. Unauthenticated callers see these texts, so they are constant. */
export const REJECTIONS = {
  limit: "a connection limit was reached, such as maxClientCnxns",
  memory: "the server has no memory for more sessions or watches",
  identity_limit: "an identity reached ensemble.limits.connections",
  sasl: "SASL authentication failed",
  digest: "a digest password does not match the ACLs",
  jwt: "token authentication failed",
  tls: "the TLS certificate or protocol was not accepted",
  auth: "authentication was missing or unsupported",
  session: "the session password was wrong",
  ensemble: "the client expects another ensembleAuthName",
  zxid: "the client has seen a later zxid, as after the ensemble was rebuilt",
} as const;

export type RejectionReason = keyof typeof REJECTIONS;

/** Whether the server itself is full. Then a single rejection raises the alert. */
export function isServerLimit(reason: RejectionReason): boolean {
  return reason === "limit" || reason === "memory";
}

/** Event counts since the start of the server, each with a detail of its last event. */
export type Tally<Key> = ReadonlyMap<Key, { readonly count: number; readonly last: string }>;

export interface Vitals {
  /** By a monotonic clock. */
  readonly atMs: number;
  /** Counts since the start of the server. */
  readonly counts?: Counts;
  /** With the client's address. */
  readonly rejections?: Tally<RejectionReason>;
  /** By server id, with the reason why it left. */
  readonly rejoins?: Tally<bigint>;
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
  /** By the used share of their quotas, and by the delayed share of their requests. */
  readonly fullTenants?: TenantsAbove;
  readonly throttledTenants?: TenantsAbove;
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

export interface TenantShare extends PathShare {
  readonly name: string;
}

/** The tenants above a threshold. */
export interface TenantsAbove {
  /** A few, the worst first. */
  readonly worst: readonly TenantShare[];
  readonly count: number;
}

interface Credentials {
  /** Such as `client` or `quorum`. */
  readonly use: string;
  readonly chainLeftSeconds: number;
  readonly listsLeftSeconds: number;
  readonly isRefused: boolean;
}
