/** Finds the largest deletions near the end of an archive that can be undone, as plain data. */
import type { DeletionSpan } from "./deletion-span.ts";
import type { Tally } from "./deletion.ts";
import { findDeletions } from "./find-deletions.ts";
import type { History } from "./history.ts";

export interface RecentNodes extends DeletionSpan {
  /** The lowest node that is at or above all deleted nodes. */
  readonly root: string;
  readonly nodeCount: number;
  /** Of the first transaction. */
  readonly timeMs: number;
}

export interface RecentDeletions {
  readonly deletions: readonly (RecentNodes & {
    readonly session: bigint;
    /** The path to export for an undo. */
    readonly undoRoot: string;
    /** The deletion of a node above the path, which this one is a part of. */
    readonly partOf: RecentNodes | null;
  })[];
  /** Includes those beyond the limit. */
  readonly count: number;
  readonly gaps: readonly string[];
}

export interface RecentSearch {
  readonly path: string;
  /** Counts back from the last transaction. */
  readonly withinMs: number;
  readonly limit: number;
}

/** @throws BackupError */
export async function findRecentDeletions(
  history: History,
  { path, withinMs, limit }: RecentSearch,
): Promise<RecentDeletions> {
  const since = ((await history.listParts()).at(-1)?.toMs ?? 0) - withinMs;
  const search = { since, limit, undoable: true };
  const { deletions, count, gaps } = await findDeletions(history, path, search);
  const shown = deletions.map(({ session, tally, whole, undoRoot }) => {
    const partOf = whole ? nodesOf(whole) : null;
    return { ...nodesOf(tally), session: session.id, undoRoot, partOf };
  });
  return { deletions: shown, count, gaps };
}

function nodesOf({ root, persistentCount: nodeCount, first, last }: Tally): RecentNodes {
  return { root, nodeCount, first: first.zxid, last: last.zxid, timeMs: first.timeMs };
}
