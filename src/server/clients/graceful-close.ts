/**
 * Closes connections gracefully: stops reading requests, sends the pending responses, then closes.
 * So each write is either answered or has no effect, unless `DRAIN_TIMEOUT_MS` expires first.
 */
import { KeyedQueue } from "../../base/index.ts";
import type { ClientConnection } from "./client-connection.ts";
import { PauseReason } from "./framed-socket.ts";

export const DRAIN_TIMEOUT_MS = 5000;
/** Closing a socket with unread requests resets it, and the client could miss the last answers. */
const LINGER_MS_MAX = 500;
const ENDS_PER_TURN_MAX = 1000;

interface Closing {
  readonly closed: Promise<void>;
  /** Destroys the connection when its time is up. */
  timer: NodeJS.Timeout;
}

export class GracefulClose {
  readonly #closing = new Map<ClientConnection, Closing>();
  /** Those of them that wait for their answers. The others wait for the client to close. */
  readonly #waiting = new KeyedQueue<ClientConnection>();

  /** Whether a connection has a session, and is not being closed. */
  isOpen(connection: ClientConnection): boolean {
    return connection.isOpen && !this.#closing.has(connection);
  }

  /** Closes the connections that have a session, and resolves when they are closed. */
  async close(connections: Iterable<ClientConnection>): Promise<void> {
    const closes = [...connections].filter((one) => one.isOpen || this.#closing.has(one));
    await Promise.all(closes.map((one) => this.#begin(one).closed));
  }

  /** Closes a connection whose unanswered requests will never have an effect. */
  closeNow(connection: ClientConnection): void {
    if (connection.isOpen) this.#end(connection);
    else this.drop(connection);
  }

  /** Destroys a connection that has begun a session, unless it has its answers and is ending. */
  drop(connection: ClientConnection): void {
    const isEnding = this.#closing.has(connection) && !this.#waiting.has(connection);
    if (connection.hasBegunHandshake && !isEnding) connection.destroy();
  }

  /** Ends the connections that have all answers. Call it in each turn in which output may leave. */
  tick(): void {
    let left = ENDS_PER_TURN_MAX;
    for (const { key: connection } of this.#waiting) {
      if (connection.pendingCount > 0) continue;
      this.#end(connection);
      if (--left === 0) return;
    }
  }

  #begin(connection: ClientConnection): Closing {
    const known = this.#closing.get(connection);
    if (known !== undefined) return known;
    const { promise: closed, resolve } = Promise.withResolvers<undefined>();
    const closing = { closed, timer: setTimeout(() => connection.destroy(), DRAIN_TIMEOUT_MS) };
    this.#closing.set(connection, closing);
    this.#waiting.add(connection);
    connection.frames.hold(PauseReason.closing);
    connection.socket.on("close", () => {
      clearTimeout(closing.timer);
      this.#closing.delete(connection);
      this.#waiting.delete(connection);
      resolve(undefined);
    });
    return closing;
  }

  #end(connection: ClientConnection): void {
    const closing = this.#begin(connection);
    this.#waiting.delete(connection);
    clearTimeout(closing.timer);
    closing.timer = setTimeout(() => connection.destroy(), LINGER_MS_MAX);
    connection.end();
    connection.frames.detach();
  }
}
