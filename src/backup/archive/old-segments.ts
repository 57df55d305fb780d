/**
 * Describes the segments of format 1 (0.1.0), whose names give only their first transaction. The
 * rest of the code sees them as it sees those of format 2.
 */
import { toError } from "../../base/index.ts";
import { zxidCounter, zxidEpoch } from "../../wire/index.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";
import { parseOldSegmentName, type Segment } from "../names/object-names-format.ts";
import { inBatches } from "../stores/in-batches.ts";
import type { ArchiveStore, StoredObject } from "../stores/store.ts";
import type { Archive, BadObject } from "./archive.ts";
import {
  findClockSteps,
  isKeyMissing,
  lastPointOf,
  misplaced,
  pointOfTxn,
  readLog,
} from "./log-content.ts";

interface Content {
  readonly last: RecoveryPoint;
  readonly turns: readonly RecoveryPoint[];
}

/** What was read of each segment, by its name. */
export type OldContents = Map<string, Content>;

export interface OldSegmentOptions {
  /**
   * With it, each segment is read, once. Without it, a segment is taken to reach up to the next
   * one, unless a base backup or a new epoch lies between them. That is enough for a status, but
   * not to choose a recovery point.
   */
  readonly oldContents?: OldContents;
}

interface Named {
  readonly name: string;
  readonly first: RecoveryPoint;
}

/** @param archive has the bases, and the segments of format 2. */
export async function describeOldSegments(
  store: ArchiveStore,
  archive: Archive,
  objects: readonly StoredObject[],
  { oldContents }: OldSegmentOptions,
): Promise<{ readonly segments: Segment[]; readonly damage: BadObject[] }> {
  const named = objects.flatMap(({ name }): Named[] => {
    const first = parseOldSegmentName(name);
    return first === null ? [] : [{ name, first }];
  });
  const contents = oldContents ?? guessContents(named, archive);
  const damage: BadObject[] = [];
  const unread = named.filter(({ name }) => !contents.has(name));
  await inBatches(unread, async ({ name, first }) => {
    try {
      contents.set(name, await readContent(store, name));
    } catch (error) {
      damage.push({ name, zxid: first.zxid, error: toError(error) });
    }
  });
  const ends = [
    ...archive.bases.map(({ exactFrom }) => exactFrom),
    ...archive.segments.map(({ last }) => last.zxid),
  ];
  let reached = 0n;
  const segments = named.map(({ name, first }): Segment => {
    const { last, turns } = contents.get(name) ?? { last: first, turns: [] };
    const link = findLink(first.zxid, reached, ends, archive.logFrom);
    reached = last.zxid;
    const old = { isLinkProven: link === first.zxid - 1n, turns };
    return { name, first, last, previous: link, bytes: 0, old };
  });
  return { segments, damage };
}

/** Returns the zxid before `first`. At the start of an epoch, that is the newest one known. */
function findLink(
  first: bigint,
  reached: bigint,
  ends: readonly bigint[],
  logFrom: bigint,
): bigint {
  if (zxidCounter(first) !== 1) return first - 1n;
  const known = [reached, ...ends].filter((zxid) => zxid < first);
  const newest = known.reduce((left, right) => (left > right ? left : right), 0n);
  return newest === 0n || newest < logFrom ? first - 1n : newest;
}

function guessContents(named: readonly Named[], { bases, segments }: Archive): OldContents {
  const contents: OldContents = new Map();
  const breaks = [
    ...bases.map(({ exactFrom }) => exactFrom),
    ...segments.map(({ first }) => first.zxid),
  ];
  for (const [index, { name, first }] of named.entries()) {
    const next = named[index + 1]?.first.zxid;
    if (next === undefined || next <= first.zxid) continue;
    if (zxidEpoch(next) !== zxidEpoch(first.zxid)) continue;
    if (breaks.some((zxid) => first.zxid <= zxid && zxid < next)) continue;
    contents.set(name, { last: { zxid: next - 1n, timeMs: first.timeMs }, turns: [] });
  }
  return contents;
}

async function readContent(store: ArchiveStore, name: string): Promise<Content> {
  try {
    const payloads = await readLog(store, name);
    const points = payloads.map(pointOfTxn);
    const [first] = points;
    if (first?.zxid !== parseOldSegmentName(name)?.zxid) {
      throw misplaced(store, name);
    }
    return { last: lastPointOf(payloads), turns: findClockSteps(points) };
  } catch (error) {
    const last = isKeyMissing(error) ? ((await store.readEnd?.(name)) ?? null) : null;
    if (last === null) throw error;
    return { last, turns: [] };
  }
}
