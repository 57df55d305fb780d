/**
 * Tracks which connection here serves which session. It opens new sessions, resumes old ones with
 * the leader's consent, and reports heartbeats. On a leader, it also admits requests and ends
 * sessions whose time is up (ZooKeeper 3.9 `SessionTrackerImpl`, `LearnerSessionTracker`). It
 * submits createSession and closeSession through its host, and is called when they are applied. It
 * opens and ends local sessions alone, and makes them global when they need it.
 */
import { KeyedQueue, SessionMap, type Clock, type Logger } from "../../base/index.ts";
import type { SessionOwner } from "../../tree/index.ts";
import {
  ErrorCode,
  JuteReader,
  JuteWriter,
  KEY_REQUEST,
  NOTHING_IN_DOUBT,
  OpCode,
  PacketType,
  formatHex,
  isKeyedSession,
} from "../../wire/index.ts";
import type { ConnectRequest, QuorumPacket, RecoveryRequest } from "../../wire/index.ts";
import type { QuorumContact } from "../../zab/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import { PauseReason } from "../clients/framed-socket.ts";
import { isContactLost } from "./connection-lease.ts";
import { LeaderSessions } from "./leader-sessions.ts";
import { LocalSessions } from "./local-sessions.ts";
import { mayHoldZooKeepers, type PasswordRenewal } from "./password-renewal.ts";
import { SessionClock } from "./session-clock.ts";
import { SessionIds, isIssuedBy } from "./session-ids.ts";
import { SessionProofs, type SessionProofOptions } from "./session-proofs.ts";
import { SessionTouches } from "./session-touches.ts";

/** A packet without identities. */
export type PlainPacket = Pick<QuorumPacket, "type" | "zxid" | "data">;

/** Callbacks of the session service. */
export interface SessionHost {
  readonly contact: Readonly<QuorumContact>;
  readonly renewal: Pick<PasswordRenewal, "connected" | "upgrading">;
  /** Whether this server accepts clients with full service. */
  takesClients(): boolean;
  /** Returns the newest zxid that this server has heard of, decided or not. */
  newestZxid(): bigint;
  /** Returns the sessions that all servers know, with the timeouts that a new leader grants. */
  globalSessions(): ReadonlyMap<bigint, number>;
  /** Submits a createSession or closeSession request, which becomes a transaction. */
  submitSession(sessionId: bigint, type: number, body: Buffer): void;
  /** Calls `synced` when everything that the leader has proposed so far is applied here. */
  catchUp(synced: () => void): void;
  /** Asks the leader whether a session may be resumed here. */
  askLeader(sessionId: bigint, timeoutMs: number): void;
  /** On a leader: proposes a move record and returns its zxid, or -1 on a standalone server. */
  logMove(sessionId: bigint): bigint;
  /** On a leader: notifies servers that a session has moved to `owner`, from `before` if known. */
  sessionMoved(sessionId: bigint, owner: SessionOwner, before: SessionOwner | undefined): void;
}

export interface SessionServiceOptions extends SessionProofOptions {
  readonly tickTimeMs: number;
  readonly electionTimeoutMs: number;
  /** Limits on the timeouts that clients get; may change at any time. */
  readonly timeouts: { readonly minSessionTimeoutMs: number; readonly maxSessionTimeoutMs: number };
  /** Whether new sessions are local. */
  readonly localSessionsEnabled: boolean;
  readonly localSessionsUpgradingEnabled: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Owner of sessions whose clients are connected to this server. */
export const HERE = 0;

/**
 * The cxid of a move record: an error transaction that the leader logs when a session is resumed.
 * It fences the session's earlier connections on all servers, under all later leaders.
 */
export const MOVE_CXID = -118;

/** The most local sessions that one turn ends. After an election, dead ones expire together. */
const EXPIRED_PER_TURN_MAX = 250;
/** A closeSession that was submitted has usually been applied by then. */
const REPEAT_CLOSE_MS = 1000;
const LEASE_CHECK_EVERY_MS = 50;

const LAGS = "Holding client requests: this server lags behind the leader by more than syncLimit";
const LAG_ENDED = "No longer holding client requests because of lag";

const noBody = Buffer.alloc(0);

export class SessionService {
  readonly #options: SessionServiceOptions;
  readonly #host: SessionHost;
  readonly #ids: SessionIds;
  readonly #proofs: SessionProofs;
  readonly #clock: SessionClock;
  readonly #local: LocalSessions;
  /** Connections that serve a session, by session id. */
  readonly #serving = new SessionMap<ClientConnection>();
  /** Connections that wait for their new session. */
  readonly #opening = new Map<bigint, ClientConnection>();
  /** Connections that wait for the leader's answer about their session, one per question. */
  readonly #revalidating = new Map<bigint, ClientConnection[]>();
  /** When to repeat each closeSession whose client is gone. This outlasts a change of the role. */
  readonly #abandonedCloses = new KeyedQueue<bigint, number>();
  readonly #touches = new SessionTouches();
  #isReadOnly = false;
  #hasLocalOverdue = false;
  #leasesCheckedAtMs = 0;
  #wasAtRisk = false;
  #wasStale = false;
  /** Set while this server leads and serves. */
  #leading: LeaderSessions | undefined;

  constructor(options: SessionServiceOptions, host: SessionHost) {
    this.#options = options;
    this.#host = host;
    this.#clock = new SessionClock(options.clock);
    this.#local = new LocalSessions(options.tickTimeMs, this.#clock);
    this.#ids = new SessionIds(options.sid, options.clock.wallMs(), (id) => this.knows(id));
    this.#proofs = new SessionProofs(options, {
      mayGoOn: (connection) => this.#mayGoOn(connection),
      knows: (id) => this.knows(id),
      isReadOnly: () => this.#isReadOnly,
      isExempt: (id) => this.#local.guessable.has(id),
      catchUp: (synced) => host.catchUp(synced),
      reopen: (connection, recovery) => this.#reopen(connection, recovery),
    });
  }

  /** The leader's tracking of sessions, while this server leads. */
  get leading(): LeaderSessions | undefined {
    return this.#leading;
  }

  /** Number of sessions that only this server knows. */
  get localCount(): number {
    return this.#local.count;
  }

  localMarksOf(sessionId: bigint): readonly string[] {
    return this.#local.marks.get(sessionId) ?? [];
  }

  addLocalMarks(sessionId: bigint, marks: readonly string[]): void {
    if (!this.#local.has(sessionId)) return;
    this.#local.marks.set(sessionId, [...new Set([...this.localMarksOf(sessionId), ...marks])]);
  }

  connectionOf(sessionId: bigint): ClientConnection | undefined {
    return this.#serving.get(sessionId);
  }

  /** Begins to lead, and gives each session a full timeout. */
  lead(sessions: ReadonlyMap<bigint, number>): void {
    this.#leading = new LeaderSessions(this.#options.tickTimeMs, this.#clock);
    this.#leading.trackAll(sessions);
  }

  /** Begins to serve clients. Without a quorum, all their sessions are local. */
  begin(isReadOnly: boolean): void {
    this.#isReadOnly = isReadOnly;
    this.#clock.resume();
    this.#local.renew();
  }

  /** Drops pending requests to the leader, and this server's leader state. */
  suspend(): void {
    this.#leading = undefined;
    this.#opening.clear();
    this.#revalidating.clear();
    this.#touches.clearRelayed();
  }

  /** After `suspend`: repeats the upgrades, heartbeats and timeouts lost with the last leader. */
  resume(isSameLeader: boolean): void {
    for (const [sessionId, connection] of this.#serving) {
      if (connection.lease.dropPending(this.#host.contact.confirmedAtMs)) this.touch(connection);
      if (connection.isLocal || !connection.isOpen) continue;
      const grantedMs = this.#host.globalSessions().get(sessionId);
      if (grantedMs === undefined) {
        // The same leader may still commit the first upgrade.
        if (connection.hasRequestedUpgrade && !isSameLeader) this.#submitCreation(connection);
        else connection.destroy();
      } else if (grantedMs !== connection.timeoutMs && !connection.isMovedAway) {
        this.#leading?.touch(sessionId, connection.timeoutMs);
        this.touch(connection);
      }
    }
  }

  /**
   * Disconnects clients whose sessions might soon expire elsewhere. Before that it stops answering
   * them, so that they give up in time even if the close never arrives. A learner that lags too far
   * does the same. Call before each output.
   */
  enforceLeases(nowMs: number): void {
    const { confirmedAtMs, isStale } = this.#host.contact;
    const isDue = nowMs - this.#leasesCheckedAtMs >= LEASE_CHECK_EVERY_MS;
    const isAtRisk = isStale || isContactLost(nowMs - confirmedAtMs);
    if (!isDue || !(isAtRisk || this.#wasAtRisk)) return;
    this.#leasesCheckedAtMs = nowMs;
    this.#wasAtRisk = isAtRisk;
    if (isStale !== this.#wasStale) this.#options.limitedLog.warn(isStale ? LAGS : LAG_ENDED, {});
    this.#wasStale = isStale;
    for (const connection of this.#serving.values()) {
      const { isLocal, lease, sessionId, frames } = connection;
      const grantedMs = this.#host.globalSessions().get(sessionId) ?? Infinity;
      const timeoutMs = Math.min(connection.timeoutMs, grantedMs);
      const isHeld = isStale || (!isLocal && isContactLost(nowMs - confirmedAtMs, timeoutMs));
      // Pings wait too, while watch events keep the client from timing out.
      const heldMs = lease.noteHold(nowMs, isHeld);
      if (isStale && isContactLost(heldMs, timeoutMs)) this.#evict(connection);
      else if (!isLocal && lease.hasExpired(nowMs, confirmedAtMs, timeoutMs))
        this.#evict(connection);
      else if (isHeld) frames.hold(PauseReason.lease);
      else frames.release(PauseReason.lease);
    }
    for (const connection of [...this.#opening.values(), ...this.#revalidating.values()].flat()) {
      if (connection.isConnecting && this.#lacksContact(connection)) this.#evict(connection);
    }
  }

  /** Drops the records of all connections, and this server's leader state. */
  reset(): void {
    this.suspend();
    this.#serving.clear();
    this.#touches.clear();
    // Sessions that were opened in read-only mode end with it.
    if (!this.#options.localSessionsEnabled) this.#local.clear();
  }

  /** Opens a new session for a client, or resumes its old one. */
  connect(connection: ClientConnection, request: ConnectRequest): void {
    const { minSessionTimeoutMs, maxSessionTimeoutMs } = this.#options.timeouts;
    const atLeastMs = Math.max(request.timeoutMs, minSessionTimeoutMs);
    const timeoutMs = Math.min(atLeastMs, maxSessionTimeoutMs);
    connection.timeoutMs = timeoutMs;
    connection.askedTimeoutMs = request.timeoutMs;
    connection.lease.begin(this.#clock.monotonicMs() - this.#unconfirmedMs());
    if (this.#host.contact.isStale) {
      this.#evict(connection);
      return;
    }
    if (request.sessionId !== 0n) {
      this.#proofs.verify(connection, request);
      return;
    }
    const { localSessionsEnabled, localSessionsUpgradingEnabled } = this.#options;
    const mayBeGlobal =
      !this.#isReadOnly && (!localSessionsEnabled || localSessionsUpgradingEnabled);
    const wantsKey = request.password?.equals(KEY_REQUEST) === true;
    if (wantsKey && mayBeGlobal) {
      this.#proofs.createKey(connection, (sessionId, key) => {
        connection.recovery = { key, afterZxid: this.#host.newestZxid() };
        this.#open(connection, sessionId);
      });
    } else if (localSessionsEnabled || this.#isReadOnly) {
      connection.sessionId = this.#ids.next();
      this.#local.open(connection.sessionId, timeoutMs);
      this.#serveLocal(connection);
    } else {
      this.#open(connection, this.#ids.next());
    }
  }

  /** Makes a local session global, before any later request of its client. */
  upgrade(connection: ClientConnection): void {
    const { sessionId } = connection;
    if (!this.#local.has(sessionId)) return;
    this.#options.logger.info("Upgrading session", { session: formatHex(sessionId) });
    this.#local.remove(sessionId);
    connection.isLocal = false;
    connection.hasRequestedUpgrade = true;
    this.#submitCreation(connection);
  }

  /** Ends a local session at the request of its client, or a new session that is refused. */
  endLocal({ sessionId }: ClientConnection): void {
    if (!this.#local.has(sessionId)) {
      // The session is a refused one, or became global while the request waited.
      this.#host.submitSession(sessionId, OpCode.closeSession, noBody);
    }
    this.#local.remove(sessionId);
    this.#serving.delete(sessionId);
  }

  /** Repeats a closeSession that was held back, or may be lost with its leader. */
  closeAbandoned({ sessionId }: Pick<ClientConnection, "sessionId">): void {
    // The map must stay in due order.
    this.#abandonedCloses.delete(sessionId);
    this.#abandonedCloses.add(sessionId, this.#clock.monotonicMs() + REPEAT_CLOSE_MS);
  }

  /** True if a session is global, or local to this server. */
  knows(sessionId: bigint): boolean {
    return this.#local.has(sessionId) || this.#host.globalSessions().has(sessionId);
  }

  /** Ends a session as if it had expired. A global one ends when its transaction is applied. */
  end(sessionId: bigint): void {
    this.#options.logger.info("Ending session on request", { session: formatHex(sessionId) });
    if (this.#local.has(sessionId)) {
      this.#local.remove(sessionId);
      this.ended(sessionId);
    } else this.#host.submitSession(sessionId, OpCode.closeSession, noBody);
  }

  /** Handles a createSession transaction that was applied. */
  created(sessionId: bigint): void {
    // If the session was local here, its client has moved to another server, which made it global.
    this.#local.remove(sessionId);
    const serving = this.#serving.get(sessionId);
    if (serving !== undefined) {
      serving.isLocal = false;
      this.#host.renewal.connected(serving);
    }
    const connection = this.#opening.get(sessionId);
    if (connection === undefined) return;
    this.#opening.delete(sessionId);
    this.#serving.set(sessionId, connection);
    connection.sendConnectResponse(sessionId, connection.timeoutMs);
    this.#host.renewal.connected(connection);
  }

  /** Handles a move record that was applied. */
  moved(sessionId: bigint, zxid: bigint): void {
    if (zxid > (this.#serving.get(sessionId)?.moveZxid ?? zxid)) this.movedAway(sessionId);
  }

  /** Handles a closeSession transaction that was applied. */
  ended(sessionId: bigint): void {
    this.#leading?.remove(sessionId);
    const connection = this.#serving.get(sessionId);
    if (connection === undefined) return;
    this.#serving.delete(sessionId);
    // A client that closed its session has its answer already. If the session expired, the client
    // is disconnected.
    if (connection.isOpen) connection.destroy();
  }

  /** Forgets a connection that is gone; its session lives on. */
  disconnected(connection: ClientConnection): void {
    const { sessionId } = connection;
    for (const table of [this.#serving, this.#opening]) {
      if (table.get(sessionId) === connection) table.delete(sessionId);
    }
  }

  /** Notes a heartbeat, once until the next report. */
  touch(connection: ClientConnection): void {
    if (connection.isTouched) return;
    connection.lease.touch(this.#clock.monotonicMs(), this.#host.contact.confirmedAtMs);
    this.#touches.add(connection);
  }

  /**
   * Handles the sessions and timeouts that a learner reports. A learner passes them on to its
   * leader.
   */
  touchedElsewhere(report: Buffer): void {
    if (this.#leading === undefined) this.#touches.relay(report);
    else this.#leading.touchAll(report);
  }

  /** On a learner: returns the report for the leader's PING, which has sessions and timeouts. */
  report(bytesMax: number): Buffer {
    return this.#touches.takeReport(bytesMax);
  }

  /** Ends the sessions whose time is up. Call at each turn in which clients are served. */
  tick(closingCost: (sessionId: bigint) => number): void {
    const { isIsolated, awaitsLearners } = this.#host.contact;
    if (this.#abandonedCloses.size > 0 && !isIsolated && !this.#isReadOnly) this.#repeatCloses();
    const isDue = this.#clock.isDue(this.#leading !== undefined && (isIsolated || awaitsLearners));
    if (!isDue && !this.#hasLocalOverdue && this.#leading?.hasOverdue !== true) return;
    for (const { sessionId, timeoutMs } of this.#touches.takeLocal()) {
      this.#local.touch(sessionId, timeoutMs);
    }
    for (let count = 0; count < EXPIRED_PER_TURN_MAX; count++) {
      const sessionId = this.#local.takeExpired();
      this.#hasLocalOverdue = sessionId !== undefined;
      if (sessionId === undefined) break;
      this.#options.logger.info("Local session expired", { session: formatHex(sessionId) });
      this.#serving.get(sessionId)?.destroy();
    }
    const leading = this.#leading;
    if (leading === undefined) return;
    for (const { sessionId } of this.#touches.takeGlobal()) leading.touch(sessionId);
    for (const sessionId of leading.expire(closingCost)) {
      this.#options.metrics.sessionsExpired += 1;
      this.#options.logger.info("Session expired", { session: formatHex(sessionId) });
      this.#host.submitSession(sessionId, OpCode.closeSession, noBody);
    }
  }

  /**
   * On a leader: returns 0 if `owner` may submit a request for session `id`, else the error code.
   */
  admit(id: bigint, type: number, owner: SessionOwner, body: Buffer): number {
    const err = this.#leading?.admit(id, type, owner, body) ?? ErrorCode.sessionExpired;
    return err !== ErrorCode.ok && this.#mayBeLocal(id, owner) ? ErrorCode.ok : err;
  }

  /** On a leader: returns 0 if session `id` may own ephemeral nodes, else the error code. */
  ephemeralProblem(id: bigint, owner: SessionOwner): number {
    if (this.#leading?.has(id) === true) return ErrorCode.ok;
    return owner === HERE ? ErrorCode.ephemeralOnLocalSession : ErrorCode.sessionExpired;
  }

  /**
   * On a leader: decides whether a learner may resume a session, and returns the answer to send.
   */
  revalidate(data: Buffer, owner: number): PlainPacket {
    const reader = new JuteReader(data);
    const sessionId = reader.readLong();
    const moveZxid = this.#move(sessionId, reader.readInt(), owner);
    const answer = new JuteWriter(16);
    answer.writeLong(sessionId);
    answer.writeBool(moveZxid !== undefined);
    return { type: PacketType.revalidate, zxid: moveZxid ?? -1n, data: answer.take() };
  }

  /**
   * Handles a session that has moved to another server. If the old connection has pending requests,
   * it is closed, because their answers could not be told from answers to the new connection.
   * Otherwise it stays open until it writes, as in ZooKeeper. Its client may be alive, and after a
   * disconnect would only take the session back. But it is closed when it falls silent,
   * because the end of its session no longer tells that its client is gone.
   */
  movedAway(sessionId: bigint): void {
    const connection = this.#serving.get(sessionId);
    if (connection === undefined || connection.isMovedAway) return;
    connection.isMovedAway = true;
    if (connection.pendingCount > 0) connection.destroy();
    else connection.frames.setIdleTimeout(connection.timeoutMs, () => connection.destroy());
  }

  /** On a learner: handles the leader's answer to a revalidation. */
  revalidated(data: Buffer, moveZxid: bigint, isOvertaken: boolean): void {
    const reader = new JuteReader(data);
    const sessionId = reader.readLong();
    const waiting = this.#revalidating.get(sessionId) ?? [];
    const connection = waiting.shift();
    if (waiting.length === 0) this.#revalidating.delete(sessionId);
    if (connection?.isConnecting !== true) return;
    // A connect response would release the requests that wait behind the connect request.
    if (isOvertaken) connection.destroy();
    else this.#finishReopen(connection, reader.readBool() ? moveZxid : undefined);
  }

  #repeatCloses(): void {
    let count = 0;
    for (const { key: sessionId, value: dueMs } of this.#abandonedCloses) {
      if (dueMs > this.#clock.monotonicMs() || ++count > EXPIRED_PER_TURN_MAX) return;
      this.#abandonedCloses.delete(sessionId);
      if (this.knows(sessionId)) this.end(sessionId);
    }
  }

  #open(connection: ClientConnection, sessionId: bigint): void {
    connection.sessionId = sessionId;
    this.#opening.set(sessionId, connection);
    this.#submitCreation(connection);
  }

  #mayGoOn(connection: ClientConnection): boolean {
    if (!this.#host.takesClients()) connection.destroy();
    else if (this.#host.contact.isStale) this.#evict(connection);
    else return true;
    return false;
  }

  #reopen(connection: ClientConnection, recovery: RecoveryRequest | undefined): void {
    const { sessionId } = connection;
    connection.recovery = recovery;
    connection.lacksKey = recovery === undefined && isKeyedSession(sessionId);
    if (this.#local.touch(sessionId, connection.timeoutMs)) {
      this.#finishReopen(connection, -1n);
      return;
    }
    if (this.#isReadOnly) {
      // Other servers may know the session. So the client gets no answer, and asks them.
      connection.destroy();
      return;
    }
    if (this.#lacksContact(connection)) {
      this.#evict(connection);
      return;
    }
    if (this.#leading !== undefined) {
      this.#finishReopen(connection, this.#move(sessionId, connection.timeoutMs, HERE));
      return;
    }
    const waiting = this.#revalidating.get(sessionId) ?? [];
    waiting.at(-1)?.destroy();
    waiting.push(connection);
    this.#revalidating.set(sessionId, waiting);
    this.#host.askLeader(sessionId, connection.timeoutMs);
  }

  /**
   * On a leader: moves a session to `owner`, if there is such a session. The server of the old
   * connection is notified. That connection must write no more, not even under a new leader, which
   * does not know the owners. Returns the result of `logMove`, or undefined without a session.
   */
  #move(sessionId: bigint, timeoutMs: number, owner: SessionOwner): bigint | undefined {
    const before = this.#leading?.ownerOf(sessionId);
    if (this.#leading?.reopen(sessionId, timeoutMs, owner) !== true) return undefined;
    if (owner !== HERE) this.movedAway(sessionId);
    if (before !== owner) this.#host.sessionMoved(sessionId, owner, before);
    return this.#host.logMove(sessionId);
  }

  #finishReopen(connection: ClientConnection, moveZxid: bigint | undefined): void {
    const { sessionId } = connection;
    if (moveZxid === undefined) {
      // A deposed leader does not know the sessions of its successor.
      if (this.#mayHaveStaleLeader()) this.#evict(connection);
      else connection.sendConnectResponse(0n, 0);
      return;
    }
    // The leader sends its consent after everything that it proposed for the session before.
    connection.answersAfterZxid = moveZxid > 0n ? moveZxid : this.#host.newestZxid();
    connection.moveZxid = moveZxid;
    const earlier = this.#serving.get(sessionId);
    if (this.#local.has(sessionId)) {
      this.#serveLocal(connection);
    } else {
      this.#serving.set(sessionId, connection);
      this.#host.renewal.connected(connection);
      if (this.#awaitsMove(connection)) this.#host.catchUp(() => this.#recover(connection));
      else connection.sendConnectResponse(sessionId, connection.timeoutMs);
    }
    if (earlier !== connection) earlier?.destroy();
  }

  /** Returns the time since the last confirmation, or since service began. */
  #unconfirmedMs(): number {
    const { confirmedAtMs, servingSinceMs } = this.#host.contact;
    return Math.max(0, this.#clock.monotonicMs() - Math.max(confirmedAtMs, servingSinceMs));
  }

  /** Whether a connecting client should try another server. */
  #lacksContact({ timeoutMs }: ClientConnection): boolean {
    if (this.#host.contact.isIsolated && this.#mayHaveStaleLeader()) return true;
    return isContactLost(this.#unconfirmedMs(), timeoutMs);
  }

  #mayHaveStaleLeader(): boolean {
    if (this.#leading === undefined) return this.#host.contact.isIsolated;
    return this.#unconfirmedMs() > this.#options.electionTimeoutMs;
  }

  #evict(connection: ClientConnection): void {
    const message = this.#host.contact.isStale
      ? "Closing client connection: this server lags behind the leader by more than syncLimit"
      : "Closing client connection: no contact with a quorum";
    this.#options.limitedLog.warn(message, { session: formatHex(connection.sessionId) });
    connection.destroy();
  }

  /**
   * Whether a resumed session is answered only after its move is committed. Writes in doubt are
   * decided by then. And a client that returns to ZooKeeper's password needs all later leaders to
   * accept it, which is durable on a quorum by then.
   */
  #awaitsMove({ recovery, passwordKind }: ClientConnection): boolean {
    if ((recovery?.afterZxid ?? NOTHING_IN_DOUBT) !== NOTHING_IN_DOUBT) return true;
    return passwordKind === "generated" && this.#options.sessionKeys.issuedKind === "zookeeper";
  }

  /** Accepts a session, now that its earlier connections can change nothing more. */
  #recover(connection: ClientConnection): void {
    const { sessionId, timeoutMs, isMovedAway } = connection;
    if (isMovedAway || this.#serving.get(sessionId) !== connection) connection.destroy();
    else connection.sendConnectResponse(sessionId, timeoutMs);
  }

  #serveLocal(connection: ClientConnection): void {
    const { sessionId, timeoutMs } = connection;
    this.#serving.set(sessionId, connection);
    connection.isLocal = true;
    connection.isReadOnly = this.#isReadOnly;
    connection.sendConnectResponse(sessionId, timeoutMs);
    if (mayHoldZooKeepers(connection)) this.#local.guessable.add(sessionId);
    else this.#local.guessable.delete(sessionId);
  }

  #submitCreation(connection: ClientConnection): void {
    const { sessionId, timeoutMs, hasRequestedUpgrade } = connection;
    if (hasRequestedUpgrade) this.#host.renewal.upgrading(connection);
    const body = new JuteWriter(8);
    body.writeInt(timeoutMs);
    this.#host.submitSession(sessionId, OpCode.createSession, body.take());
  }

  /**
   * Whether a session may be local to another server. The leader does not know local sessions; they
   * belong to the server that issued their ids.
   */
  #mayBeLocal(id: bigint, owner: SessionOwner): boolean {
    if (!this.#options.localSessionsEnabled || this.#leading?.has(id) === true) return false;
    if (isKeyedSession(id)) return false;
    return owner === HERE ? this.#local.has(id) : !isIssuedBy(id, this.#options.sid);
  }
}
