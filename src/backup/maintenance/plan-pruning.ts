/** Decides which archive objects the retention policy no longer needs. */
import { isFuture } from "../../base/index.ts";
import { latestTimeUpTo, type Archive } from "../archive/archive.ts";
import { beginOf, objectsOf, type Manifest } from "../archive/manifest-format.ts";
import { findKnownEnd, usableBases } from "../archive/recovery-ranges.ts";
import { parseBaseName } from "../names/object-names-format.ts";
import { findPinned, type Pin } from "./pins.ts";

/** The retention policy. The newest base backup is kept unless its history has expired. */
export interface Retention {
  /** Length of the recovery window; null keeps everything since the newest base backup. */
  readonly keepMs: number | null;
  /** Keeps the first base backup of this many recent UTC days, weeks and months that have one. */
  readonly daily: number;
  readonly weekly: number;
  readonly monthly: number;
  /** Histories that are known to have ended. Only these expire. @default none */
  readonly former?: readonly string[];
  /** The file with the pins, which each run reads again. @default those that the archive records */
  readonly pinFile?: string | undefined;
}

export interface PruningPlan {
  /** The unneeded objects, in the order in which to remove them. */
  readonly names: readonly string[];
  /** The oldest base whose log stays. */
  readonly needed: Manifest;
}

const DAY_MS = 86_400_000;
/** Day 0 of Unix time was a Thursday, and weeks begin on Monday. */
const DAYS_BEFORE_THURSDAY = 3;

/** Returns null if everything stays. */
export function planPruning(
  archive: Archive,
  retention: Retention,
  nowMs: number,
  pins: readonly Pin[] = [],
): PruningPlan | null {
  const { keepMs } = retention;
  const keepFromMs = keepMs === null ? Infinity : nowMs - keepMs;
  const bases = usableBases(archive);
  const newest = bases.at(-1);
  // Without new base backups something is wrong, and the old ones may be all that is left.
  const isStale = newest === undefined || (keepMs !== null && newest.timeMs < keepFromMs);
  if (isStale && !isFormer(archive, retention)) return null;
  const needed = bases.findLast((base) => isOlder(archive, base, keepFromMs));
  if (needed === undefined) return null;
  // A base dated in the future must not displace another. It stays too: this clock may be behind.
  const past = bases.filter(({ timeMs }) => !isFuture(timeMs, nowMs));
  const keptOf = (some: Manifest[]) => periodsOf(retention).flatMap((of) => firstOfEach(some, of));
  const kept = new Set([...[bases, past].flatMap(keptOf), ...findPinned(archive, pins)]);
  const oldBases = archive.bases.slice(0, archive.bases.indexOf(needed));
  // The newest segment stays, because an archiver of format 1 (0.1.0) may have left no other proof.
  const oldSegments = archive.segments
    .slice(0, -1)
    .filter(({ last }) => last.zxid <= needed.exactFrom)
    .map(({ name }) => name);
  // From the newest on, so that a run that is stopped leaves no segment without its base.
  const parts = oldBases.filter((base) => !kept.has(base)).flatMap(objectsOf);
  return { names: [...oldSegments.toReversed(), ...parts], needed };
}

/** The time now, by this machine's clock and by the leader's. Either may be wrong. */
interface Clocks {
  readonly earlierMs: number;
  /** Infinity if the leader's time is unknown. */
  readonly laterMs: number;
}

/** Whether a former history has ended before all the times that the retention keeps. */
export function isExpired(archive: Archive, retention: Retention, clocks: Clocks): boolean {
  const { keepMs } = retention;
  if (keepMs === null || !isFormer(archive, retention)) return false;
  // A wrong clock must not expire anything early: take the latest end, and the earliest now.
  const endMs = latestSignOfLife(archive, clocks);
  const nowMs = clocks.earlierMs;
  const isBeforeWindow = endMs < nowMs - keepMs;
  const isBeforePeriods = periodsOf(retention).every(
    ({ count, numberOf }) => numberOf(endMs) <= numberOf(nowMs) - count,
  );
  return isBeforeWindow && isBeforePeriods;
}

/** Returns the latest time in a history, by the clock of any of its leaders or archivers. */
function latestSignOfLife(archive: Archive, { laterMs }: Clocks): number {
  const lastTxnMs = latestTimeUpTo(archive, findKnownEnd(archive));
  const notedMs = archive.notes.map(({ untilMs }) => untilMs);
  const corruptBeginsMs = [...archive.damage.keys()].map(
    (name) => parseBaseName(name)?.beginMs ?? 0,
  );
  // An archiver's clock names each base backup. One that is ahead of both clocks was wrong.
  const beginsMs = [...archive.bases.map(beginOf), ...corruptBeginsMs].filter(
    (beginMs) => !isFuture(beginMs, laterMs),
  );
  return [...notedMs, ...beginsMs].reduce((left, right) => Math.max(left, right), lastTxnMs);
}

function isFormer({ ensemble }: Archive, { former = [] }: Retention): boolean {
  return former.includes(ensemble);
}

/** Whether a base backup and everything before it predate a time. Tolerates one wrong clock. */
function isOlder(archive: Archive, base: Manifest, timeMs: number): boolean {
  if (base.timeMs > timeMs) return false;
  return beginOf(base) <= timeMs || latestTimeUpTo(archive, base.exactFrom) <= timeMs;
}

/** Days, weeks or months: how many to keep, and the period number of a timestamp. */
interface Periods {
  readonly count: number;
  readonly numberOf: (timeMs: number) => number;
}

function periodsOf({ daily, weekly, monthly }: Retention): Periods[] {
  const dayOf = (timeMs: number): number => Math.floor(timeMs / DAY_MS);
  const weekOf = (timeMs: number): number => Math.floor((dayOf(timeMs) + DAYS_BEFORE_THURSDAY) / 7);
  const monthOf = (timeMs: number): number => {
    const date = new Date(timeMs);
    return date.getUTCFullYear() * 12 + date.getUTCMonth();
  };
  return [
    { count: daily, numberOf: dayOf },
    { count: weekly, numberOf: weekOf },
    { count: monthly, numberOf: monthOf },
  ];
}

/** Returns the first base of each of the newest periods that have one. */
function firstOfEach(bases: readonly Manifest[], { count, numberOf }: Periods): Manifest[] {
  const firsts = new Map<number, Manifest>();
  for (const base of bases) {
    if (!firsts.has(numberOf(base.timeMs))) firsts.set(numberOf(base.timeMs), base);
  }
  return count === 0 ? [] : [...firsts.values()].slice(-count);
}
