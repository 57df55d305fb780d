/**
 * Binds sessions to the tenants' logins that they have used, and ends them when those are revoked.
 * A server ends the sessions of its own connections. The leader finds all others by their marks in
 * the tree: those that are between two servers, or on one that has failed.
 */
import { TENANCY_PATH, type ZNode } from "../../tree/index.ts";
import { OpCode, type DecodedTxn } from "../../wire/index.ts";
import type { TenantLogins } from "../auth/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import type { Replica } from "../replica/replica.ts";
import type { SessionService } from "../sessions/session-service.ts";
import type { RecordWriter } from "./record-writer.ts";
import { findRecord, marksIn, pathOfMark } from "./rules-record.ts";

/** The leader waits so long for the marks of logins that the same change has made valid. */
const SWEEP_DELAY_MS = 1000;
/** The work of one turn. A connection or a session that it changes counts as `CHANGE_COST`. */
const STEP_COST_MAX = 1000;
const CHANGE_COST = 10;

export interface TenantSessionsOptions {
  readonly replica: Replica;
  readonly sessions: SessionService;
  readonly connections: ReadonlySet<ClientConnection>;
  readonly logins: TenantLogins;
  readonly writer: RecordWriter;
}

export class TenantSessions {
  readonly #options: TenantSessionsOptions;
  /** The paths of marks that are on their way, by session. */
  readonly #sent = new Map<bigint, Set<string>>();
  /** The connections that may still have the identities of earlier rules. */
  #toRenew: Iterator<ClientConnection, undefined> | undefined;
  #sweepAtMs = Infinity;
  #toSweep: Iterator<ZNode, void> | undefined;

  constructor(options: TenantSessionsOptions) {
    this.#options = options;
  }

  /** Call when a session has been opened or resumed, has logged in, or has become global. */
  bind(connection: ClientConnection): void {
    const { sessions, logins, replica, writer } = this.#options;
    const { sessionId, identity, isLocal } = connection;
    if (!isLocal && identity.tenants.length === 0) return;
    const marks = identity.tenants.flatMap((login) => login.marks);
    if (isLocal) {
      if (marks.length > 0) sessions.addLocalMarks(sessionId, marks);
      if (logins.isRevoked(sessions.localMarksOf(sessionId))) this.#end(connection);
      return;
    }
    if (connection.isMovedAway || findRecord(replica.tree) === undefined) return;
    for (const path of marks.map((mark) => pathOfMark(sessionId, mark))) {
      const sent = this.#sent.get(sessionId) ?? new Set<string>();
      if (sent.has(path) || replica.tree.getNode(path) !== undefined) continue;
      this.#sent.set(sessionId, sent.add(path));
      writer.createEphemeral(path, sessionId);
    }
  }

  /** Applies new rules to a connection ahead of its turn. Returns false if they have closed it. */
  mayGoOn(connection: ClientConnection): boolean {
    if (this.#toRenew === undefined || !connection.isOpen) return true;
    this.#renew(connection);
    return connection.isOpen;
  }

  rulesChanged(nowMs: number): void {
    this.#toRenew = this.#options.connections.values();
    [this.#toSweep, this.#sweepAtMs] = [undefined, nowMs + SWEEP_DELAY_MS];
  }

  /** Call when service begins, before the clients' requests are sent again. */
  restart(nowMs: number): void {
    const lost = [...this.#sent.keys()];
    this.#sent.clear();
    for (const sessionId of lost) {
      const connection = this.#options.sessions.connectionOf(sessionId);
      if (connection?.isOpen === true) this.bind(connection);
    }
    [this.#toSweep, this.#sweepAtMs] = [undefined, nowMs + SWEEP_DELAY_MS];
  }

  /** Handles a mark that was applied, or refused. Its server may have lagged behind the rules. */
  applied({ header, txn }: DecodedTxn, nowMs: number): void {
    const sent = this.#sent.get(header.clientId);
    const path = txn.type === OpCode.create ? txn.path : undefined;
    if (path !== undefined) sent?.delete(path);
    if (path === undefined || sent?.size === 0) this.#sent.delete(header.clientId);
    if (path !== undefined && this.#options.logins.isRevoked(marksIn([path])))
      this.#sweepAtMs = Math.min(this.#sweepAtMs, nowMs + SWEEP_DELAY_MS);
  }

  /** Does one turn's work. Returns whether more is left. Only recorded rules judge all sessions. */
  step(nowMs: number, isRecorded: boolean): boolean {
    const { replica, sessions } = this.#options;
    if (sessions.leading === undefined || !isRecorded) this.#toSweep = undefined;
    else if (this.#toSweep === undefined && nowMs >= this.#sweepAtMs) {
      this.#sweepAtMs = Infinity;
      this.#toSweep = replica.tree.table.walk(TENANCY_PATH);
    }
    for (let cost = 0; cost < STEP_COST_MAX;) {
      if (this.#toRenew !== undefined) cost += this.#renewNext(this.#toRenew);
      else if (this.#toSweep !== undefined) cost += this.#sweepNext(this.#toSweep);
      else return false;
    }
    return true;
  }

  #renewNext(connections: Iterator<ClientConnection, undefined>): number {
    const connection = connections.next().value;
    if (connection === undefined) this.#toRenew = undefined;
    else this.#renew(connection);
    return connection?.identity.tenants.length ? CHANGE_COST : 2;
  }

  /** A connection that has lost a tenant is closed, with all that it watches. */
  #renew(connection: ClientConnection): void {
    const { logins } = this.#options;
    const lost = connection.identity.renew();
    if (!connection.isOpen) return;
    // A session that has moved may have a valid login on its present server.
    const mustEnd = !connection.isMovedAway && lost.some(({ name }) => logins.ownsSessions(name));
    if (mustEnd) this.#end(connection);
    else if (lost.length > 0) connection.destroy();
    else this.bind(connection);
  }

  #end(connection: ClientConnection): void {
    const { replica, sessions } = this.#options;
    if (replica.isServing || connection.isLocal) sessions.end(connection.sessionId);
    sessions.closeAbandoned(connection);
    connection.destroy();
  }

  #sweepNext(nodes: Iterator<ZNode, void>): number {
    const { logins, sessions } = this.#options;
    const next = nodes.next();
    if (next.done === true) this.#toSweep = undefined;
    if (next.done === true || !logins.isRevoked(marksIn([next.value.path]))) return 2;
    const { ephemeralOwner } = next.value;
    if (this.#isRevoked(ephemeralOwner)) sessions.end(ephemeralOwner);
    return CHANGE_COST + this.#options.replica.tree.ephemeralCountOf(ephemeralOwner);
  }

  #isRevoked(sessionId: bigint): boolean {
    const { logins, replica } = this.#options;
    return logins.isRevoked(marksIn(replica.tree.ephemeralsOf(sessionId)));
  }
}
