/** Finds the largest deletions near the end of an archive that a restore can undo. */
import { decodeTxn } from "../../wire/index.ts";
import { ArchiveReader } from "../archive/archive-reader.ts";
import { readTransactions } from "../archive/read-history.ts";
import { findKnownPoints, findRanges } from "../archive/recovery-ranges.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";
import type { ArchiveStore } from "../stores/store.ts";
import { DeletionFinder } from "./deletion-finder.ts";

const DELETIONS_MAX = 8;
/** Larger than the limit, because session ends rank too and are filtered out afterwards. */
const CANDIDATES_MAX = 100;

/** The recovery point is that of the first transaction. */
export interface RecentDeletion extends RecoveryPoint {
  /** The lowest node that is at or above all deleted nodes. */
  readonly root: string;
  readonly nodeCount: number;
  readonly session: bigint;
}

/** Returns deletions by clients at and below `path`, newest first. @throws BackupError */
export async function findRecentDeletions(
  store: ArchiveStore,
  ensemble: string,
  path: string,
  withinMs: number,
): Promise<RecentDeletion[]> {
  const reader = await ArchiveReader.open(store, ensemble);
  const sinceMs = (findRanges(reader.archive).at(-1)?.to.timeMs ?? 0) - withinMs;
  const finder = new DeletionFinder(path, { since: sinceMs }, CANDIDATES_MAX);
  const known = findKnownPoints(reader.archive);
  const from = known[known.findIndex(({ timeMs }) => timeMs >= sinceMs) - 1]?.zxid;
  for await (const { payload } of readTransactions(reader, from)) finder.add(decodeTxn(payload));
  const ranges = findRanges(reader.archive);
  return finder
    .end()
    .deletions.filter(({ cause, tally: { count, ephemeralCount, first } }) => {
      const isHeld = ranges.some(({ from, to }) => from.zxid < first.zxid && first.zxid <= to.zxid);
      return cause === "request" && ephemeralCount < count && isHeld;
    })
    .slice(0, DELETIONS_MAX)
    .map(({ session, tally: { root, count, first } }) => {
      const { zxid, timeMs } = first;
      return { root, nodeCount: count, session: session.id, zxid, timeMs };
    })
    .sort((left, right) => Number(right.zxid - left.zxid));
}
