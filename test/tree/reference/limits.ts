/**
 * The leader's limits on nodes: quotas (ZooKeeper 3.9 `checkQuota`), and the ephemeral nodes of a
 * session, whose paths must all fit in the transaction that closes it. Both checks include changes
 * that are proposed but not applied yet. A hard limit therefore also holds for requests in quick
 * succession and inside a multi. A request that exceeds a soft limit of a quota is only reported. A
 * request that exceeds a hard limit also fails, if quotas are enforced.
 */
import type { SingleTxn } from "../../../src/wire/index.ts";
import type { DataTree } from "./data-tree.ts";
import { stringBytes } from "./ephemeral-index.ts";
import { NodeKind } from "../../../src/tree/nodes/node-kind.ts";
import { QUOTA_BYTES_MAX, quotaValue, type QuotaValues } from "../../../src/tree/quota-values.ts";
import { holdsQuotaValues } from "../../../src/tree/quotas.ts";
import type { PendingNode } from "./pending-node.ts";
import { PendingSums, type Amount } from "../../../src/tree/writes/pending-sums.ts";
import { roomAfter } from "./txn-size.ts";

/** A request that exceeds a limit of a quota. */
export interface QuotaExcess {
  /** The path that has the quota. */
  readonly path: string;
  readonly unit: "count" | "bytes";
  readonly isHard: boolean;
  /** The usage that the request would lead to. */
  readonly used: bigint;
  readonly limit: bigint;
  /** Whether the request fails because of the limit. */
  readonly refused: boolean;
}

export interface LimitOptions {
  /** Whether requests above a hard limit fail. */
  readonly enforceQuota: boolean;
  /** Most bytes that the paths of a session's ephemeral nodes may take in a transaction. */
  readonly ephemeralBytesMax: number;
  /** Most bytes of the operations in a transaction. @default no limit */
  readonly txnBytesMax?: number;
  /** Called for each ephemeral node that is one too many for its session. */
  ephemeralsExceeded?(owner: bigint, limit: number): void;
  /** Called for each request that exceeds a limit of a quota. */
  quotaExceeded(excess: QuotaExcess): void;
}

/** Limits that neither refuse nor report anything. */
export const noLimits: LimitOptions = {
  enforceQuota: false,
  ephemeralBytesMax: Infinity,
  quotaExceeded: () => undefined,
};

/** The limits, checked against the tree as it will be after all pending changes. */
export class Limits {
  readonly #tree: DataTree;
  readonly #options: LimitOptions;
  readonly #inQuotas = new PendingSums<string>();
  readonly #ofSessions = new PendingSums<bigint>();

  constructor(tree: DataTree, options: LimitOptions) {
    this.#tree = tree;
    this.#options = options;
  }

  get txnBytesMax(): number {
    return this.#options.txnBytesMax ?? Infinity;
  }

  /** Whether an operation is short enough for a transaction, and its data for its node. */
  allowsLength(txn: SingleTxn): boolean {
    if (roomAfter(txn, this.txnBytesMax) < 0) return false;
    const isLong = "data" in txn && (txn.data?.length ?? 0) > QUOTA_BYTES_MAX;
    return !(isLong && holdsQuotaValues(txn.path));
  }

  /** Whether a new node with `owner` as its `ephemeralOwner` stays within the limits. */
  allowsNode(path: string, dataLength: number, owner: bigint): boolean {
    if (this.#tree.kindOf(owner) === NodeKind.ephemeral) {
      const bytes = this.#tree.ephemeralBytesOf(owner) + this.#ofSessions.of(owner).bytes;
      const { ephemeralBytesMax } = this.#options;
      if (bytes + stringBytes(path) > ephemeralBytesMax) {
        this.#options.ephemeralsExceeded?.(owner, ephemeralBytesMax);
        return false;
      }
    }
    return this.#allows(path, { count: 1, bytes: dataLength });
  }

  /** Whether a node's data may grow by `bytes`, which may be negative. */
  allowsGrowth(path: string, bytes: number): boolean {
    return this.#allows(path, { count: 0, bytes });
  }

  /** Counts a node that will be created. */
  created(zxid: bigint, path: string, dataLength: number, owner: bigint): void {
    this.#add(zxid, path, { count: 1, bytes: dataLength });
    if (this.#tree.kindOf(owner) !== NodeKind.ephemeral) return;
    this.#ofSessions.add(zxid, owner, { count: 1, bytes: stringBytes(path) });
  }

  /** Counts the `bytes` by which a node's data will grow. */
  grew(zxid: bigint, path: string, bytes: number): void {
    this.#add(zxid, path, { count: 0, bytes });
  }

  /** Counts a node that will be deleted. */
  deleted(zxid: bigint, { path, dataLength, ephemeralOwner }: PendingNode): void {
    this.#add(zxid, path, { count: -1, bytes: -dataLength });
    if (this.#tree.kindOf(ephemeralOwner) !== NodeKind.ephemeral) return;
    this.#ofSessions.add(zxid, ephemeralOwner, { count: -1, bytes: -stringBytes(path) });
  }

  /** Drops the pending amounts up to `zxid`, because the tree has applied them. */
  applied(zxid: bigint): void {
    this.#inQuotas.applied(zxid);
    this.#ofSessions.applied(zxid);
  }

  /** Drops the pending amounts of the multi `zxid`, because it failed. */
  rollBack(zxid: bigint): void {
    this.#inQuotas.rollBack(zxid);
    this.#ofSessions.rollBack(zxid);
  }

  #add(zxid: bigint, path: string, amount: Amount): void {
    const quota = this.#tree.quotas.innermost(path);
    if (quota !== undefined) this.#inQuotas.add(zxid, quota, amount);
  }

  #allows(path: string, more: Amount): boolean {
    const { quotas } = this.#tree;
    const quota = quotas.innermost(path);
    if (quota === undefined) return true;
    const limits = quotas.limitsOf(quota);
    const usage = quotas.usageOf(quota);
    const pending = this.#inQuotas.of(quota);
    for (const unit of ["count", "bytes"] as const) {
      const excess = excessOf(unit, limits, usage, [pending[unit], more[unit]]);
      if (excess === null) continue;
      const refused = excess.isHard && this.#options.enforceQuota;
      this.#options.quotaExceeded({ path: quota, ...excess, refused });
      if (refused) return false;
    }
    return true;
  }
}

/**
 * Returns the limit that is exceeded, or null. A hard limit replaces the soft one. A request that
 * changes nothing passes, and so does every request if the quota has no usage figures.
 */
function excessOf(
  unit: "count" | "bytes",
  limits: QuotaValues,
  usage: QuotaValues,
  [pending, more]: readonly [number, number],
): Pick<QuotaExcess, "unit" | "isHard" | "used" | "limit"> | null {
  if (more === 0 || usage.size === 0) return null;
  const hard = quotaValue(limits, unit === "count" ? "countHardLimit" : "byteHardLimit");
  const isHard = hard > -1n;
  const limit = isHard ? hard : quotaValue(limits, unit);
  const used = quotaValue(usage, unit) + BigInt(pending + more);
  return limit > -1n && used > limit ? { unit, isHard, used, limit } : null;
}
