/**
 * Metrics of quotas, by the first component of the paths that have a quota (ZooKeeper 3.9
 * `QuotaMetricsUtils`). If several quotas have the same first component, the outermost one counts.
 */
import type { DataTree } from "../../tree/index.ts";

/** One quota. A limit is the hard limit if set, else the soft limit; -1 if there is none. */
export interface QuotaGauge {
  readonly namespace: string;
  readonly countLimit: number;
  readonly bytesLimit: number;
  readonly countUsage: number;
  readonly bytesUsage: number;
}

export function readQuotaGauges({ quotas }: DataTree): readonly QuotaGauge[] {
  const byNamespace = new Map<string, string>();
  for (const path of [...quotas.paths].sort()) {
    const namespace = path.split("/", 2)[1] ?? "";
    if (!byNamespace.has(namespace)) byNamespace.set(namespace, path);
  }
  return Array.from(byNamespace, ([namespace, path]) => {
    const limits = quotas.limitsOf(path);
    const usage = quotas.usageOf(path);
    const limit = (hard: string, soft: string): number => {
      const hardLimit = limits.get(hard) ?? -1n;
      return Number(hardLimit > -1n ? hardLimit : (limits.get(soft) ?? -1n));
    };
    return {
      namespace,
      countLimit: limit("countHardLimit", "count"),
      bytesLimit: limit("byteHardLimit", "bytes"),
      countUsage: Number(usage.get("count") ?? -1n),
      bytesUsage: Number(usage.get("bytes") ?? -1n),
    };
  });
}
