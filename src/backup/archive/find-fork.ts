/**
 * Detects that two ensembles have written to one history. Archivers prevent this, unless a disk
 * clone is indistinguishable from the original. Format 1 (0.1.0) archivers did not.
 */
import { zxidCounter } from "../../wire/index.ts";
import { formatPoint, compareZxids, type RecoveryPoint } from "../names/recovery-point.ts";
import type { Segment } from "../names/object-names-format.ts";
import type { Archive } from "./archive.ts";
import { findKnownPoints, pointOfBase } from "./recovery-ranges.ts";

/** Two recovery points that cannot belong to the same history. */
export interface Fork {
  readonly left: RecoveryPoint;
  readonly right: RecoveryPoint;
}

export function findFork(archive: Archive): Fork | null {
  return findContradiction(archive) ?? findBackdatedBase(archive);
}

export function describeFork({ ensemble }: Archive, { left, right }: Fork): string {
  const points = `${formatPoint(left)} and ${formatPoint(right)} have diverged`;
  return `Two ensembles have written to '${ensemble}': ${points}`;
}

/** Whether a transaction conflicts with the zxids and times in a format 2 segment's name. */
function contradicts({ previous, first, last }: Segment, { zxid, timeMs }: RecoveryPoint): boolean {
  // The start of an epoch is a recovery point, but no transaction.
  if (zxid <= previous || zxid > last.zxid || zxidCounter(zxid) === 0) return false;
  if (zxid < first.zxid) return true;
  if (zxid === first.zxid) return timeMs !== first.timeMs;
  if (zxid === last.zxid) return timeMs !== last.timeMs;
  return timeMs < first.timeMs || timeMs > last.timeMs;
}

export function findContradiction({
  bases,
  segments,
  notes,
}: Pick<Archive, "bases" | "segments" | "notes">): Fork | null {
  const named = segments.filter(({ old }) => old === undefined);
  const others = [...bases.filter((base) => base.isLeaderTime).map(pointOfBase), ...notes];
  // Newest first. Notes accumulate where the archiver may not delete.
  others.sort((left, right) => compareZxids(right.zxid, left.zxid));
  // Segments are sorted by `previous`, so each is compared with only a few others.
  let open: Segment[] = [];
  for (const segment of named) {
    open = open.filter(({ last }) => last.zxid > segment.previous);
    others.length = others.findLastIndex(({ zxid }) => zxid > segment.previous) + 1;
    const within = others.slice(others.findLastIndex(({ zxid }) => zxid > segment.last.zxid) + 1);
    const pairs = [
      ...open.flatMap((other) => [
        [other, segment.first] as const,
        [other, segment.last] as const,
        [segment, other.first] as const,
        [segment, other.last] as const,
      ]),
      ...within.map((point) => [segment, point] as const),
    ];
    const found = pairs.find(([piece, point]) => contradicts(piece, point));
    if (found !== undefined) return { left: found[0].first, right: found[1] };
    open.push(segment);
  }
  return null;
}

/** Finds a base backup that no segment leads to, and that is dated before its predecessor. */
function findBackdatedBase(archive: Archive): Fork | null {
  const known = findKnownPoints(archive);
  for (const base of archive.bases) {
    const { exactFrom, timeMs, lineage } = base;
    if (
      archive.segments.some(({ previous, last }) => previous < exactFrom && exactFrom <= last.zxid)
    ) {
      continue;
    }
    // Its writer has proven that it continues all up to `follows`, whatever the clocks did.
    const left = known.findLast(({ zxid }) => zxid < exactFrom);
    const isProven = left === undefined || left.zxid <= (lineage?.follows ?? 0n);
    if (!isProven && left.timeMs > timeMs) return { left, right: pointOfBase(base) };
  }
  return null;
}
