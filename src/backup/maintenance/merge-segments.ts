/**
 * Merges the small segments in an archive: those of format 1 (0.1.0), of archivers that were
 * stopped, and of several archivers side by side. A segment goes only once another holds all of it.
 */
import { payloadZxid } from "../../wire/index.ts";
import type { Archive } from "../archive/archive.ts";
import { findFork } from "../archive/find-fork.ts";
import { findClockSteps, lastPointOf, pointOfTxn } from "../archive/log-content.ts";
import { openArchive } from "../archive/open-archive.ts";
import { readSegments, type ReadSegment } from "../archive/read-logs.ts";
import { Removal } from "../archive/removal.ts";
import { unpackAll } from "../archive/segment-packs.ts";
import { SegmentRun } from "../archive/segment-run.ts";
import type { Segment } from "../names/object-names-format.ts";
import type { ArchiveStore } from "../stores/store.ts";

/** A segment with this many stored bytes stays as it is. */
const LARGE_BYTES = 256 * 1024;

/** Bounds the memory of a merge, and the copy that it leaves where nothing can be deleted. */
const GROUP_MAX = 3600;

/** Transactions for one segment, and the segments that they came from. */
interface Merger {
  readonly run: SegmentRun;
  readonly parts: Segment[];
}

/** Skips segments that are unreadable, or encrypted for a different set of recipients. */
export async function mergeSegments(store: ArchiveStore, ensemble: string): Promise<void> {
  const archive = await openArchive(store, ensemble);
  if (findFork(archive) !== null) return;
  const removal = new Removal(store);
  for (const group of findGroups(archive)) {
    let merger: Merger | null = null;
    for await (const read of readSegments(store, group)) {
      if (!(await isMergeable(store, read))) continue;
      if (merger !== null && extend(merger, read)) continue;
      await replace(store, ensemble, merger, removal);
      merger = { run: new SegmentRun(read.segment.previous), parts: [] };
      extend(merger, read);
    }
    await replace(store, ensemble, merger, removal);
  }
}

/** Groups the merge candidates. A group ends at a base backup, where `prune` cuts. */
function* findGroups({ segments, bases, damage }: Archive): Generator<Segment[]> {
  const usable = unpackAll(segments.filter(({ name }) => !damage.has(name)));
  let group: Segment[] = [];
  let end = 0n;
  for (let next = usable.next(); next.done !== true;) {
    const segment = next.value;
    next = usable.next();
    const { previous, last, bytes } = segment;
    const overlaps = previous < end || (next.done !== true && next.value.previous < last.zxid);
    if (bytes >= LARGE_BYTES && !overlaps) continue;
    const from = group[0]?.previous ?? 0n;
    const isPastBase = bases.some(({ exactFrom }) => from < exactFrom && exactFrom <= previous);
    if (previous > end || ((isPastBase || group.length >= GROUP_MAX) && last.zxid > end)) {
      if (group.length > 1) yield group;
      group = [];
    }
    group.push(segment);
    if (last.zxid > end) end = last.zxid;
  }
  if (group.length > 1) yield group;
}

/** A name of format 2 must not claim what a segment of format 1 (0.1.0) does not prove. */
async function isMergeable(store: ArchiveStore, read: ReadSegment): Promise<boolean> {
  const { segment, payloads, error } = read;
  if (error !== null || segment.old?.isLinkProven === false) return false;
  if (segment.old !== undefined && findClockSteps(payloads.map(pointOfTxn)).length > 0)
    return false;
  return (await store.hasSameReaders?.(segment.name).catch(() => false)) ?? true;
}

/** Adds a segment if it continues the merger, and agrees with it where both overlap. */
function extend({ run, parts }: Merger, { segment, payloads }: ReadSegment): boolean {
  const { end } = run;
  const shared = payloads.filter((payload) => payloadZxid(payload) <= end);
  const at = run.payloads.findLastIndex((payload) => payloadZxid(payload) <= segment.previous) + 1;
  const agrees = shared.every((payload, index) => run.payloads[at + index]?.equals(payload));
  const lastShared = shared.at(-1);
  const link = lastShared === undefined ? segment.previous : payloadZxid(lastShared);
  const isWithin = shared.length === payloads.length;
  if (!agrees || !(isWithin || link === end) || !run.add(payloads.slice(shared.length))) {
    return false;
  }
  const last = lastPointOf(payloads);
  parts.push({ ...segment, last });
  return true;
}

async function replace(
  store: ArchiveStore,
  ensemble: string,
  merger: Merger | null,
  removal: Removal,
): Promise<void> {
  if (merger === null || merger.parts.length < 2) return;
  const { run, parts } = merger;
  // Delete only strictly shorter segments, so concurrent merges keep each other's result.
  const shorter = parts.filter(
    ({ previous, last }) => previous > run.previous || last.zxid < run.end,
  );
  if (shorter.length === parts.length && !(await run.write(store, ensemble)).isNew) return;
  const names = shorter.map(({ name }) => name);
  const refusal = await removal.removeGroup(names);
  // Some leftovers of earlier merges have holds. Anything more shows a policy.
  if (refusal && (shorter.length === parts.length || removal.keptCount >= GROUP_MAX)) throw refusal;
}
