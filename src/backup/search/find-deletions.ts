/** Searches a history for deletions, for `blame` and the console. */
import { OpCode, type DecodedTxn, type TxnHeader } from "../../wire/index.ts";
import { DeletionFinder, type DeletionQuery, type Findings } from "./deletion-finder.ts";
import { isSoonAfter, type Deletion, type Session, type Tally } from "./deletion.ts";
import type { History } from "./history.ts";
import { lookUp, readRange, type RangeRead } from "./read-range.ts";

/** A deletion that crosses an end of the range is followed for this time. */
const MARGIN_MS = 600_000;

export interface DeletionSearch extends Omit<DeletionQuery, "accepts"> {
  /** Whether to find only the deletions by clients that can be undone. @default false */
  readonly undoable?: boolean;
}

export interface DeletionsFound extends Findings {
  /** The first and the last transaction that were read; null if there is none. */
  readonly searched: { readonly from: TxnHeader; readonly to: TxnHeader } | null;
  /** Whether the history goes on after `searched`. */
  readonly hasLater: boolean;
  /** A message for each part of the history that is unreadable, or unread but may matter. */
  readonly gaps: readonly string[];
}

/** @throws BackupError, StorageError */
export async function findDeletions(
  history: History,
  path: string,
  search: DeletionSearch,
  onProgress?: (txnCount: number) => void,
): Promise<DeletionsFound> {
  const isUndoable = ({ cause, tally }: Deletion): boolean =>
    cause === "request" && canUndo(history, tally);
  const accepts = search.undoable === true ? isUndoable : undefined;
  const finder = new DeletionFinder(path, { ...search, accepts });
  const seen: { count: number; from?: TxnHeader; to?: TxnHeader } = { count: 0 };
  const add = (decoded: DecodedTxn): undefined => {
    finder.add(decoded);
    seen.to = decoded.header;
    seen.from ??= decoded.header;
    seen.count += 1;
    onProgress?.(seen.count);
  };
  const { ephemerals } = finder;
  const reader = { add, ephemerals, wantsOwners: true, marginMs: MARGIN_MS };
  const read = await readRange(history, search, reader);
  const findings = finder.end();
  const cuts = new Set(findings.deletions.flatMap((deletion) => describeCut(deletion, read)));
  const byClients = findings.deletions.filter(({ cause }) => cause !== "nodeExpired");
  await dateSessions(history, read, [...new Set(byClients.map(({ session }) => session))]);
  const { from, to } = seen;
  return {
    ...findings,
    searched: from && to ? { from, to } : null,
    hasLater: read.later.length > 0,
    gaps: [...read.gaps, ...read.damage, ...cuts],
  };
}

/** Whether the history has the data of any of these znodes. */
export function canUndo(history: History, { persistentCount, first }: Tally): boolean {
  return persistentCount > 0 && history.canRecoverBefore(first.zxid);
}

/** Warns of a deletion that may go on in an unread part. Its session must not be dated yet. */
function describeCut(deletion: Deletion, { earlier, later }: RangeRead): string[] {
  const { cause, session, tally, whole } = deletion;
  const { root, first, last, persistentCount } = whole ?? tally;
  if (cause !== "request" || persistentCount === 0) return [];
  const beforeMs = session.began === undefined ? earlier.at(-1)?.toMs : undefined;
  const afterMs = session.endedMs === undefined ? later[0]?.fromMs : undefined;
  const isCut =
    isSoonAfter(beforeMs ?? -Infinity, first.timeMs) ||
    isSoonAfter(last.timeMs, afterMs ?? Infinity);
  const advice = "To undo all of it, search a longer period";
  return isCut ? [`The deletion at '${root}' may reach beyond the searched range. ${advice}`] : [];
}

/** Looks for the starts and ends that the range lacks: next to it, and where the history begins. */
async function dateSessions(
  history: History,
  { earlier, later }: RangeRead,
  sessions: readonly Session[],
): Promise<void> {
  const unbegun = byId(sessions.filter(({ began }) => began === undefined));
  for (const parts of [earlier.slice(0, 1), earlier.slice(1).reverse()]) {
    if (unbegun.size === 0) break;
    await lookUp(history, parts, ({ header: { clientId, timeMs }, txn }) => {
      const session = unbegun.get(clientId);
      if (session === undefined || txn.type !== OpCode.createSession) return true;
      session.began = { timeMs, timeoutMs: txn.timeoutMs };
      unbegun.delete(clientId);
      return unbegun.size > 0;
    });
  }
  const unended = byId(sessions.filter(({ endedMs }) => endedMs === undefined));
  if (unended.size === 0) return;
  await lookUp(history, later, ({ header: { clientId, timeMs }, txn }) => {
    const session = unended.get(clientId);
    if (session === undefined || txn.type !== OpCode.closeSession) return true;
    session.endedMs = timeMs;
    unended.delete(clientId);
    return unended.size > 0;
  });
}

function byId(sessions: readonly Session[]): Map<bigint, Session> {
  return new Map(sessions.map((session) => [session.id, session]));
}
