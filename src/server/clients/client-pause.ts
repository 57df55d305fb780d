/**
 * Keeps clients connected during a leadership transfer (decision 0007). First all clients are held:
 * the server works as before, but new requests stay unread in their sockets. Once the leader has
 * stepped down, the server keeps the clients without pending requests, which cannot observe the
 * leader change. Nothing is sent to them meanwhile, because transactions applied then are committed
 * only when the server serves again. All other clients are disconnected, and so are the kept ones
 * if the transfer times out.
 */
import type { ClientConnection } from "./client-connection.ts";
import { PauseReason } from "./framed-socket.ts";

/** Timeout of each of the states `held` and `kept`. */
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
