/** The result of `status`, as `--json` prints it. Null stands for unknown. */
import type { Mode, ServerReport, TenantReport } from "../../admin/index.ts";
import type { ActiveAlert, DataRoom } from "../../health/index.ts";
import type { Problem } from "./problems.ts";

export interface Status {
  readonly state: "well" | "degraded" | "down" | "unknown";
  /** The rest of a sentence that begins with "the ensemble". */
  readonly reason: string;
  /** The identity on the servers' disks. */
  readonly ensemble: string | null;
  /** The identity of its history, which a restore or a recovery changes. */
  readonly history: string | null;
  readonly leader: number | null;
  readonly voters: number;
  readonly inSync: number;
  /** Worst-case number of further voter failures that the quorum is known to tolerate. */
  readonly mayFail: number;
  readonly dataRoom: DataRoom | null;
  readonly members: readonly MemberStatus[];
  /** As the leader has them. */
  readonly tenants: readonly TenantStatus[];
  /** The names of the members that have other tenants, as for a moment during each change. */
  readonly withOtherTenants: readonly string[];
  /** Whether the tenants' `closeRoot` is set. */
  readonly isRootClosed: boolean;
  /** The conditions of alerts that hold, besides those that the fields above show. */
  readonly alerts: readonly MemberAlert[];
  /** What the servers do not report, and why. */
  readonly unknown: readonly string[];
  /** The steps to take, the most urgent first. */
  readonly next: readonly string[];
}

export interface Usage {
  readonly used: number;
  readonly limit: number | null;
}

/** Connections and watches are limited per server, so these are of the server with the most. */
export interface TenantStatus
  extends
    Pick<TenantReport, "name" | "path" | "acl" | "state">,
    Readonly<Record<"znodes" | "bytes" | "connections" | "watches", Usage>> {
  readonly delayedRequests: number;
  readonly previousPasswordConnections: number;
}

export interface MemberAlert extends ActiveAlert {
  /** The name of the member; null if it concerns the ensemble. */
  readonly server: string | null;
}

export interface MemberStatus {
  readonly id: number | null;
  readonly name: string;
  readonly role: Mode | null;
  readonly votes: boolean;
  readonly inSync: boolean | null;
  readonly problem: Problem | null;
  readonly detail: string | null;
  readonly volumeState: ServerReport["volumeState"];
  readonly restraint: ServerReport["restraint"];
  readonly zxid: bigint | null;
  /** Txns of the leader that the member lacks. */
  readonly lag: number | null;
  readonly writeP99Ms: number | null;
  readonly syncMeanMs: number | null;
  readonly clients: number | null;
  readonly version: string | null;
  readonly ignoredSettings: readonly string[];
  readonly awaitingRestart: readonly string[];
}
