/**
 * The names of the objects in an archive. Each history has a directory of its own:
 *
 *     <history>/history.json                 the servers that started it
 *     <history>/continues.json               the earlier histories that it continues
 *     <history>/base/<point>/                a base backup, begun at that time:
 *         snapshot.<zxid>.zst                    all data: ZooKeeper's snapshot, compressed
 *         log.<zxid>.zst                         the transactions that make the snapshot exact
 *         manifest.json                          written last: without it there is no base
 *     <history>/log/<first>_<last>_<previous zxid>_<bytes>.zst
 *                                            a segment: ZooKeeper's log, compressed
 *     <history>/seen/<point>_<time>.json     progress record: no later transaction until <time>
 *     <history>/unneeded/<ms>.json           objects that can be removed some time after this one
 *     <history>/verified/<ms>.json           start time of the last successful restore test
 *     <history>/pruned/<zxid>.json           the zxid from which the log is complete
 *     <history>/pinned/<zxid>.json           only a run with a pin file may prune this base
 *
 * A point is `<zxid>-<time>`. Zxids have 16 hexadecimal digits, so names sort as history does. The
 * names of segments tell all that a plan needs: holes, overlaps, and clocks that went back.
 *
 * Format 1 (0.1.0) named a segment `<first>.zst`. Nothing reads its `next.json` and `restored/`.
 */
import type { RecoveryPoint } from "./recovery-point.ts";

/** A piece of the log. In format 2, its times never go back. */
export interface Segment {
  readonly name: string;
  readonly first: RecoveryPoint;
  readonly last: RecoveryPoint;
  /** Zxid of the transaction before the first one, or of the base that it continues. */
  readonly previous: bigint;
  /** Length of its content; 0 if it is not known. */
  readonly bytes: number;
  /** Set if it is no object, but stands for several: see `segment-packs.ts`. */
  readonly pack?: { readonly count: number; readonly names: Uint8Array };
  /** Set for format 1 (0.1.0), whose names give only the first transaction. */
  readonly old?: {
    /** False at the start of an epoch: the end of the epoch before may be missing. */
    readonly isLinkProven: boolean;
    /** The transactions on both sides of each place where the clock went back. */
    readonly turns: readonly RecoveryPoint[];
  };
}

/** A progress record: the last transaction that an archiver stored. */
export interface ProgressRecord extends RecoveryPoint {
  readonly name: string;
  /** Up to this time of the leader's clock, no transaction followed. */
  readonly untilMs: number;
}

const TIME = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d\.\d{3})Z$/u;
const ZXID = /^[0-9a-f]{16}$/u;
const BASE = /^([^/]+\/base\/([^/]+)\/)(manifest\.json|(?:snapshot|log)\.[0-9a-f]{1,16}\.zst)$/u;

/** Whether a directory at the top of a store can be that of a history. */
export function isHistoryName(folder: string): boolean {
  return /^[\w.-]+(?:~\d+)?$/u.test(folder);
}

/** Whether this is a valid directory name in an archive. */
export function isFolderName(name: string): boolean {
  const [history = "", ...below] = name.split("/");
  const inner =
    /^(?:log|seen|restored|unneeded|verified|pruned|pinned|base(?:\/[0-9a-f]{16}-[^/]+)?)?$/u;
  return isHistoryName(history) && inner.test(below.join("/"));
}

export function originName(ensemble: string): string {
  return `${ensemble}/history.json`;
}

export function successionName(ensemble: string): string {
  return `${ensemble}/continues.json`;
}

export function segmentName(ensemble: string, segment: Omit<Segment, "name">): string {
  const { first, last, previous, bytes } = segment;
  return `${ensemble}/log/${stem(first)}_${stem(last)}_${hex(previous)}_${bytes}.zst`;
}

/** Returns the name after which a listing has the segments that begin at `zxid` or later. */
export function segmentsFrom(ensemble: string, zxid: bigint): string {
  return `${ensemble}/log/${hex(zxid)}`;
}

/** Returns the segment that a name of format 2 stands for; null for any other object. */
export function parseSegmentName(name: string): Segment | null {
  const [from = "", to = "", previous = "", bytes = "", ...rest] = fieldsOf(name, "log", ".zst");
  const first = parseStem(from);
  const last = parseStem(to);
  if (first === null || last === null || rest.length > 0) return null;
  if (!ZXID.test(previous) || !/^\d{1,15}$/u.test(bytes)) return null;
  const segment = { name, first, last, previous: BigInt(`0x${previous}`), bytes: Number(bytes) };
  return segment.previous < first.zxid && first.zxid <= last.zxid ? segment : null;
}

/** Returns the first transaction of a segment of format 1 (0.1.0); null for any other object. */
export function parseOldSegmentName(name: string): RecoveryPoint | null {
  const [first = "", ...rest] = fieldsOf(name, "log", ".zst");
  return rest.length === 0 ? parseStem(first) : null;
}

/** Returns the directory of a base backup, with a slash at its end. */
export function baseFolder(ensemble: string, zxid: bigint, beginMs: number): string {
  return `${ensemble}/base/${stem({ zxid, timeMs: beginMs })}/`;
}

/** What the name of a manifest or a part tells about its base. */
export interface BaseName {
  readonly manifest: string;
  readonly zxid: bigint;
  /** When the base was begun, by its writer's clock. */
  readonly beginMs: number;
}

/** Returns null for an object that belongs to no base. */
export function parseBaseName(name: string): BaseName | null {
  const [, folder, base = ""] = BASE.exec(name) ?? [];
  const begin = parseStem(base);
  if (begin === null) return null;
  return { manifest: `${folder}manifest.json`, zxid: begin.zxid, beginMs: begin.timeMs };
}

export function isManifestName(name: string): boolean {
  return parseBaseName(name)?.manifest === name;
}

export function seenName(ensemble: string, note: Omit<ProgressRecord, "name">): string {
  return `${ensemble}/seen/${stem(note)}_${timeText(note.untilMs)}.json`;
}

export function parseSeenName(name: string): ProgressRecord | null {
  const [seen = "", until = "", ...rest] = fieldsOf(name, "seen", ".json");
  const point = parseStem(seen);
  const untilMs = parseTimeText(until);
  if (point === null || untilMs === null || rest.length > 0) return null;
  return { name, ...point, untilMs };
}

export function markName(ensemble: string, timeMs: number): string {
  return `${ensemble}/unneeded/${timeMs}.json`;
}

/** Returns the time of a list of unneeded objects, in ms; null for any other object. */
export function parseMarkName(name: string): number | null {
  const timeMs = /^[^/]+\/unneeded\/(\d+)\.json$/u.exec(name)?.[1];
  return timeMs === undefined ? null : Number(timeMs);
}

export function verifiedName(ensemble: string, timeMs: number): string {
  return `${ensemble}/verified/${timeMs}.json`;
}

/** Returns the time of a successful restore test, in ms; null for any other object. */
export function parseVerifiedName(name: string): number | null {
  const timeMs = /^[^/]+\/verified\/(\d+)\.json$/u.exec(name)?.[1];
  return timeMs === undefined ? null : Number(timeMs);
}

export function prunedName(ensemble: string, zxid: bigint): string {
  return `${ensemble}/pruned/${hex(zxid)}.json`;
}

/** Returns the zxid from which the log is complete; null for any other object. */
export function parsePrunedName(name: string): bigint | null {
  return parseZxidNote(name, "pruned");
}

export function pinnedName(ensemble: string, zxid: bigint): string {
  return `${ensemble}/pinned/${hex(zxid)}.json`;
}

/** Returns the zxid of a pinned base backup; null for any other object. */
export function parsePinnedName(name: string): bigint | null {
  return parseZxidNote(name, "pinned");
}

function parseZxidNote(name: string, folder: string): bigint | null {
  const [zxid = "", ...rest] = fieldsOf(name, folder, ".json");
  return ZXID.test(zxid) && rest.length === 0 ? BigInt(`0x${zxid}`) : null;
}

const PARSERS = [
  parseBaseName,
  parseSegmentName,
  parseOldSegmentName,
  parseSeenName,
  parseMarkName,
  parseVerifiedName,
  parsePrunedName,
  parsePinnedName,
];

/** Whether this is a valid object name in an archive. */
export function isObjectName(name: string): boolean {
  return (
    PARSERS.some((parse) => parse(name) !== null) ||
    /^[^/]+\/(?:history|continues|next|restored\/[0-9a-f]{8})\.json$/u.test(name)
  );
}

/** Splits an object name in the given subdirectory into fields; empty for any other object. */
function fieldsOf(name: string, folder: string, ending: string): string[] {
  const [, found, file = "", ...rest] = name.split("/");
  const isThere = found === folder && rest.length === 0 && file.endsWith(ending);
  return isThere ? file.slice(0, -ending.length).split("_") : [];
}

function stem({ zxid, timeMs }: RecoveryPoint): string {
  return `${hex(zxid)}-${timeText(timeMs)}`;
}

function parseStem(text: string): RecoveryPoint | null {
  const [zxid = "", time = "", ...rest] = text.split("-");
  const timeMs = parseTimeText(time);
  if (!ZXID.test(zxid) || timeMs === null || rest.length > 0) return null;
  return { zxid: BigInt(`0x${zxid}`), timeMs };
}

function hex(zxid: bigint): string {
  return zxid.toString(16).padStart(16, "0");
}

function timeText(timeMs: number): string {
  return new Date(timeMs).toISOString().replaceAll(/[-:]/gu, "");
}

function parseTimeText(text: string): number | null {
  const timeMs = TIME.test(text) ? Date.parse(text.replace(TIME, "$1-$2-$3T$4:$5:$6Z")) : NaN;
  return Number.isNaN(timeMs) ? null : timeMs;
}
