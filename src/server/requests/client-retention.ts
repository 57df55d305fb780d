/**
 * Keeps clients connected across a leader change, planned or not (decision 0035).
 *
 * Between two leaders the connections are corked. Transactions still produce replies and events,
 * which leave only when the server serves again with the same tree: then all of them are committed.
 * The server then also has every transaction that earlier epochs will ever commit. So a request
 * that is still pending has had no effect, and is submitted again.
 */
import type { ClientConnection } from "../clients/client-connection.ts";
import type { GracefulClose } from "../clients/graceful-close.ts";
import type { Replica } from "../replica/replica.ts";
import type { ReadRounds } from "./read-rounds.ts";
import type { RequestRouter } from "./request-router.ts";

/** The longest wait for a leader. After it, clients are better off at another server. */
const RETENTION_MS_MAX = 3000;

export interface ClientRetentionOptions {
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
  /** The last epoch in which this server served, and whether its leader logged session moves. */
  #served = { epoch: 0, logsMoves: false };

  constructor(options: ClientRetentionOptions) {
    this.#options = options;
  }

  /** Whether clients wait for the next leader. */
  get isOn(): boolean {
    return this.#deadlineMs !== Infinity;
  }

  isOverdue(nowMs: number): boolean {
    return nowMs > this.#deadlineMs;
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
    this.#deadlineMs = nowMs + RETENTION_MS_MAX;
    for (const connection of connections) {
      // If its move record is lost, another server may retain the session's previous connection.
      const isCurrent = connection.moveZxid <= replica.peer.lastZxid;
      if (connection.isOpen && isCurrent) this.#retained.push(connection);
      else closer.drop(connection);
    }
    for (const connection of this.#retained) connection.frames.cork();
    replica.peer.retainsClients = this.#retained.length > 0;
  }

  /** Whether the history of `epoch` settles all pending requests, and shows all session moves. */
  canResumeIn(epoch: number): boolean {
    const next = this.#served.epoch + 1;
    return epoch === next || (epoch > next && this.#options.replica.peer.movesLoggedSince <= next);
  }

  /** Call whenever the server begins to serve. */
  resume(epoch: number): void {
    const { replica, closer } = this.#options;
    const { logsMoves } = replica.peer;
    this.#served = { epoch, logsMoves };
    for (const connection of this.#end()) {
      if (logsMoves) this.#resubmit(connection);
      // ZooKeeper or an older release may not support the request.
      else if (connection.pendingCount > 0) closer.closeNow(connection);
      connection.frames.uncork();
    }
  }

  /** Disconnects the retained clients, and discards their output. */
  abort(): void {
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
