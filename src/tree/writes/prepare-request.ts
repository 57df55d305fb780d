/** Types for the input and the settings of a `Preparer`. */
import type { Id, QuorumConfig } from "../../wire/index.ts";
import type { TreeTenancy } from "../access/tenant-acls.ts";
import type { LimitOptions } from "./limits.ts";
import type { FootprintLimitOptions } from "./footprint-limit.ts";

/** A request that will become a transaction, with everything that the leader decides. */
export interface PrepareRequest {
  readonly sessionId: bigint;
  /** The xid of the client's request. */
  readonly cxid: number;
  readonly type: number;
  /** The request's own fields. They are needed only during the call. */
  readonly body: Buffer;
  readonly authInfo: readonly Id[];
  /** The next zxid; every request uses one, even if it fails. */
  readonly zxid: bigint;
  /** The leader's wall clock. */
  readonly timeMs: number;
  /** Error code if the session may not own ephemeral nodes. @default 0: it may */
  readonly ephemeralErr?: number;
  /** Allows ClickHouse Keeper's operations even without `clickHouse`. @default false */
  readonly hasKeeperOps?: boolean;
}

/** The configuration that a permitted request asks for. */
export interface AskedConfig {
  readonly next: QuorumConfig;
  /** Whether the request only invites the new servers; see `INVITATION_VERSION`. */
  readonly isInvitation: boolean;
}

/** Information about the ensemble that a `Preparer` needs to check a reconfiguration. */
export interface ReconfigGate {
  /** Returns an error code if no reconfiguration is possible at present, else 0. */
  problem(): number;
  /** Returns the newest configuration that was proposed. */
  current(): QuorumConfig;
  /** Fewest voters that a configuration may have. */
  readonly votersMin: number;
  /** Returns an error code if `next` could not take over at once, else 0. */
  refusal(next: QuorumConfig): number;
}

/** Settings of a `Preparer`. */
export interface PrepareOptions {
  /** Whether everybody may do everything, whatever the ACLs are. */
  readonly skipAcl: boolean;
  /** Whether TTL nodes are allowed. @default false */
  readonly extendedTypesEnabled?: boolean;
  /** Schemes that ACLs may name besides `world` and `auth`. @default ip and digest */
  readonly aclSchemes?: ReadonlySet<string>;
  /** Returns the paths below which a new open node gets its parent's ACL. @default none */
  readonly inheritingPaths?: () => readonly string[];
  /** Returns another object after each change. @default no tenants, and no rules for them */
  readonly tenancy?: (() => TreeTenancy | undefined) | undefined;
  /** @default no limits */
  readonly limits?: LimitOptions;
  /** @default no limit */
  readonly memory?: FootprintLimitOptions | undefined;
  /** Whether ClickHouse Keeper's operations are supported. @default false */
  readonly clickHouse?: boolean;
  /** Whether a closeSession transaction lists the session's nodes. @default true */
  readonly listsClosedNodes?: boolean;
  /** Whether a create2 in a multi stays one, instead of becoming a create. @default true */
  readonly multiCreate2?: boolean;
  /** @default none: every reconfiguration fails with `reconfigDisabled` */
  readonly reconfig?: ReconfigGate;
}
