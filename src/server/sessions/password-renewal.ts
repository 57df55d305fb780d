/**
 * Moves this server's clients to the kind of password that the ensemble issues (decision 0039). A
 * client gets the new password when it reconnects, and proves that it has taken it when it
 * reconnects again. The leader hears of each proof.
 */
import { GENERATED_KEY, NO_ROUND, PacketType, encodePasswordNews } from "../../wire/index.ts";
import type { PasswordNews, QuorumPacket, SessionKeyState } from "../../wire/index.ts";
import type { SessionKeys } from "../auth/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import type { GracefulClose } from "../clients/graceful-close.ts";
import type { Replica } from "../replica/replica.ts";
import { UnsettledSessions } from "./unsettled-sessions.ts";

/** The parts of a server that a renewal uses. */
interface Server {
  readonly replica: Replica;
  readonly authenticator: { readonly sessionKeys: SessionKeys };
  readonly sessions: { touch(connection: ClientConnection): void };
  readonly connections: ReadonlySet<ClientConnection>;
  readonly closer: GracefulClose;
}

interface Router {
  /** Calls `synced` when everything that the leader has proposed so far is applied here. */
  catchUp(synced: () => void): void;
  sendToLeader(packet: Omit<QuorumPacket, "authInfo">): void;
}

const STEP_MS = 250;
/** The most connections that one step examines, and so the most sessions in a report. */
const EXAMINED_PER_STEP_MAX = 4000;
/**
 * The steps over which all clients are disconnected once, and the fewest clients of a step. The
 * return to ZooKeeper's passwords is quick, because a member may be waiting for it.
 */
const PACE = { toKey: { steps: 120, least: 25 }, toZooKeeper: { steps: 8, least: 250 } };
/** A client that ignores new passwords is left alone after this many disconnects by one server. */
const DISCONNECTS_MAX = 2;
/** Leaves a client time to log in, and to show that it is ClickHouse. */
const CONNECTED_MS_MIN = 1000;
/** The Java client may wait two seconds before it reconnects. */
const TIMEOUT_MS_MIN = 4000;

export function mayHoldZooKeepers({ passwordKind }: ClientConnection): boolean {
  return passwordKind === "zookeeper" || passwordKind === "unproven";
}

export class PasswordRenewal {
  readonly #server: Server;
  readonly #router: () => Router;
  /** The connections that this round has not examined, oldest first. */
  readonly #due = new Set<ClientConnection>();
  readonly #disconnects = new Map<bigint, number>();
  /** Set while this server leads and serves. */
  #unsettled: UnsettledSessions | undefined;
  #round: number | undefined;
  #dueCountMax = 0;
  #steppedAtMs = -Infinity;

  constructor(server: Server, router: () => Router) {
    this.#server = server;
    this.#router = router;
  }

  #key(): SessionKeyState | undefined {
    return this.#server.replica.peer.sessionKey;
  }

  /** On a leader: how many sessions may hold a password of the former kind, if that is known. */
  get unsettledCount(): number | undefined {
    const key = this.#key();
    const count = key?.round === this.#round ? this.#unsettled?.ids?.size : undefined;
    return count !== undefined && key?.phase === "keyed" ? key.exempt.size : count;
  }

  /** Begins again, because reports are lost with a link or a leader. */
  restart(isLeading: boolean): void {
    this.#round = undefined;
    this.#unsettled = isLeading ? new UnsettledSessions() : undefined;
    this.#due.clear();
  }

  /** Notes a connection that has begun to serve a global session. */
  connected(connection: ClientConnection): void {
    const key = this.#key();
    if (key !== undefined && concerns(key, connection)) this.#due.add(connection);
  }

  disconnected(connection: ClientConnection): void {
    this.#due.delete(connection);
  }

  /** Call before a local session's creation is submitted: the leader must hear of it first. */
  upgrading(connection: ClientConnection): void {
    if (!mayHoldZooKeepers(connection)) return;
    this.#tell({ round: NO_ROUND, settled: [], guessable: [connection.sessionId] });
  }

  created(sessionId: bigint): void {
    this.#unsettled?.created(sessionId);
  }

  ended(sessionId: bigint): void {
    this.#unsettled?.ended(sessionId);
    this.#disconnects.delete(sessionId);
  }

  /** On a leader: handles the news of any server. */
  receive(news: PasswordNews): void {
    this.#followRound();
    this.#unsettled?.receive(news);
    if (news.guessable.length > 0) this.#publish();
  }

  /** Call at each turn in which this server serves. */
  tick(nowMs: number): void {
    const key = this.#followRound();
    if (key === undefined || nowMs - this.#steppedAtMs < STEP_MS) return;
    this.#steppedAtMs = nowMs;
    const { isServing, peer } = this.#server.replica;
    // Without a quorum, a client that is disconnected could not come back.
    if (!isServing || peer.contact.isIsolated || peer.contact.isStale) return;
    const settled = this.#examine(key, nowMs);
    if (settled.length > 0) this.#tell({ round: key.round, settled, guessable: [] });
    this.#publish();
  }

  #followRound(): SessionKeyState | undefined {
    const key = this.#key();
    if (key === undefined || key.round === this.#round) return key;
    this.#round = key.round;
    this.#dueCountMax = 0;
    this.#disconnects.clear();
    for (const connection of this.#server.connections)
      if (connection.isOpen || connection.isConnecting) this.connected(connection);
    const unsettled = this.#unsettled;
    unsettled?.begin(key, this.#server.replica.tree.globalSessions);
    if (unsettled !== undefined && unsettled.ids === undefined)
      this.#router().catchUp(() => unsettled.caughtUp(key.round));
    return key;
  }

  /** Disconnects some of the clients that lack proof, and returns the sessions that have it. */
  #examine(key: SessionKeyState, nowMs: number): bigint[] {
    const { steps, least } = key.phase === "zookeeper" ? PACE.toZooKeeper : PACE.toKey;
    this.#dueCountMax = Math.max(this.#dueCountMax, this.#due.size);
    let allowance = Math.max(least, this.#dueCountMax / steps);
    const settled: bigint[] = [];
    for (const connection of this.#due.values().take(EXAMINED_PER_STEP_MAX)) {
      const { sessionId, connectedAtMs } = connection;
      const count = this.#disconnects.get(sessionId) ?? 0;
      // The client of a session that has moved may have got another password since.
      const isCurrent = connection.isOpen && !connection.isMovedAway && concerns(key, connection);
      if (isCurrent && isSettled(key, connection)) settled.push(sessionId);
      else if (isCurrent && count < DISCONNECTS_MAX && this.#mayDisconnect(connection)) {
        if (allowance < 1 || nowMs - connectedAtMs < CONNECTED_MS_MIN) continue;
        allowance -= 1;
        this.#disconnects.set(sessionId, count + 1);
        // The client has its whole timeout to come back.
        this.#server.sessions.touch(connection);
        void this.#server.closer.close([connection]);
      }
      if (!connection.isConnecting) this.#due.delete(connection);
    }
    return settled;
  }

  /** With a key file, the administrator decides when clients reconnect. */
  #mayDisconnect({ timeoutMs }: ClientConnection): boolean {
    return (
      this.#server.authenticator.sessionKeys.issuer === GENERATED_KEY && timeoutMs >= TIMEOUT_MS_MIN
    );
  }

  #tell(news: PasswordNews): void {
    if (this.#unsettled !== undefined) this.receive(news);
    else if ((this.#key()?.round ?? NO_ROUND) !== NO_ROUND) {
      const data = encodePasswordNews(news);
      this.#router().sendToLeader({ type: PacketType.passwordNews, zxid: -1n, data });
    }
  }

  #publish(): void {
    const sessions = this.#unsettled?.ids;
    const { replica } = this.#server;
    const key = this.#key();
    if (sessions !== undefined) replica.peer.leader?.keyRollout.noteUnsettled(sessions);
    if (this.#key() !== key) replica.schedule();
  }
}

/** A local session would not survive a move to another server. */
function concerns({ phase, exempt }: SessionKeyState, connection: ClientConnection): boolean {
  if (connection.isLocal) return false;
  return phase !== "keyed" || exempt.has(connection.sessionId);
}

function isSettled({ phase }: SessionKeyState, connection: ClientConnection): boolean {
  const { passwordKind, isClickHouse } = connection;
  // ClickHouse never resumes a session, so it needs no password.
  if (isClickHouse || passwordKind === "file") return true;
  return passwordKind === (phase === "zookeeper" ? "zookeeper" : "generated");
}
