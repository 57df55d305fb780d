/** Restores all of a history in memory, and names everything that is corrupt or missing. */
import { formatHex } from "../../wire/index.ts";
import { ArchiveReader, UnusableObject } from "../archive/archive-reader.ts";
import { hasSegment, type Archive } from "../archive/archive.ts";
import { describeFork, findFork } from "../archive/find-fork.ts";
import { isKeyMissing } from "../archive/log-content.ts";
import type { Manifest } from "../archive/manifest-format.ts";
import { checkBase } from "../archive/read-base.ts";
import { readSegments } from "../archive/read-logs.ts";
import {
  chainFrom,
  describeGap,
  findGaps,
  findKnownEnd,
  findKnownPoints,
  findRanges,
  pointOfBase,
  usableBases,
  type RecoveryRange,
} from "../archive/recovery-ranges.ts";
import { isUnavailable } from "../archive/store-failures.ts";
import { Replay } from "../point-in-time/rebuild-tree.ts";
import { compareZxids, formatPoint } from "../names/recovery-point.ts";
import type { ArchiveStore } from "../stores/store.ts";

/**
 * Returns a sentence for each problem.
 *
 * @param onGood gets the recovery points from each good base up to the next one.
 * @throws BackupError `usage` if a key is missing, `unavailable` if only reads have failed.
 */
export async function verifyArchive(
  store: ArchiveStore,
  ensemble: string,
  onGood: (range: RecoveryRange) => void,
  warn?: (message: string) => void,
): Promise<string[]> {
  const reader = await ArchiveReader.open(store, ensemble);
  const read = new Set<string>();
  let replay: Replay | undefined;
  const report = (): void => {
    if (replay === undefined) return;
    for (const name of replay.readNames) read.add(name);
    onGood({ from: pointOfBase(replay.base), to: replay.point });
  };
  const load = (base: Manifest): Promise<Replay | undefined> =>
    Replay.begin(reader, base).catch(async (error: unknown) => {
      if (!(error instanceof UnusableObject)) throw error;
      await reader.reject(error.damage);
      return undefined;
    });
  const bases = usableBases(reader.archive);
  for (const [index, base] of bases.entries()) {
    const next = await load(base);
    // Fall back to the previous base, whose tree was freed to make room.
    const again = !next && replay?.hasMismatch === false ? await load(replay.base) : undefined;
    if (again === undefined) report();
    replay = next ?? again;
    const limit = bases[index + 1]?.exactFrom ?? findKnownEnd(reader.archive);
    await reader.withFallback(async (archive) => {
      const target = { kind: "zxid", zxid: limit } as const;
      if (replay?.hasMismatch === false) await replay.advance(archive, { target, limit });
    });
  }
  report();
  await readOthers(reader, read);
  const { damage } = reader.archive;
  if ([...damage.values()].every(({ error }) => isUnavailable(error))) reader.requireAvailable();
  const locked = [...damage.values()].find(({ error }) => isKeyMissing(error));
  if (locked !== undefined && [...damage.values()].every(({ error }) => isKeyMissing(error))) {
    throw locked.error;
  }
  const gaps = findGaps(findRanges(reader.archive), reader.archive.logFrom);
  for (const gap of gaps) warn?.(describeGap(ensemble, gap));
  return findProblems(reader.archive);
}

/** Returns a sentence for each problem that the archive shows so far. */
export function findProblems(archive: Archive): string[] {
  const fork = findFork(archive);
  const damage = [...archive.damage.values()].sort((a, b) => compareZxids(a.zxid, b.zxid));
  return [
    ...damage.map(
      ({ name, error }) => `${error.message}${isRedundant(archive, name) ? REDUNDANT : ""}`,
    ),
    ...findLosses(archive),
    ...(fork === null ? [] : [describeFork(archive, fork)]),
  ];
}

const REDUNDANT = ". Other segments contain all its transactions, so you can remove it";

function isRedundant(archive: Archive, name: string): boolean {
  const segment = archive.segments.find((each) => each.name === name && each.old === undefined);
  if (segment === undefined) return false;
  return (chainFrom(archive, segment.previous).at(-1)?.last.zxid ?? 0n) >= segment.last.zxid;
}

/** Reads what no replay has needed: corrupt bases, and segments after holes or in two copies. */
async function readOthers(reader: ArchiveReader, read: ReadonlySet<string>): Promise<void> {
  const usable = usableBases(reader.archive);
  for (const base of reader.archive.bases.filter((each) => !usable.includes(each))) {
    const found = await checkBase(reader.store, base);
    for (const each of found) if (!reader.archive.damage.has(each.name)) await reader.reject(each);
  }
  const { segments, damage } = reader.archive;
  const others = segments.filter(({ name }) => !read.has(name) && !damage.has(name));
  for await (const { segment, error } of readSegments(reader.store, others)) {
    const { name, first } = segment;
    // After a segment has vanished, the new listing shows which others were merged.
    const isListed = (): boolean => hasSegment(reader.archive, name, first.zxid);
    if (error !== null && isListed()) await reader.reject({ name, zxid: first.zxid, error });
  }
}

/** Finds transactions that the archive once had, because an object continues or names them. */
function findLosses(archive: Archive): string[] {
  const { ensemble, bases, segments, notes, logFrom, damage } = archive;
  const ends = new Set(segments.map(({ last }) => last.zxid));
  const damaged = [...damage.values()].map(({ zxid }) => zxid);
  const has = (zxid: bigint, except?: object): boolean =>
    zxid <= logFrom ||
    ends.has(zxid) ||
    bases.some((base) => base !== except && base.exactFrom === zxid) ||
    segments.some(({ previous, last }) => previous < zxid && zxid <= last.zxid);
  const lost = [
    ...segments.map(({ previous }) => previous).filter((zxid) => !has(zxid)),
    ...notes.map(({ zxid }) => zxid).filter((zxid) => !has(zxid)),
    ...bases.flatMap((base) => {
      const follows = base.lineage?.follows ?? 0n;
      return has(follows, base) ? [] : [follows];
    }),
  ];
  const known = findKnownPoints(archive);
  return [...new Set(lost)].sort(compareZxids).flatMap((zxid) => {
    const before = known.findLast((point) => point.zxid < zxid);
    // A corrupt object with an unknown end may contain it, and is already reported.
    const isNamed = [...damage.keys()].some((name, index) => {
      const isOpen = !segments.some((each) => each.name === name && each.old === undefined);
      return isOpen && damaged[index]! >= (before?.zxid ?? 0n) && damaged[index]! <= zxid;
    });
    if (isNamed) return [];
    const from = before === undefined ? "" : `after ${formatPoint(before)} and `;
    return [`'${ensemble}' is missing the transactions ${from}up to ${formatHex(zxid)}`];
  });
}
