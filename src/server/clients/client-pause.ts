/**
 * Keeps clients connected while the leadership is handed over (decision 0007). First all
 * clients are held: the server works as before but takes no more requests, which stay in their
 * sockets. Once the leader has handed over, the server keeps the clients that have no pending
 * requests. All their requests were answered, so they cannot tell the next leader from the last
 * one. Nothing is sent to them meanwhile, because transactions applied then are decided only when
 * the server serves again. All other clients are disconnected, and so is everybody if the hand-over
 * takes too long.
 */
import type { ClientConnection } from "./client-connection.ts";
import { PauseReason } from "./framed-socket.ts";

/** Longest time that clients are held before a hand-over, or kept after it, in ms. */
const WAIT_MS_MAX = 2000;

type State = "none" | "held" | "kept";

export class ClientPause {
  readonly #connections: ReadonlySet<ClientConnection>;
  #state: State = "none";
  #sinceMs = 0;
  /** The epoch whose leader has handed over. */
  #epoch = 0;

  constructor(connections: ReadonlySet<ClientConnection>) {
    this.#connections = connections;
  }

  /** True if requests of clients are not taken. */
  get isOn(): boolean {
    return this.#state !== "none";
  }

  /** Whether clients wait for the next leader. */
  get isKeeping(): boolean {
    return this.#state === "kept";
  }

  /** Returns the current state if it has lasted too long, else `none`. */
  overdue(nowMs: number): State {
    return nowMs - this.#sinceMs > WAIT_MS_MAX ? this.#state : "none";
  }

  /** Stops taking requests, including those of clients that connect later. */
  hold(nowMs: number): void {
    this.#enter("held", nowMs);
    for (const connection of this.#connections) this.added(connection);
  }

  added(connection: ClientConnection): void {
    if (this.#state !== "none") connection.frames.hold(PauseReason.handOver);
  }

  /**
   * Begins to wait for the next leader. The caller closes the connections with pending requests.
   *
   * @param epoch of the leader that has handed over.
   */
  keep(nowMs: number, epoch: number): void {
    if (this.#state === "none") this.hold(nowMs);
    this.#enter("kept", nowMs);
    this.#epoch = epoch;
  }

  /**
   * Whether the kept clients are outdated when a leader of `epoch` begins. If there was another
   * leader in between, their sessions may have moved without notice to this server.
   */
  isStaleAt(epoch: number): boolean {
    return this.isKeeping && epoch !== this.#epoch + 1;
  }

  release(): void {
    if (this.#state === "none") return;
    this.#state = "none";
    for (const connection of this.#connections) connection.frames.release(PauseReason.handOver);
  }

  #enter(state: State, nowMs: number): void {
    this.#state = state;
    this.#sinceMs = nowMs;
  }
}
