/**
 * Closes connections without losing an answer. A connection takes no more requests, gets the
 * answers to those that it has, and is then closed. So each write is answered or has no effect,
 * unless the ensemble is too slow for `ANSWER_MS_MAX`.
 */
import type { ClientConnection } from "./client-connection.ts";
import { PauseReason } from "./framed-socket.ts";

const ANSWER_MS_MAX = 5000;
/** Closing a socket with unread requests resets it, and the client could miss the last answers. */
const LINGER_MS_MAX = 500;

export class GentleClose {
  /** Whether the server is stopping, and must open no more sessions. */
  hasBegun = false;
  readonly #connections: ReadonlySet<ClientConnection>;
  /** Connections that wait for their answers, with the function that lets them linger. */
  readonly #waiting = new Map<ClientConnection, () => void>();

  constructor(connections: ReadonlySet<ClientConnection>) {
    this.#connections = connections;
  }

  /** Resolves when all connections with a session are closed. */
  async closeAll(): Promise<void> {
    this.hasBegun = true;
    const all = [...this.#connections];
    for (const connection of all) if (connection.isConnecting) connection.destroy();
    await this.close(all);
  }

  /** Resolves when those of `connections` that have a session are closed. */
  async close(connections: readonly ClientConnection[]): Promise<void> {
    await Promise.all(connections.filter(({ isOpen }) => isOpen).map((one) => this.#close(one)));
  }

  /** Ends the connections that have all answers. Call it in each turn in which output may leave. */
  keep(): void {
    if (this.#waiting.size === 0) return;
    for (const [connection, linger] of this.#waiting) {
      if (connection.pendingCount > 0) continue;
      this.#waiting.delete(connection);
      connection.end();
      connection.frames.detach();
      linger();
    }
  }

  #close(connection: ClientConnection): Promise<void> {
    const destroy = (): void => connection.destroy();
    let timer = setTimeout(destroy, ANSWER_MS_MAX);
    connection.frames.hold(PauseReason.closing);
    this.#waiting.set(connection, () => {
      clearTimeout(timer);
      timer = setTimeout(destroy, LINGER_MS_MAX);
    });
    return new Promise((resolve) => {
      connection.socket.on("close", () => {
        clearTimeout(timer);
        this.#waiting.delete(connection);
        resolve();
      });
    });
  }
}
