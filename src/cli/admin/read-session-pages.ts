/** Joins the pages of sessions that the servers give into one list. */
import { SESSIONS_AT_ONCE_MAX, type listClients } from "../../admin/actions/index.ts";
import { isRanking, sortSessions } from "../../wire/index.ts";
import type { ListedSession, SessionOrder, SessionQuery } from "../../wire/index.ts";

type ReadPage = (
  query: Omit<SessionQuery, "limit">,
  size: number,
) => ReturnType<typeof listClients>;

export async function readSessionPages(
  readPage: ReadPage,
  { filter, sort, limit }: { filter: string; sort: SessionOrder; limit: number },
) {
  // A ranking of several pages would skip sessions, so all are read by their ids and sorted here.
  const readsAll = isRanking(sort) && limit > SESSIONS_AT_ONCE_MAX;
  const query = { filter, sort: readsAll ? "session" : sort } as const;
  const pageSize = Math.min(limit, SESSIONS_AT_ONCE_MAX);
  // A session that moves between two pages may be on both.
  const sessions = new Map<string, ListedSession>();
  const unknown = new Set<string>();
  let isComplete = true;
  let total: number;
  let after: string | null = "";
  do {
    const page = await readPage({ ...query, after }, pageSize);
    for (const session of page.sessions) sessions.set(session.id, session);
    for (const gap of page.gaps) unknown.add(`Server ${gap.servers.join(", ")}: ${gap.unknown}`);
    isComplete &&= page.isComplete;
    total = page.total;
    after = page.next;
  } while (after !== null && (readsAll || sessions.size < limit));
  const first = sortSessions(sessions.values(), sort).slice(0, limit);
  return { sessions: first, total, isComplete, unknown: [...unknown] };
}
