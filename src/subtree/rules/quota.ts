/**
 * Finds out before the first write whether a plan fits the target's quotas. It adds up the plan for
 * the quotas that this client can see. Where that leaves a doubt, it rehearses the plan: it sends
 * the operations in a transaction that is bound to fail, and so changes nothing.
 */
import { formatCount } from "../../base/index.ts";
import { MultiError, ZkError, type TransactionOp } from "../../client/index.ts";
import { walkSubtree } from "../../client/walk-subtree.ts";
import { orNull } from "../../recipes/index.ts";
import { SubtreeIndex, parseQuotaValues, quotaValue } from "../../tree/index.ts";
import { PROTECTION_PROBE, joinPath } from "../../wire/index.ts";
import { retryRead } from "../read-subtree.ts";
import { SubtreeError } from "../subtree-error.ts";
import { overlap } from "../subtree-format.ts";
import { inBatches } from "../subtree-table.ts";
import type { Target } from "./target.ts";
import { Tenants, serverPathOf } from "./tenants.ts";

const QUOTA_ROOT = "/zookeeper/quota";
const LIMITS_NAME = "zookeeper_limits";
const USAGE_NAME = "zookeeper_stats";
const UNITS = ["znodes", "bytes"] as const;
/** Enough for the child that raises a counter, with a long path. */
const COUNTER_ROOM = { znodes: 1, bytes: 4096 };

/** What one operation adds. Both numbers are negative for a deletion. */
export interface Growth {
  readonly path: string;
  readonly znodes: number;
  /** Bytes of data. */
  readonly bytes: number;
}

export interface Demand {
  /** In the order of execution. */
  readonly growth: () => Iterable<Growth>;
  /** The first operations, as many as one request may have, and whether they are all. */
  readonly rehearsal: () => { ops: readonly TransactionOp[]; isWhole: boolean };
  /** Whether the plan is one transaction, which the servers check as a whole. */
  readonly isAtomic: boolean;
}

type Amounts = Record<(typeof UNITS)[number], number>;

interface Quota {
  readonly path: string;
  /** For a message. */
  readonly name: string;
  /** A tenant's quota counts paths too, and does not depend on `enforceQuota`. */
  readonly isTenants: boolean;
  readonly limit: Amounts;
  readonly used: Amounts;
  /** The sum of all growth so far. */
  readonly added: Amounts;
  /** The highest usage that a growing operation leads to. */
  readonly needed: Amounts;
}

/** @throws SubtreeError `quota` */
export async function checkQuota(target: Target, demand: Demand): Promise<void> {
  const grows = ({ znodes, bytes }: Growth): boolean => znodes > 0 || bytes > 0;
  if (!Iterator.from(demand.growth()).some(grows)) return;
  const stored = await readStoredQuotas(target);
  const exceeded = (await addUp(target, stored, inBatches(demand.growth()))).filter(excessOf);
  const certain = exceeded.find(({ isTenants }) => isTenants);
  if (certain !== undefined) throw refusal(target, certain);
  const isBlind = stored === null || target.tenants.hasUnreported;
  if (exceeded.length === 0 && (!isBlind || demand.isAtomic)) return;
  const fits = await rehearse(target, demand);
  if (fits === false || (fits === null && exceeded.length > 0)) throw refusal(target, exceeded[0]);
}

/**
 * For a writer that has no plan, and finds a working order itself. It checks only the result, and
 * only against the quotas that this client can see.
 *
 * @param growth in any order. It is read only if there is a quota.
 * @returns whether the result may leave no room to raise a counter.
 * @throws SubtreeError `quota`
 */
export async function checkResult(
  target: Target,
  growth: AsyncIterable<readonly Growth[]>,
): Promise<boolean> {
  const { client, root } = target;
  // The usage may have changed since the target was opened.
  const tenants = target.tenants.hasQuota(root) ? await Tenants.of(client, root) : target.tenants;
  const quotas = await addUp({ client, root, tenants }, await readStoredQuotas(target), growth);
  for (const quota of quotas) {
    const { needed, used, added } = quota;
    for (const unit of UNITS) needed[unit] = added[unit] > 0 ? used[unit] + added[unit] : 0;
    if (excessOf(quota)) throw refusal(target, quota);
  }
  return quotas.some((quota) => UNITS.some((unit) => roomOf(quota, unit) < COUNTER_ROOM[unit]));
}

/** Returns the quotas that the growth counts against. */
async function addUp(
  target: Pick<Target, "client" | "root" | "tenants">,
  stored: SubtreeIndex<Quota> | null,
  growth: AsyncIterable<readonly Growth[]>,
): Promise<Quota[]> {
  const hasStored = stored !== null && !stored.isEmpty;
  if (!hasStored && !target.tenants.hasQuota(target.root)) return [];
  const ofTenants = new Map<string, Quota>();
  const tenantsQuota = (path: string): Quota | undefined => {
    const report = target.tenants.reportAt(path);
    if (report === undefined) return undefined;
    const { name, usage, limits } = report;
    const quota = ofTenants.get(name) ?? {
      path: report.path,
      name: `the quota of tenant ${name}`,
      isTenants: true,
      limit: { znodes: limits.znodes ?? Infinity, bytes: limits.bytes ?? Infinity },
      used: { znodes: usage.znodes, bytes: usage.bytes },
      ...untouched(),
    };
    ofTenants.set(name, quota);
    return quota;
  };
  const quotas = new Set<Quota>();
  const add = ({ path, znodes, bytes }: Growth): void => {
    const innermost = hasStored ? stored.above(path).sort(innermostFirst)[0] : undefined;
    for (const quota of [tenantsQuota(path), innermost]) {
      if (quota === undefined) continue;
      const pathBytes = quota.isTenants ? Buffer.byteLength(serverPathOf(target.client, path)) : 0;
      const more = { znodes, bytes: bytes + znodes * pathBytes };
      const { needed, used, added } = quota;
      for (const unit of UNITS) {
        added[unit] += more[unit];
        if (more[unit] > 0) needed[unit] = Math.max(needed[unit], used[unit] + added[unit]);
      }
      quotas.add(quota);
    }
  };
  for await (const batch of growth) batch.forEach(add);
  return [...quotas];
}

function untouched(): Pick<Quota, "added" | "needed"> {
  return { added: { znodes: 0, bytes: 0 }, needed: { znodes: 0, bytes: 0 } };
}

function excessOf({ needed, limit }: Quota): keyof Amounts | undefined {
  return UNITS.find((unit) => needed[unit] > limit[unit]);
}

/** Returns what is free in the end. */
function roomOf({ limit, used, added }: Quota, unit: keyof Amounts): number {
  return limit[unit] - used[unit] - added[unit];
}

/** Only the innermost of ZooKeeper's quotas counts a znode. */
function innermostFirst(one: Quota, other: Quota): number {
  return other.path.length - one.path.length;
}

/** Reads the quotas at, above and below the root. Null if a chroot or an ACL hides them. */
async function readStoredQuotas({ client, root }: Target): Promise<SubtreeIndex<Quota> | null> {
  if (client.chroot !== "") return null;
  const quotas = new SubtreeIndex<Quota>();
  const read = async (path: string, name: string, fields: readonly [string, string]) => {
    const reading = retryRead(() => client.getData(`${QUOTA_ROOT}${path}/${name}`));
    const values = parseQuotaValues((await orNull(reading, "noNode"))?.data ?? null);
    const [znodes = -1, bytes = -1] = fields.map((field) => Number(quotaValue(values, field)));
    return { znodes, bytes };
  };
  const visit = async (path: string): Promise<string[]> => {
    const listing = retryRead(() => client.getChildren(QUOTA_ROOT + path));
    const names = (await orNull(listing, "noNode"))?.children ?? [];
    if (path !== "" && names.includes(LIMITS_NAME)) {
      const [limit, used] = await Promise.all([
        read(path, LIMITS_NAME, ["countHardLimit", "byteHardLimit"]),
        read(path, USAGE_NAME, ["count", "bytes"]),
      ]);
      for (const unit of UNITS) if (limit[unit] < 0 || used[unit] < 0) limit[unit] = Infinity;
      const name = `the hard quota of '${path}'`;
      quotas.set(path, { path, name, isTenants: false, limit, used, ...untouched() });
    }
    return names
      .filter((name) => name !== LIMITS_NAME && name !== USAGE_NAME)
      .map((name) => `${path}/${name}`)
      .filter((child) => overlap(child, root));
  };
  const walked = await orNull(Array.fromAsync(walkSubtree([""], visit)), "noAuth");
  return walked && quotas;
}

/** Returns whether the servers accept the whole plan; null if the rehearsal does not show that. */
async function rehearse({ client, root }: Target, demand: Demand): Promise<boolean | null> {
  const { ops, isWhole } = demand.rehearsal();
  const path = joinPath(root, PROTECTION_PROBE);
  try {
    await client.multi([...ops, { type: "check", path, version: 2 ** 31 - 1 }]);
  } catch (error) {
    if (!(error instanceof ZkError)) throw error;
    if (error.code === "quotaExceeded") return false;
    if (error instanceof MultiError && error.failedIndex === ops.length && isWhole) return true;
  }
  return null;
}

function refusal({ root }: Target, quota: Quota | undefined): SubtreeError {
  const unit = quota && excessOf(quota);
  const reason =
    quota && unit
      ? `it needs ${formatCount(quota.needed[unit])} ${unit}, and ${quota.name} allows ` +
        formatCount(quota.limit[unit])
      : "it would exceed a quota, or the servers' memory";
  const problem = `Cannot write '${root}': ${reason}. Raise the quota, or delete other znodes`;
  const isForCounter = quota && unit && roomOf(quota, unit) >= 0;
  const advice = ". The result fits, but not the child that raises a counter: see --no-counters";
  return new SubtreeError("quota", problem, isForCounter ? { advice } : {});
}
