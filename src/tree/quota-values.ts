/**
 * The text format of quota nodes (ZooKeeper 3.9 `StatsTrack`): named integers, such as
 * `count=5,bytes=100` in both kinds of nodes, or `count=-1,bytes=-1=;byteHardLimit=200` in limits.
 * The odd `=` after the bytes hides the rest from ZooKeeper 3.4. Clients can write anything into
 * these nodes, so values that are not numbers are ignored. A missing number counts as -1, which
 * means that none is set.
 */

/** Numbers by name. */
export type QuotaValues = Map<string, bigint>;

/** All four numbers fit twice. Each write below a quota reads its nodes, so they must be short. */
export const QUOTA_BYTES_MAX = 256;

/** Parses up to `QUOTA_BYTES_MAX`. Other servers may have accepted a longer text. */
export function parseQuotaValues(data: Buffer | null): QuotaValues {
  const values: QuotaValues = new Map();
  if (data === null) return values;
  const pairs = data.toString("utf8", 0, QUOTA_BYTES_MAX + 1).split(/[,;]+/u);
  if (data.length > QUOTA_BYTES_MAX) pairs.pop();
  for (const pair of pairs) {
    const [name = "", value = ""] = pair.split("=");
    if (/^[+-]?[0-9]{1,19}$/u.test(value)) values.set(name, BigInt.asIntN(64, BigInt(value)));
  }
  return values;
}

export function formatQuotaValues(values: QuotaValues): string {
  const pair = (name: string): string => `${name}=${String(quotaValue(values, name))}`;
  const base = `${pair("count")},${pair("bytes")}`;
  const others = [...values.keys()].filter((name) => name !== "count" && name !== "bytes").sort();
  if (others.length === 0) return base;
  return `${base}=${others.map((name) => `;${pair(name)}`).join("")}`;
}

/** Returns a number by its name, or -1 if it is missing. */
export function quotaValue(values: QuotaValues, name: string): bigint {
  return values.get(name) ?? -1n;
}
