/** Lists sessions for the admin command `sessions`. It adds nothing to the path of requests. */
import { nextRate, type Rate, type Steps } from "../../base/index.ts";
import { MANY_WATCHES, SessionPage, formatHex, matchesFilter } from "../../wire/index.ts";
import { shortOpName, type Id, type ListedSession, type SessionQuery } from "../../wire/index.ts";
import { digestIds } from "../auth/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import { formatSocketAddress } from "../net/socket-address.ts";
import type { CallerRights } from "./caller-rights.ts";
import type { ServerFacts } from "./server-facts.ts";

export interface SessionCounts {
  connected: number;
  /** Those of the connected sessions that only this server knows. */
  local: number;
  manyWatches: number;
  matching: number;
}

/** Sessions that are equal in all that a server knows without their connections. */
export interface SessionGroup {
  readonly timeoutMs: number;
  readonly ephemerals: number;
  readonly ids: string[];
}

/** A client chooses its own `digest` name, of any length. */
const IDENTITY_LENGTH_MAX = 256;
const IDENTITIES_MAX = 16;

export class SessionLister {
  readonly #facts: ServerFacts;
  readonly #rates = new WeakMap<ClientConnection, Rate>();
  readonly #names = new WeakMap<readonly Id[], readonly string[]>();

  constructor(facts: ServerFacts) {
    this.#facts = facts;
  }

  /** Returns a page of the sessions that are connected here. All count, also hidden ones. */
  *list(
    query: SessionQuery,
    rights: CallerRights,
    showsIdentities: boolean,
  ): Steps<{ readonly page: SessionPage; readonly counts: SessionCounts }> {
    const page = new SessionPage(query);
    const counts = { connected: 0, local: 0, manyWatches: 0, matching: 0 };
    for (const connection of [...this.#facts.clients.connections]) {
      yield;
      if (this.#connectionOf(connection.sessionId) !== connection) continue;
      counts.connected += 1;
      if (connection.isLocal) counts.local += 1;
      if (connection.meter.watchCount > MANY_WATCHES) counts.manyWatches += 1;
      if (rights.showSession(connection.sessionId) === 0n) continue;
      const session = this.#describe(connection, showsIdentities);
      if (!(yield* this.#matches(connection.sessionId, session, query.filter, rights))) continue;
      counts.matching += 1;
      page.add(session);
    }
    // The caller must also learn that `listOthers` would be incomplete.
    if (!rights.seesAllSessions) yield* this.listOthers("", rights);
    return { page, counts };
  }

  /** Returns the ensemble's sessions that are not connected here. */
  *listOthers(filter: string, rights: CallerRights): Steps<SessionGroup[]> {
    const { tree } = this.#facts;
    const groups = new Map<string, SessionGroup>();
    for (const [sessionId, timeoutMs] of tree.globalSessions) {
      yield;
      if (this.#connectionOf(sessionId) !== undefined) continue;
      if (rights.showSession(sessionId) === 0n) continue;
      const id = formatHex(sessionId);
      const session = { id, address: null, identities: null };
      if (!(yield* this.#matches(sessionId, session, filter, rights))) continue;
      const ephemerals = tree.clientEphemeralCountOf(sessionId);
      const key = `${timeoutMs} ${ephemerals}`;
      const group = groups.get(key) ?? { timeoutMs, ephemerals, ids: [] };
      groups.set(key, group);
      group.ids.push(id);
    }
    return [...groups.values()];
  }

  /** A session that has moved may have left a connection here. */
  #connectionOf(sessionId: bigint): ClientConnection | undefined {
    const connection = this.#facts.clients.sessions.connectionOf(sessionId);
    return connection?.isOpen === true && !connection.isMovedAway ? connection : undefined;
  }

  /** Searches the paths as the caller sees them, so that a match confirms no hidden name. */
  *#matches(
    id: bigint,
    session: Parameters<typeof matchesFilter>[0],
    filter: string,
    { showPath }: CallerRights,
  ): Steps<boolean> {
    if (matchesFilter(session, filter, () => [])) return true;
    for (const path of this.#facts.tree.eachEphemeralOf(id)) {
      if (matchesFilter(session, filter, () => [showPath(path)])) return true;
      yield;
    }
    return false;
  }

  #describe(connection: ClientConnection, showsIdentities: boolean): ListedSession {
    const { clock, tree, reportedId } = this.#facts;
    const { sessionId, activity, connectedAtMs } = connection;
    const before = this.#rates.get(connection) ?? nextRate(undefined, 0, connectedAtMs);
    const rate = nextRate(before, activity.received, clock.monotonicMs());
    this.#rates.set(connection, rate);
    return {
      id: formatHex(sessionId),
      address: formatSocketAddress(connection.socket),
      identities: showsIdentities ? this.#namesOf(connection.authInfo) : null,
      serverId: Number(reportedId),
      timeoutMs: connection.timeoutMs,
      ephemerals: tree.clientEphemeralCountOf(sessionId),
      watches: connection.meter.watchCount,
      perSecond: rate.perSecond,
      lastOperation: shortOpName(activity.lastType),
      isLocal: connection.isLocal,
    };
  }

  #namesOf(ids: readonly Id[]): readonly string[] {
    const known = this.#names.get(ids);
    if (known !== undefined) return known;
    const proven = ids.filter(({ scheme }) => scheme !== "ip").slice(0, IDENTITIES_MAX);
    const names = proven.map((id) => this.#nameOf(id).slice(0, IDENTITY_LENGTH_MAX));
    this.#names.set(ids, names);
    return names;
  }

  /** Leaves out the hash of a `digest` identity. */
  #nameOf({ scheme, id }: Id): string {
    if (scheme !== "digest") return id === "" ? scheme : `${scheme}:${id}`;
    const [user = ""] = id.split(":", 1);
    // Credentials without a colon may be a password alone, which then stands in place of the user.
    const isAlone = digestIds(user, this.#facts.config.auth).some((own) => own.id === id);
    return `digest:${isAlone ? "***" : user}`;
  }
}
