/**
 * The filter, the orders and the pages of the admin command `sessions`. Each server picks a page
 * from its own sessions. A caller joins the pages of all servers by the same rules.
 */

export const SESSION_ORDERS = [
  "address",
  "session",
  "server",
  "timeout",
  "ephemerals",
  "watches",
  "requests",
] as const;

export type SessionOrder = (typeof SESSION_ORDERS)[number];

/**
 * True if sessions change their places in this order all the time. A page that is read later then
 * repeats some sessions, and skips others.
 */
export function isRanking(order: SessionOrder): boolean {
  return order === "ephemerals" || order === "watches" || order === "requests";
}

/** A session with more watches than this is worth a look. */
export const MANY_WATCHES = 1000;

/** Null stands for a value that is not known. */
export interface ListedSession {
  /** In hexadecimal, with `0x`. */
  readonly id: string;
  /** `host:port` of the client. */
  readonly address: string | null;
  readonly identities: readonly string[] | null;
  readonly serverId: number | null;
  readonly timeoutMs: number | null;
  readonly ephemerals: number | null;
  readonly watches: number | null;
  readonly perSecond: number | null;
  /** ZooKeeper's short name, such as `GETD`. */
  readonly lastOperation: string | null;
  readonly isLocal: boolean;
}

export interface SessionQuery {
  readonly filter: string;
  readonly sort: SessionOrder;
  /** The rank of the last session on the page before; empty for the first page. */
  readonly after: string;
  readonly limit: number;
}

const COUNT_MAX = 1e12;

/** Keeps the first sessions after a rank, in memory that depends only on the limit. */
export class SessionPage {
  readonly #query: SessionQuery;
  readonly #kept: { readonly rank: string; readonly session: ListedSession }[] = [];
  #left = 0;

  constructor(query: SessionQuery) {
    this.#query = query;
  }

  add(session: ListedSession): void {
    const { sort, after, limit } = this.#query;
    const rank = rankOf(session, sort);
    if (rank <= after) return;
    this.#left += 1;
    const index = this.#kept.findLastIndex((kept) => kept.rank <= rank) + 1;
    if (index >= limit) return;
    this.#kept.splice(index, 0, { rank, session });
    if (this.#kept.length > limit) this.#kept.pop();
  }

  get sessions(): ListedSession[] {
    return this.#kept.map(({ session }) => session);
  }

  /** The value of `after` for the next page; null on the last page. */
  get next(): string | null {
    return this.#left > this.#kept.length ? (this.#kept.at(-1)?.rank ?? null) : null;
  }
}

export function sortSessions(
  sessions: Iterable<ListedSession>,
  order: SessionOrder,
): ListedSession[] {
  return Array.from(sessions, (session) => ({ session, rank: rankOf(session, order) }))
    .sort((left, right) => (left.rank < right.rank ? -1 : 1))
    .map(({ session }) => session);
}

/** True if the id, the address, an identity or an ephemeral path has the text, in any case. */
export function matchesFilter(
  { id, address, identities }: Pick<ListedSession, "id" | "address" | "identities">,
  filter: string,
  paths: () => readonly string[],
): boolean {
  if (filter === "") return true;
  const wanted = filter.toLowerCase();
  const has = (text: string): boolean => text.toLowerCase().includes(wanted);
  return [id, address ?? "", ...(identities ?? [])].some(has) || paths().some(has);
}

/** Returns the session's unique sort key. High values come first. */
function rankOf(session: ListedSession, order: SessionOrder): string {
  return `${keyOf(session, order)} ${session.id.slice(2).padStart(16, "0")}`;
}

function keyOf(session: ListedSession, order: SessionOrder): string {
  const ascending = (value: number): string => String(Math.round(value)).padStart(16, "0");
  const descending = (value: number | null): string => ascending(COUNT_MAX - (value ?? 0) * 10);
  switch (order) {
    case "address":
      return (session.address ?? "").replace(/\d+/gu, (digits) => digits.padStart(5, "0"));
    case "session":
      return "";
    case "server":
      return ascending(session.serverId ?? 0);
    case "timeout":
      return descending(session.timeoutMs);
    case "ephemerals":
      return descending(session.ephemerals);
    case "watches":
      return descending(session.watches);
    case "requests":
      return descending(session.perSecond);
  }
}
