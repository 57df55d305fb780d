/**
 * Keeps long listings small. Where segments cannot be deleted, none are merged, and a week leaves
 * 604,800. A pack stands for consecutive segments as the one that merging would make of them, and
 * holds their names compressed. Plans treat it as a segment; reads and deletions unpack it.
 */
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { assertDefined } from "../../base/index.ts";
import { parseSegmentName, segmentName, type Segment } from "../names/object-names-format.ts";
import { compareZxids, type RecoveryPoint } from "../names/recovery-point.ts";

/** A listing is packed above `looseMax` segments, except for its newest `looseMin`. */
export const PACKING = { looseMax: 4000, looseMin: 1000, size: 1000 };

interface Run {
  readonly parts: Segment[];
  last: RecoveryPoint;
}

export function compareSegments(left: Segment, right: Segment): number {
  return (
    compareZxids(left.previous, right.previous) || compareZxids(right.last.zxid, left.last.zxid)
  );
}

/** @param objects of format 2 and without a fork, in the order of their names. */
export function packSegments(objects: readonly Segment[]): Segment[] {
  const runs: Run[] = [];
  for (const segment of objects) {
    const run = runs.at(-1);
    if (run === undefined || !fits(run, segment)) {
      runs.push({ parts: [segment], last: segment.last });
      continue;
    }
    run.parts.push(segment);
    if (segment.last.zxid > run.last.zxid) run.last = segment.last;
  }
  return runs.map((run) => (run.parts.length === 1 ? run.parts[0]! : packOf(run)));
}

/** A pack has no hole, and its times never go back. The segments of two archivers may overlap. */
function fits({ parts, last }: Run, { previous, first }: Segment): boolean {
  if (parts.length === PACKING.size || previous < parts[0]!.previous) return false;
  return previous < last.zxid || (previous === last.zxid && first.timeMs >= last.timeMs);
}

/** Yields the objects of a chain that hold transactions after `from`, and up to `to`. */
export function objectsBetween(
  chain: readonly Segment[],
  from: bigint,
  to?: bigint,
): IteratorObject<Segment> {
  const isWanted = ({ previous, last }: Segment): boolean =>
    last.zxid > from && previous < (to ?? Infinity);
  return chain.values().filter(isWanted).flatMap(unpack).filter(isWanted);
}

/** Returns the objects that a segment or pack stands for, in order. */
export function unpack(segment: Segment): Segment[] {
  if (segment.pack === undefined) return [segment];
  const names = inflateRawSync(segment.pack.names).toString().split("\n");
  return names.map((name) => assertDefined(parseSegmentName(name), "a pack holds segments"));
}

/** Yields the objects of sorted segments and packs, sorted likewise. */
export function* unpackAll(segments: readonly Segment[]): Generator<Segment> {
  let open: Segment[] = [];
  for (const segment of segments) {
    yield* open.splice(0, open.findLastIndex((one) => one.previous < segment.previous) + 1);
    open = [...open, ...unpack(segment)].sort(compareSegments);
  }
  yield* open;
}

/** Returns the last `count` objects of a chain. */
export function lastObjects(chain: readonly Segment[], count: number): Segment[] {
  let objects: Segment[] = [];
  for (let at = chain.length - 1; at >= 0 && objects.length < count; at--)
    objects = [...unpack(chain[at]!), ...objects];
  return objects.slice(-count);
}

/** Takes the objects that hold one of these zxids out of their packs. */
export function isolate(
  segments: readonly Segment[],
  zxids: readonly bigint[],
): readonly Segment[] {
  if (segments.every(({ pack }) => pack === undefined)) return segments;
  const split = (segment: Segment): Segment[] => {
    const within = segment.pack === undefined ? [] : zxids.filter((zxid) => spans(segment, zxid));
    if (within.length === 0) return [segment];
    const { alone = [], rest = [] } = Object.groupBy(unpack(segment), (one) =>
      within.some((zxid) => spans(one, zxid)) ? "alone" : "rest",
    );
    return [...alone, ...packSegments(rest)];
  };
  return segments.flatMap(split).sort(compareSegments);
}

function spans({ previous, last }: Segment, zxid: bigint): boolean {
  return previous < zxid && zxid <= last.zxid;
}

function packOf({ parts, last }: Run): Segment {
  const { first, previous } = parts[0]!;
  const whole = { first, last, previous, bytes: parts.reduce((sum, { bytes }) => sum + bytes, 0) };
  const text = parts.map(({ name }) => name).join("\n");
  // A copy, because zlib returns a view of a larger buffer.
  const names = new Uint8Array(deflateRawSync(text, { level: 1 }));
  return { name: segmentName("", whole), ...whole, pack: { count: parts.length, names } };
}
