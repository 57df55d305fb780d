/** One history in a store: base backups, segments, progress records and known corruption. */
import type { ProgressRecord, Segment } from "../names/object-names-format.ts";
import type { Manifest } from "./manifest-format.ts";
import { isolate } from "./segment-packs.ts";

/** An object that cannot be used. It may be only unavailable: see `requireAvailable()`. */
export interface BadObject {
  readonly name: string;
  /** Where in the history it belongs. The history has reached this zxid. */
  readonly zxid: bigint;
  readonly error: Error;
}

export interface Archive {
  /** The name of the history's directory. */
  readonly ensemble: string;
  /** In zxid order. Both lists include corrupt objects, and segments may overlap. */
  readonly bases: readonly Manifest[];
  /** With packs. None of them contains a corrupt object, or reaches across a base backup. */
  readonly segments: readonly Segment[];
  readonly notes: readonly ProgressRecord[];
  /** By the name of the object. */
  readonly damage: ReadonlyMap<string, BadObject>;
  /** The log may lack transactions up to this zxid, because they were removed. */
  readonly logFrom: bigint;
  /** When the last successful restore test began; null if there was none. */
  readonly verifiedMs: number | null;
  /** Whether the listing omits everything older than the first of `bases`. */
  readonly isPart: boolean;
}

/** Returns the archive with further objects that cannot be used. */
export function withBadObjects(archive: Archive, found: readonly BadObject[]): Archive {
  const damage = new Map(archive.damage);
  for (const each of found) damage.set(each.name, each);
  const zxids = found.map(({ zxid }) => zxid);
  return { ...archive, damage, segments: isolate(archive.segments, zxids) };
}

/** Returns the latest time of any transaction up to `zxid`, as far as known. */
export function latestTimeUpTo({ bases, segments }: Archive, zxid: bigint): number {
  const earlier = bases.filter(({ exactFrom }) => exactFrom <= zxid);
  const times = earlier.map(({ lineage, timeMs }) => lineage?.latestMs ?? timeMs);
  for (const { last, old } of segments) {
    for (const each of [last, ...(old?.turns ?? [])]) {
      if (each.zxid <= zxid) times.push(each.timeMs);
    }
  }
  return times.reduce((left, right) => Math.max(left, right), 0);
}

/** Whether the listing has this segment, which holds `zxid`. */
export function hasSegment({ segments }: Archive, name: string, zxid: bigint): boolean {
  return isolate(segments, [zxid]).some((segment) => segment.name === name);
}
