/** Joins the sessions of all servers into one page. */
import { MANY_WATCHES, SessionPage } from "../../wire/index.ts";
import type { ListedSession, SessionQuery } from "../../wire/index.ts";
import type { Answer } from "../index.ts";
import { needsRoot } from "./admin-access.ts";
import type { AdminContext } from "./admin-context.ts";
import { ResponseCache } from "./response-cache.ts";
import { askByWords } from "./ask-by-words.ts";
import { askSessions } from "./ask-sessions.ts";
import { gapsOf, reachServers, type UnavailableServer, type Server } from "./reach-servers.ts";
import type { ServerSessions } from "./server-sessions.ts";

/** A server sends at most 500, and the last one only shows that another page follows. */
export const SESSIONS_AT_ONCE_MAX = 499;

export const CANNOT_END =
  "Only the admin port of an Ensemble server can end a session. " +
  "Stop the client: its session expires after the timeout";

export async function listClients(
  ensemble: AdminContext,
  input: Omit<SessionQuery, "limit">,
  pageSize: number,
) {
  const reached = await reachServers(ensemble);
  const filter = input.filter.trim();
  // One more than a page, so that the joined page knows whether another follows.
  const query = { ...input, filter, limit: pageSize + 1 };
  const serving = reached.servers.filter(({ isServing }) => isServing);
  const lacks: UnavailableServer[] = [...reached.lacks];
  for (const { name, isServing } of reached.servers) {
    if (!isServing) lacks.push([name, "Not currently serving clients."]);
  }
  const asked = serving.map(
    async (one) => [one.name, await askServerSessions(ensemble, one, query)] as const,
  );
  const shares: ServerSessions[] = [];
  for (const [name, answer] of await Promise.all(asked)) {
    if (answer.ok) shares.push(answer.value);
    const reasons = answer.ok ? answer.value.lacks : [`Clients are unknown: ${answer.message}.`];
    lacks.push(...reasons.map((reason) => [name, reason] as const));
  }
  const unconnected = mayHaveUnconnected(shares) ? await findUnconnected(shares, "") : [];
  const isFiltered = filter !== "" && unconnected.length > 0;
  const found = isFiltered ? await findUnconnected(shares, filter) : unconnected;
  // A session that moves may be in the answers of two servers.
  const all = [...found, ...shares.flatMap(({ sessions }) => sessions)];
  const page = new SessionPage({ ...query, limit: pageSize });
  for (const session of new Map(all.map((one) => [one.id, one])).values()) page.add(session);
  const isSearched = filter === "" || shares.every(({ hasEphemeralPaths }) => hasEphemeralPaths);
  const isWhole = shares.length === serving.length && !shares.some(({ hidesSome }) => hidesSome);
  return {
    sessions: page.sessions,
    next: page.next,
    total: sumOf(shares, "connected") + unconnected.length,
    matching: sumOf(shares, "matching") + found.length,
    unconnected: unconnected.length,
    isComplete: !reached.mayBeIncomplete && isWhole && isSearched,
    manyWatches: { above: MANY_WATCHES, sessions: sumOf(shares, "manyWatches") },
    gaps: gapsOf(lacks),
    cannotEnd: whyCannotEnd(ensemble, shares),
  };
}

async function askServerSessions(
  ensemble: AdminContext,
  server: Server,
  query: SessionQuery,
): Promise<Answer<ServerSessions>> {
  const ask = () => askSessions(ensemble, server, query);
  const own = await ensemble.part(ResponseCache).get(["sessions", server.name, query], ask);
  if (own.ok) return own;
  const words = await askByWords(ensemble, server, query.filter);
  if (!words.ok) {
    return server.isEnsemble ? { ...own, message: `${own.message}, and ${words.message}` } : words;
  }
  const lack = server.isEnsemble
    ? `Identities and watches are unknown: ${own.message}.`
    : "ZooKeeper does not report session identities or watch counts.";
  return { ok: true, value: { ...words.value, lacks: [lack, ...words.value.lacks] } };
}

/** Uses the counts to avoid fetching every server's session ids where possible. */
function mayHaveUnconnected(shares: readonly ServerSessions[]): boolean {
  const connected = sumOf(shares, "connected") - sumOf(shares, "localCount");
  return shares.every(({ otherCount, ...own }) => {
    return otherCount === null || otherCount > connected - (own.connected - own.localCount);
  });
}

/** Returns the sessions that each server knows, and that none of them serves. */
async function findUnconnected(
  shares: readonly ServerSessions[],
  filter: string,
): Promise<ListedSession[]> {
  const lists = await Promise.all(shares.map((share) => share.listOthers(filter)));
  if (shares.some((share, index) => lists[index] === null && !share.connectedIds)) return [];
  const [first = [], ...rest] = lists.filter((list) => list !== null);
  const others = rest.map((list) => new Set(list.map(({ id }) => id)));
  const isServed = (id: string) => shares.some((share) => share.connectedIds?.has(id) === true);
  return first.filter(({ id }) => others.every((ids) => ids.has(id)) && !isServed(id));
}

function whyCannotEnd(ensemble: AdminContext, shares: readonly ServerSessions[]): string | null {
  if (shares.some(({ canEnd }) => canEnd)) return null;
  return shares.some(({ otherCount }) => otherCount !== null) ? needsRoot(ensemble) : CANNOT_END;
}

function sumOf(
  shares: readonly ServerSessions[],
  count: "connected" | "localCount" | "matching" | "manyWatches",
): number {
  return shares.reduce((sum, share) => sum + share[count], 0);
}
