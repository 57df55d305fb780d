/**
 * Reads the parts of a history that a time range touches, for all commands that search one. What
 * happened outside the range is looked up only at a bounded cost, unless the result depends on it.
 */
import { NodeKind, nodeKind } from "../../tree/index.ts";
import { OpCode, type DecodedTxn } from "../../wire/index.ts";
import { compareZxids } from "../names/recovery-point.ts";
import type { EphemeralNodes } from "./ephemeral-nodes.ts";
import type { TimeRange } from "./filter-txn.ts";
import { WHOLE, type History, type HistoryFaults, type HistoryPart } from "./history.ts";
import type { HistorySnapshot } from "./history.ts";

/** A lookup outside the range may read this much, however small the range is. */
const LOOKUP_BYTES = 2 * 1024 * 1024;
/** Opening a part takes as long as reading this much. */
const PART_BYTES_MIN = 16 * 1024;

export interface RangeReader {
  /** Takes the next transaction, which may be a little outside the range. */
  add(decoded: DecodedTxn): Promise<void> | undefined;
  /** If the reader follows the ephemeral znodes, it is also told those from before the range. */
  readonly ephemerals?: EphemeralNodes | undefined;
  /** Whether it needs them for more than session ends that do not list their znodes. */
  readonly wantsOwners?: boolean;
  /** The time that it also wants on each side of the range, as far as that is cheap. */
  readonly marginMs?: number;
}

export interface RangeRead extends HistoryFaults {
  readonly partCount: number;
  /** The parts on both sides that were not read, in zxid order. */
  readonly earlier: readonly HistoryPart[];
  readonly later: readonly HistoryPart[];
}

export async function readRange(
  history: History,
  range: TimeRange,
  reader: RangeReader,
): Promise<RangeRead> {
  const { ephemerals, wantsOwners = false, marginMs = 0 } = reader;
  const parts = await history.listParts();
  const { since = -Infinity, until = Infinity } = range;
  const [first, end] = findIndexes(parts, range);
  const bytesMax = Math.max(LOOKUP_BYTES, costOf(parts.slice(first, end)));
  const before = parts.slice(0, first).reverse();
  const from = first - countWhile(before, ({ toMs }) => toMs >= since - marginMs, bytesMax);
  const after = parts.slice(end);
  const to = end + countWhile(after, ({ fromMs }) => fromMs <= until + marginMs, bytesMax);
  const earlier = parts.slice(0, from);
  const later = parts.slice(to);
  const span = { after: earlier.at(-1)?.upTo ?? WHOLE.after, upTo: later[0]?.after };
  const start = parts[from]?.after ?? span.after;
  const snapshots = ephemerals === undefined ? [] : await history.listSnapshots();
  const snapshot = snapshots.findLast(({ zxid }) => zxid <= start);
  let lacksOwners = snapshot !== undefined || earlier.length > 0;
  const loadOwners = async (upTo: bigint): Promise<void> => {
    lacksOwners = false;
    if (ephemerals !== undefined) await loadEphemerals(history, snapshot, upTo, ephemerals);
  };
  const leadIn = earlier.filter(({ upTo = 0n }) => upTo > (snapshot?.zxid ?? 0n));
  const isCheap = (snapshot?.bytes ?? 0) + costOf(leadIn) <= bytesMax;
  if (wantsOwners && lacksOwners && isCheap) await loadOwners(span.after);
  const faults = await history.read(span, (decoded) => {
    const { header, txn } = decoded;
    const needsOwners = txn.type === OpCode.closeSession && txn.paths === null;
    if (!lacksOwners || !needsOwners) return reader.add(decoded);
    return loadOwners(header.zxid - 1n).then(() => reader.add(decoded));
  });
  return { ...faults, partCount: to - from, earlier, later };
}

/** Returns the indexes of the first part to read, and of the one after the last. */
function findIndexes(parts: readonly HistoryPart[], range: TimeRange): [number, number] {
  const { since = -Infinity, until = Infinity } = range;
  // A clock may have gone back, so the times are not sorted.
  const first = parts.findIndex(({ toMs }) => toMs >= since);
  const last = parts.findLastIndex(({ fromMs }) => fromMs <= until);
  // The nearest part of an empty range shows the user where the history begins or ends.
  const from = first === -1 ? Math.max(0, parts.length - 1) : first;
  return [from, Math.max(from, last) + 1];
}

/** Counts the leading parts that are wanted, until they cost `bytesMax`. */
function countWhile(
  parts: readonly HistoryPart[],
  isWanted: (part: HistoryPart) => boolean,
  bytesMax: number,
): number {
  let bytes = 0;
  for (const [index, part] of parts.entries()) {
    if (bytes >= bytesMax || !isWanted(part)) return index;
    bytes += costOf([part]);
  }
  return parts.length;
}

/** Replaces the content of `ephemerals` with the ephemeral znodes after the transaction `upTo`. */
async function loadEphemerals(
  history: History,
  snapshot: HistorySnapshot | undefined,
  upTo: bigint,
  ephemerals: EphemeralNodes,
): Promise<void> {
  const after = snapshot?.zxid ?? WHOLE.after;
  const found: { path: string; owner: bigint; czxid: bigint }[] = [];
  const isWhole = await snapshot?.visit(({ path, stat: { ephemeralOwner: owner, czxid } }) => {
    if (nodeKind(owner) === NodeKind.ephemeral && czxid <= after)
      found.push({ path, owner, czxid });
  });
  found.sort((left, right) => compareZxids(left.czxid, right.czxid));
  ephemerals.clear();
  if (isWhole === true) for (const { path, owner } of found) ephemerals.add(path, owner);
  if (upTo <= after) return;
  await history.read({ after, upTo }, (decoded) => {
    ephemerals.apply(decoded);
    return true;
  });
}

/**
 * Reads some parts outside a range, in the given order, until `visit` returns false. It reads the
 * first one whatever its size.
 */
export async function lookUp(
  history: History,
  parts: readonly HistoryPart[],
  visit: (decoded: DecodedTxn) => boolean,
): Promise<void> {
  const at = { bytes: 0, isWanted: true };
  for (const part of parts) {
    await history.read(part, (decoded) => (at.isWanted = visit(decoded)));
    at.bytes += costOf([part]);
    if (!at.isWanted || at.bytes >= LOOKUP_BYTES) return;
  }
}

function costOf(parts: readonly HistoryPart[]): number {
  return parts.reduce((sum, { bytes }) => sum + Math.max(bytes, PART_BYTES_MIN), 0);
}
