/**
 * Limits the outstanding requests of all clients of a server together (ZooKeeper 3.9
 * `globalOutstandingLimit`, `RequestThrottler` and the limits on large requests). Reads are
 * answered at once, so outstanding requests are writes, syncs and what waits behind them. A
 * connection that sends too much is not read until there is room; its requests are never dropped.
 *
 * Limits are checked after a request was taken, so each connection may exceed them by one. Only a
 * long request needs room in `buffers` first.
 */
import { KeyedQueue } from "../../base/index.ts";
import type { RequestLimitSettings } from "../../config/index.ts";
import { WireError } from "../../wire/index.ts";
import { BufferLimits } from "./buffer-limits.ts";
import type { Peer } from "../../zab/index.ts";

/** The limit that may change at any time. */
export interface OutstandingLimit {
  /** Outstanding requests above which a connection that has any of them is not read. */
  readonly globalOutstandingLimit: number;
}

/** A connection as the limits see it. */
export interface LimitedConnection {
  /** Its outstanding requests. */
  readonly pendingCount: number;
  /** Stops reading the connection. */
  holdRequests(): void;
  /** Resumes reading; new requests may arrive during the call. */
  releaseRequests(): void;
}

export class RequestLimits {
  readonly settings: RequestLimitSettings;
  readonly buffers: BufferLimits;
  readonly #live: OutstandingLimit;
  readonly #shareCount: () => number;
  /** Number of times that a connection was held back, and number of refused large requests. */
  heldCount = 0;
  largeRefusedCount = 0;
  /** The memory of the requests above `jute.maxbuffer`, from their first byte on. */
  longBytes = 0;
  /** Connections held back, in order. */
  readonly #held = new KeyedQueue<LimitedConnection>();
  #inFlight = 0;
  #largeBytes = 0;
  #bytes = 0;
  readonly #bytesMax: number;

  /**
   * @param shareCount - returns how many servers share `globalOutstandingLimit` now.
   * @param bytesMax - outstanding bytes above which a connection that has any of them is not read.
   */
  constructor(
    settings: RequestLimitSettings,
    live: OutstandingLimit,
    shareCount = () => 1,
    bytesMax = Infinity,
  ) {
    this.#bytesMax = bytesMax;
    this.settings = settings;
    this.buffers = new BufferLimits(settings.replyBytesMax, () => this.#bytes);
    this.#live = live;
    this.#shareCount = shareCount;
  }

  /** Outstanding requests of all connections. */
  get inFlight(): number {
    return this.#inFlight;
  }

  /** Whether there is room for a request of this length. Counts a refusal. */
  admits(length: number): boolean {
    const { largeRequestBytesMax } = this.settings;
    if (!this.#isLarge(length) || this.#largeBytes + length <= largeRequestBytesMax) return true;
    this.largeRefusedCount += 1;
    return false;
  }

  /**
   * Checks the length of a frame. Call this before memory is reserved for the frame.
   *
   * @throws WireError `bad-length` when there is no room for another large request.
   */
  checkLength(length: number): void {
    if (this.admits(length)) return;
    const { largeRequestBytesMax } = this.settings;
    throw new WireError(
      "bad-length",
      `Cannot accept large request of ${length} bytes: ${this.#largeBytes} are ` +
        `in flight, largeRequestMaxBytes allows ${largeRequestBytesMax}`,
    );
  }

  /**
   * Counts a request of so many bytes as outstanding; `connection` must have counted it already.
   */
  began(connection: LimitedConnection, bytes: number): void {
    this.#inFlight += 1;
    this.#bytes += bytes;
    if (this.#isLarge(bytes)) this.#largeBytes += bytes;
    if (!this.#mustHold(connection)) return;
    if (!this.#held.has(connection)) {
      this.#held.add(connection);
      this.heldCount += 1;
    }
    connection.holdRequests();
  }

  /**
   * Counts a request as finished: it was answered, or its connection is gone. `connection` must no
   * longer count it.
   */
  finished(connection: LimitedConnection, bytes: number): void {
    this.#inFlight -= 1;
    this.#bytes -= bytes;
    if (this.#isLarge(bytes)) this.#largeBytes -= bytes;
    if (this.#held.size === 0) return;
    if (this.#held.has(connection) && !this.#mustHold(connection)) this.#release(connection);
    if (this.settings.requestThrottleMax === 0) return;
    // Other held connections may have no outstanding request whose end would release them.
    for (const { key: other } of this.#held) {
      if (this.#isFull()) break;
      if (!this.#mustHold(other)) this.#release(other);
    }
  }

  /** Drops a connection that is gone; all its requests must be finished. */
  forget(connection: LimitedConnection): void {
    this.#held.delete(connection);
  }

  #isFull(): boolean {
    const { requestThrottleMax } = this.settings;
    return requestThrottleMax > 0 && this.#inFlight >= requestThrottleMax;
  }

  #mustHold(connection: LimitedConnection): boolean {
    if (this.#isFull()) return true;
    if (connection.pendingCount === 0) return false;
    if (this.#bytes > this.#bytesMax) return true;
    return this.#inFlight * this.#shareCount() > this.#live.globalOutstandingLimit;
  }

  #release(connection: LimitedConnection): void {
    this.#held.delete(connection);
    connection.releaseRequests();
  }

  #isLarge(bytes: number): boolean {
    const { largeRequestThresholdBytes } = this.settings;
    return largeRequestThresholdBytes >= 0 && bytes > largeRequestThresholdBytes;
  }
}

/**
 * Returns how many servers share the limit on requests. A leader and its followers share it, as in
 * ZooKeeper.
 */
export function shareOfRequests({ role, membership }: Pick<Peer, "role" | "membership">): number {
  return role === "observing" ? 1 : Math.max(1, membership.voters.length - 1);
}
