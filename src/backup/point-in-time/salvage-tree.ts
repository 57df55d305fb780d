/**
 * Last resort (`--force`): rebuilds a tree from whatever is readable, ignoring gaps, corruption and
 * digest mismatches. That state may never have existed; the warnings say what may be missing.
 */
import { formatHex, zxidCounter } from "../../wire/index.ts";
import { UnusableObject, type ArchiveReader } from "../archive/archive-reader.ts";
import { pointOfTxn } from "../archive/log-content.ts";
import type { Manifest } from "../archive/manifest-format.ts";
import { readBaseLog, readSnapshot } from "../archive/read-base.ts";
import { readTransactions } from "../archive/read-history.ts";
import { findKnownEnd, usableBases } from "../archive/recovery-ranges.ts";
import { isTransient } from "../archive/store-failures.ts";
import { formatPoint, type RecoveryPoint } from "../names/recovery-point.ts";
import { isReached, type RecoveryTarget } from "../names/recovery-target.ts";
import type { PointInTimeRecovery } from "./point-in-time-recovery.ts";
import { newRecovery, type Rebuilt } from "./rebuild-tree.ts";

interface Start {
  readonly base: Manifest;
  readonly recovery: PointInTimeRecovery;
  readonly warnings: string[];
}

/** Returns null if no base backup is old enough, or none can be salvaged. */
export async function salvageTree(
  reader: ArchiveReader,
  target: RecoveryTarget,
): Promise<Rebuilt | null> {
  const start = await loadBest(reader, target);
  if (start === null) return null;
  const { base, recovery, warnings } = start;
  let wrong: RecoveryPoint | null = recovery.mismatchCount > 0 ? recovery.point : null;
  // A segment that led to a digest mismatch can still be read.
  await reader.clearBadObjects();
  for await (const { payload, previous } of readTransactions(reader, recovery.point.zxid)) {
    const point = recovery.point;
    const found = pointOfTxn(payload);
    if (previous > point.zxid || (previous < point.zxid && zxidCounter(point.zxid) !== 0)) {
      const hole = `${formatPoint(point)} and ${formatPoint(found)}`;
      warnings.push(`All changes between ${hole} are missing`);
    }
    if (!recovery.take(payload, found, target)) break;
    if (recovery.mismatchCount > 0) wrong ??= found;
  }
  const { point, nextZxid } = recovery;
  if (nextZxid === null) warnings.push(...describeEnd(reader, target, point));
  else if (target.kind !== "time" && warnings.length === 0 && wrong === null) return null;
  if (wrong !== null) {
    const healed = recovery.mismatchCount === 0 ? ", but matches at the end" : "";
    warnings.push(`The tree's digest differs from the leader's at ${formatPoint(wrong)}${healed}`);
  }
  const causes = [...reader.archive.damage.values()].map(({ error }) => error.message);
  const all = [...new Set([...causes, ...warnings])];
  return {
    tree: recovery.tree,
    ...point,
    base,
    isLeaderTime: true,
    isWhole: false,
    warnings: all,
  };
}

/** Loads the newest intact base backup, or else salvages what it can of the newest. */
async function loadBest(reader: ArchiveReader, target: RecoveryTarget): Promise<Start | null> {
  const { archive } = reader;
  const early = archive.bases.filter((base) => isReached(target, base)).toReversed();
  const usable = usableBases(archive).filter((base) => early.includes(base));
  for (const base of usable.toReversed()) {
    const start = await load(reader, base);
    if (start?.warnings.length === 0) return start;
  }
  for (const base of early) {
    const start = await load(reader, base);
    if (start !== null) return start;
  }
  return null;
}

async function load(reader: ArchiveReader, base: Manifest): Promise<Start | null> {
  const { store } = reader;
  const recovery = newRecovery(reader, base);
  const loading = recovery.beginSnapshot();
  const warnings: string[] = [];
  const saveFrom = (loss: () => string) => (error: unknown) => {
    if (!(error instanceof UnusableObject)) throw error;
    if (isTransient(error.damage.error)) throw error.damage.error;
    warnings.push(error.message, loss());
  };
  let count = 0;
  const { sink } = loading;
  await readSnapshot(store, base, {
    session: sink.session.bind(sink),
    acl: sink.acl.bind(sink),
    node: (node) => {
      sink.node(node);
      count += 1;
    },
  }).catch(saveFrom(() => `${count} of its ${base.nodeCount} znodes read, possibly corrupt`));
  if (count === 0) return null;
  loading.finish(base.zxid, null);
  const repairs = `${formatHex(base.zxid)} and ${formatHex(base.exactFrom)}`;
  await readBaseLog(store, base, (payload) => recovery.replay(payload)).catch(
    saveFrom(() => `Some changes between ${repairs} are missing`),
  );
  return { base, recovery, warnings };
}

function describeEnd(
  { archive }: ArchiveReader,
  target: RecoveryTarget,
  point: RecoveryPoint,
): string[] {
  const end = findKnownEnd(archive);
  const isThere = target.kind === "zxid" ? target.zxid === point.zxid : end === point.zxid;
  if (isThere && (target.kind === "zxid" || target.kind === "latest")) return [];
  const known = end > point.zxid ? `: the history reached at least ${formatHex(end)}` : "";
  return [`All changes after ${formatPoint(point)} are missing${known}`];
}
