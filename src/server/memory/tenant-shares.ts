/**
 * Reserves a share of the data limit for each tenant (decision 0043). Its znodes count against it
 * as the guard counts them, and so do its connections and watches on this server. What a tenant
 * needs beyond its share comes from the unreserved rest, as for clients without a tenant.
 */
import type { LogFields } from "../../base/index.ts";
import { ruleOfTenant, type AuthSettings, type TenancyRules } from "../../config/index.ts";
import { NODE_BYTES, SubtreeIndex, type DataTree, type MemoryShares } from "../../tree/index.ts";
import type { Usage } from "../accounts/index.ts";
import { CONNECTION_BYTES, SESSION_BYTES, WATCH_BYTES } from "./client-memory.ts";

/** The most that is reserved, unless the quotas' `bytes` are more and fit. */
const RESERVED_SHARE_MAX = 3 / 4;
/** Divided equally, this is the least that a tenant gets, also without a quota. */
const EQUAL_SHARE = 1 / 8;
/** What small changes outside the shares may take beyond the limit. */
const SMALL_CHANGES_SHARE = 1 / 64;
/** The sum over all tenants may be so old, unless the data has shrunk by this part of the limit. */
const RECOUNT_MS = 20;
const RECOUNT_SHARE = 1 / 256;

export interface TenantShare {
  readonly name: string;
  readonly path: string;
  readonly rule: string;
  readonly bytes: number;
}

export interface TenantSharesOptions {
  readonly auth: Pick<AuthSettings, "tenancy">;
  /** Returns the data limit; Infinity without a guard. */
  readonly limitBytes: () => number;
  readonly tree: () => DataTree;
  readonly nowMs: () => number;
  readonly usageOf: (rule: string) => Usage | undefined;
}

/**
 * Gives each tenant a guaranteed part, and as much of its further claim as the reserved share has
 * room for. The quotas' `bytes` are guaranteed if all fit the limit, and else only the least share.
 */
export function divideMemory({ tenants }: TenancyRules, limitBytes: number): TenantShare[] {
  const sum = (values: readonly number[]): number => values.reduce((all, one) => all + one, 0);
  const least = (limitBytes * EQUAL_SHARE) / tenants.length;
  const quotasFit = sum(tenants.map(({ bytes = 0 }) => bytes)) <= limitBytes;
  const parts = tenants.map(({ name, path, bytes = 0, znodes = 0 }) =>
    quotasFit
      ? { name, path, guaranteed: bytes, claim: Math.max(znodes * NODE_BYTES, least - bytes) }
      : { name, path, guaranteed: least, claim: bytes },
  );
  const allGuaranteed = sum(parts.map(({ guaranteed }) => guaranteed));
  const allClaims = sum(parts.map(({ claim }) => claim));
  const room = Math.max(0, limitBytes * RESERVED_SHARE_MAX - allGuaranteed);
  const granted = room >= allClaims ? 1 : room / allClaims;
  const spareEach = (limitBytes - allGuaranteed) / tenants.length;
  return parts.map(({ name, path, guaranteed, claim }) => {
    // One generous quota must not take the others' least share.
    const bytes = Math.max(guaranteed + granted * claim, Math.min(least, guaranteed + spareEach));
    return { name, path, rule: ruleOfTenant(name), bytes: Math.floor(bytes) };
  });
}

interface Division {
  readonly tenancy: TenancyRules;
  readonly limitBytes: number;
  readonly tree: DataTree;
  /** The part of the shares that others hold. */
  takenBytes?: number;
  readonly byPath: SubtreeIndex<TenantShare>;
  readonly byRule: ReadonlyMap<string, TenantShare>;
}

interface Count {
  readonly bytes: number;
  /** It holds until then, while the tree has at least this footprint. */
  readonly untilMs: number;
  readonly leastBytes: number;
}

export class TenantShares implements MemoryShares<TenantShare> {
  readonly #options: TenantSharesOptions;
  #division: Division | undefined;
  #unused: Count | undefined;

  constructor(options: TenantSharesOptions) {
    this.#options = options;
  }

  get isOn(): boolean {
    return this.#options.auth.tenancy !== undefined && this.#current() !== undefined;
  }

  /**
   * What is reserved and not used. Memory that others held when the shares were divided is not
   * taken back, so their locks and small changes go on working.
   */
  get unusedBytes(): number {
    const division = this.#current();
    if (division === undefined) return 0;
    const nowMs = this.#options.nowMs();
    const known = this.#unused;
    if (known && nowMs < known.untilMs && division.tree.footprintBytes >= known.leastBytes)
      return known.bytes;
    this.#unused = this.#count(division, nowMs);
    return this.#unused.bytes;
  }

  /** Returns the share that a znode counts against. */
  above(path: string): TenantShare | undefined {
    return this.#current()?.byPath.covering(path);
  }

  /** Returns the share that the clients of a limit rule count against. */
  ofRule(rule: string): TenantShare | undefined {
    return this.#current()?.byRule.get(rule);
  }

  /** Negative if the tenant uses more than its share. */
  leftOf(share: TenantShare): number {
    return this.#leftByData(share) - this.#clientBytesOf(share);
  }

  /** Returns the log fields that name the limit which a refused client has met. */
  describe(share: TenantShare | undefined): LogFields {
    const reserved = { reservedBytes: this.unusedBytes };
    if (share === undefined) return reserved;
    const tenantBytes = share.bytes - this.leftOf(share);
    return { tenant: share.name, tenantBytes, shareBytes: share.bytes, ...reserved };
  }

  #count(division: Division, nowMs: number): Count {
    const { tree, limitBytes } = division;
    let unusedBytes = 0;
    let unusedByData = 0;
    for (const share of division.byRule.values()) {
      const leftBytes = this.#leftByData(share);
      unusedByData += Math.max(0, leftBytes);
      unusedBytes += Math.max(0, leftBytes - this.#clientBytesOf(share));
    }
    const lackingBytes = Math.max(0, tree.footprintBytes + unusedByData - limitBytes);
    // Small changes may have used their reserve, which must not become theirs at each division.
    division.takenBytes ??= lackingBytes > limitBytes * SMALL_CHANGES_SHARE ? lackingBytes : 0;
    division.takenBytes = Math.min(division.takenBytes, lackingBytes);
    return {
      bytes: Math.max(0, unusedBytes - division.takenBytes),
      untilMs: nowMs + RECOUNT_MS,
      leastBytes: tree.footprintBytes - limitBytes * RECOUNT_SHARE,
    };
  }

  #leftByData({ path, bytes }: TenantShare): number {
    const size = this.#options.tree().usageOf(path);
    return bytes - size.count * NODE_BYTES - size.bytes - size.ownedBytes;
  }

  #clientBytesOf({ rule }: TenantShare): number {
    const { connections = 0, watches = 0, watchPathBytes = 0 } = this.#options.usageOf(rule) ?? {};
    return (
      watches * WATCH_BYTES + watchPathBytes + connections * (CONNECTION_BYTES + SESSION_BYTES)
    );
  }

  #current(): Division | undefined {
    const { tenancy } = this.#options.auth;
    if (tenancy === undefined || tenancy.tenants.length === 0) return undefined;
    const limitBytes = this.#options.limitBytes();
    if (limitBytes === Infinity) return undefined;
    const known = this.#division;
    const tree = this.#options.tree();
    if (known?.tenancy === tenancy && known.limitBytes === limitBytes && known.tree === tree)
      return known;
    const shares = divideMemory(tenancy, limitBytes);
    const byPath = new SubtreeIndex<TenantShare>();
    for (const share of shares) byPath.set(share.path, share);
    const byRule = new Map(shares.map((share) => [share.rule, share]));
    this.#division = { tenancy, limitBytes, tree, byPath, byRule };
    this.#unused = undefined;
    return this.#division;
  }
}
