/**
 * Pauses clients during a leadership transfer (decision 0007), and while a single server starts.
 * The server works as before, but new requests and connects stay unread in their sockets.
 */
import type { ClientConnection } from "./client-connection.ts";
import { PauseReason } from "./framed-socket.ts";

const PAUSE_MS_MAX = 2000;

export class ClientPause {
  readonly #connections: ReadonlySet<ClientConnection>;
  #deadlineMs = Infinity;

  constructor(connections: ReadonlySet<ClientConnection>) {
    this.#connections = connections;
  }

  /** True if requests of clients are not taken. */
  get isOn(): boolean {
    return this.#deadlineMs !== Infinity;
  }

  /** Stops taking requests, including those of clients that connect later. */
  hold(nowMs: number): void {
    this.#deadlineMs = nowMs + PAUSE_MS_MAX;
    for (const connection of this.#connections) this.added(connection);
  }

  added(connection: ClientConnection): void {
    if (this.isOn) connection.frames.hold(PauseReason.handOver);
  }

  tick(nowMs: number): void {
    if (nowMs > this.#deadlineMs) this.release();
  }

  release(): void {
    if (!this.isOn) return;
    this.#deadlineMs = Infinity;
    for (const connection of this.#connections) connection.frames.release(PauseReason.handOver);
  }
}
