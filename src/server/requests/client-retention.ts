/**
 * Keeps clients connected across a leader change, planned or not (decision 0035).
 *
 * Between two leaders the connections are corked. Transactions still produce replies and events,
 * which leave only when the server serves again with the same tree: then all of them are committed.
 * The server then also has every transaction that earlier epochs will ever commit. So a request
 * that is still pending has had no effect, and is submitted again. Under the same leader, a sync
 * establishes that first.
 */
import type { Logger } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import type { GracefulClose } from "../clients/graceful-close.ts";
import type { Replica } from "../replica/replica.ts";
import { STALL_MS } from "../sessions/session-clock.ts";
import type { ReadRounds } from "./read-rounds.ts";
import type { RequestRouter } from "./request-router.ts";

/** The wait for an election. After it, clients are better off at another server. */
const ELECTION_MS_MAX = 3000;

export interface ClientRetentionOptions {
  readonly config: ServerConfig;
  readonly logger: Logger;
  readonly replica: Replica;
  readonly router: RequestRouter;
  readonly rounds: ReadRounds;
  readonly closer: GracefulClose;
  readonly connections: ReadonlySet<ClientConnection>;
}

export class ClientRetention {
  readonly #options: ClientRetentionOptions;
  readonly #retained: ClientConnection[] = [];
  #deadlineMs = Infinity;
  #isAfterSilence = false;
  #turnAtMs = Infinity;
  #wokeAtMs = -Infinity;
  /** The last service: its epoch, and its `Peer.logsMoves` and `Peer.isResumable`. */
  #served = { epoch: 0, logsMoves: false, isResumable: false };

  constructor(options: ClientRetentionOptions) {
    this.#options = options;
  }

  /** Whether clients wait for the next leader. */
  get isOn(): boolean {
    return this.#deadlineMs !== Infinity;
  }

  /** Whether clients wait because of a silence that ZooKeeper would still sit out. */
  get isAfterSilence(): boolean {
    return this.isOn && this.#isAfterSilence;
  }

  /** Call at each turn. */
  isOverdue(nowMs: number): boolean {
    this.#noteTurn(nowMs);
    return nowMs > this.#deadlineMs;
  }

  #noteTurn(nowMs: number): void {
    const { config, logger } = this.#options;
    const forMs = Math.round(nowMs - this.#turnAtMs);
    if (forMs > STALL_MS) this.#wokeAtMs = nowMs;
    if (config.replicated && forMs > 2 * STALL_MS)
      logger.info("This process was paused", { forMs });
    this.#turnAtMs = nowMs;
  }

  /** After a silence, clients wait as long as in ZooKeeper: `syncLimit` from the last contact. */
  #setDeadline(nowMs: number, isHandOver: boolean): void {
    const { confirmedAtMs, servingSinceMs, isIsolated, end } = this.#options.replica.peer.contact;
    const { electionTimeoutMs, syncLimitTicks, tickTimeMs } = this.#options.config;
    const contactAtMs = Math.max(confirmedAtMs, servingSinceMs);
    const wasSilent = !isHandOver && (isIsolated || nowMs - contactAtMs > electionTimeoutMs);
    const silenceEndMs = contactAtMs + Math.max(syncLimitTicks * tickTimeMs, 2 * electionTimeoutMs);
    const electionEndMs = nowMs + ELECTION_MS_MAX;
    let deadlineMs = wasSilent ? silenceEndMs : electionEndMs;
    if (end === "deposed") deadlineMs = Math.max(deadlineMs, electionEndMs);
    else if (end === "closed") deadlineMs = Math.min(deadlineMs, electionEndMs);
    this.#isAfterSilence = wasSilent && end !== "closed";
    // This server's own stall has not shown that it is cut off.
    this.#noteTurn(nowMs);
    this.#deadlineMs = Math.max(deadlineMs, this.#wokeAtMs + ELECTION_MS_MAX);
  }

  /**
   * Corks the open connections and closes the others. Does nothing if sessions may have moved
   * without a trace: the old connection of such a session must never write again. Nor does it
   * without leases, when the wait could outlast a session.
   */
  begin(nowMs: number, isHandOver: boolean): void {
    const { connections, closer, replica } = this.#options;
    const hasLeases = replica.peer.contact.confirmedAtMs !== Infinity;
    if (!isHandOver && !(hasLeases && this.#served.logsMoves)) return;
    // The election waits for the disk.
    if (replica.isDiskStalled) {
      this.abort("The disk is stalled", [...connections]);
      return;
    }
    this.#setDeadline(nowMs, isHandOver);
    this.#retained.length = 0;
    for (const connection of connections) {
      if (connection.isOpen) this.#retained.push(connection);
      else closer.drop(connection);
    }
    for (const connection of this.#retained) connection.frames.cork();
    replica.peer.retainsClients = this.#retained.length > 0;
    this.truncated(replica.peer.lastZxid);
  }

  /** If a move record is lost, another server may retain the session's previous connection. */
  truncated(lastZxid: bigint): void {
    for (const connection of this.#retained)
      if (connection.moveZxid > lastZxid) connection.destroy();
  }

  isSameEpoch(epoch: number): boolean {
    return this.isOn && epoch === this.#served.epoch;
  }

  /** Whether the history of `epoch` settles all pending requests, and shows all session moves. */
  canResumeIn(epoch: number): boolean {
    const { isResumable, movesLoggedSince } = this.#options.replica.peer;
    if (this.isSameEpoch(epoch)) return isResumable && this.#served.isResumable;
    const next = this.#served.epoch + 1;
    return epoch === next || (epoch > next && movesLoggedSince <= next);
  }

  /** Call whenever the server begins to serve. */
  resume(epoch: number): void {
    const { replica, router } = this.#options;
    const { logsMoves, isResumable } = replica.peer;
    const isSameEpoch = this.isSameEpoch(epoch);
    this.#served = { epoch, logsMoves, isResumable };
    // The leader has closed the old link, but may not have committed all its requests yet.
    if (isSameEpoch) router.catchUp(() => this.#release());
    else this.#release();
  }

  #release(): void {
    const { replica, closer } = this.#options;
    if (!replica.isServing) return;
    for (const connection of this.#end()) {
      if (this.#served.logsMoves) this.#resubmit(connection);
      // ZooKeeper may not support the request.
      else if (connection.pendingCount > 0) closer.closeNow(connection);
      connection.frames.uncork();
    }
  }

  /** Disconnects the retained clients, and discards their output. */
  abort(reason: string, affected = this.#retained): void {
    const count = affected.filter(({ isOpen }) => isOpen).length;
    if (count > 0)
      this.#options.logger.warn("Disconnecting the waiting clients", { count, reason });
    for (const connection of this.#end()) connection.destroy();
  }

  #end(): ClientConnection[] {
    this.#deadlineMs = Infinity;
    this.#options.replica.peer.retainsClients = false;
    return this.#retained.splice(0);
  }

  #resubmit(connection: ClientConnection): void {
    const { router, rounds } = this.#options;
    for (const request of connection.pendingRequests()) {
      if (!connection.isOpen) return;
      if (request.round?.isDone === false) request.round = rounds.join(connection);
      if (request.body === null) rounds.sendBefore(connection);
      if (request.submission !== null) router.route(request.submission);
      else if (request.syncPath !== null) router.sync(connection, request.syncPath);
    }
  }
}
