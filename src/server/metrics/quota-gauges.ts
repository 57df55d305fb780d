/** The limits and usage of all quotas, for metrics and alerts. */
import type { TenantReport } from "../../admin/index.ts";
import { ascending, forEachInSteps, listInSteps, mapInSteps } from "../../base/index.ts";
import { sortInSteps, type Steps } from "../../base/index.ts";
import type { DataTree } from "../../tree/index.ts";

/** One quota. A limit is the hard limit if set, else the soft limit; -1 if there is none. */
export interface QuotaGauge {
  readonly path: string;
  readonly countLimit: number;
  readonly bytesLimit: number;
  readonly countUsage: number;
  readonly bytesUsage: number;
}

/** Tenants' quotas are among them, so the same alert covers both kinds. */
export function* readQuotaGauges(
  { quotas }: DataTree,
  tenants: readonly TenantReport[],
): Steps<readonly QuotaGauge[]> {
  const paths = yield* sortInSteps(yield* listInSteps(quotas.paths), ascending);
  const gauges = yield* mapInSteps(paths, (path): QuotaGauge => {
    const limits = quotas.limitsOf(path);
    const usage = quotas.usageOf(path);
    const limit = (hard: string, soft: string): number => {
      const hardLimit = limits.get(hard) ?? -1n;
      return Number(hardLimit > -1n ? hardLimit : (limits.get(soft) ?? -1n));
    };
    return {
      path,
      countLimit: limit("countHardLimit", "count"),
      bytesLimit: limit("byteHardLimit", "bytes"),
      countUsage: Number(usage.get("count") ?? 0n),
      bytesUsage: Number(usage.get("bytes") ?? 0n),
    };
  });
  yield* forEachInSteps(tenants, ({ path, limits, usage }) => {
    if ((limits.znodes ?? limits.bytes) === null || quotas.paths.has(path)) return;
    gauges.push({
      path,
      countLimit: limits.znodes ?? -1,
      bytesLimit: limits.bytes ?? -1,
      countUsage: usage.znodes,
      bytesUsage: usage.bytes,
    });
  });
  return gauges;
}

export interface QuotaShare {
  readonly path: string;
  readonly share: number;
}

/** Returns the used share of each limit of these kinds, the fullest first. */
export function* fullestQuotas(
  quotas: readonly QuotaGauge[],
  ...kinds: ("count" | "bytes")[]
): Steps<QuotaShare[]> {
  const shares: QuotaShare[] = [];
  for (const kind of kinds) {
    yield* forEachInSteps(quotas, (quota) => {
      const used = quota[`${kind}Usage`];
      const limit = quota[`${kind}Limit`];
      if (limit >= 0) shares.push({ path: quota.path, share: used / Math.max(1, limit) });
    });
  }
  return yield* sortInSteps(shares, (left, right) => right.share - left.share);
}
