/** Restores all of a history in memory, and names everything that is corrupt or missing. */
import { ArchiveReader, UnusableObject } from "../archive/archive-reader.ts";
import { hasSegment } from "../archive/archive.ts";
import { findProblems } from "../archive/find-problems.ts";
import { isKeyMissing } from "../archive/log-content.ts";
import type { Manifest } from "../archive/manifest-format.ts";
import { checkBase } from "../archive/read-base.ts";
import { readSegments } from "../archive/read-logs.ts";
import {
  describeGap,
  findGaps,
  findKnownEnd,
  findRanges,
  pointOfBase,
  usableBases,
  type RecoveryRange,
} from "../archive/recovery-ranges.ts";
import { isUnavailable } from "../archive/store-failures.ts";
import { Replay } from "../point-in-time/rebuild-tree.ts";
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
