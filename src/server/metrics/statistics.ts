/**
 * Counters of client traffic, as the four-letter words and the admin server report them: packets,
 * latencies and sizes, for the whole server and for each connection. They are updated on the hot
 * path, so an update costs only a few additions. Reports do the rest of the arithmetic.
 */

/** Durations of requests, in ms. */
class LatencySummary {
  count = 0;
  sumMs = 0;
  #minMs = Infinity;
  #maxMs = 0;

  note(latencyMs: number): void {
    this.count += 1;
    this.sumMs += latencyMs;
    if (latencyMs < this.#minMs) this.#minMs = latencyMs;
    if (latencyMs > this.#maxMs) this.#maxMs = latencyMs;
  }

  /** 0 before the first request, like `meanMs` and `maxMs`. */
  get minMs(): number {
    return this.count === 0 ? 0 : this.#minMs;
  }

  get meanMs(): number {
    return this.count === 0 ? 0 : this.sumMs / this.count;
  }

  get maxMs(): number {
    return this.#maxMs;
  }

  reset(): void {
    this.count = 0;
    this.sumMs = 0;
    this.#minMs = Infinity;
    this.#maxMs = 0;
  }
}

/** Sizes of packets, in bytes; -1 before the first one. */
export class SizeSummary {
  last = -1;
  min = -1;
  max = -1;

  note(bytes: number): void {
    this.last = bytes;
    if (this.min < 0 || bytes < this.min) this.min = bytes;
    if (bytes > this.max) this.max = bytes;
  }

  reset(): void {
    this.last = -1;
    this.min = -1;
    this.max = -1;
  }
}

/** Traffic of all clients of a server; connections add to it. */
export class ConnectionStatistics {
  received = 0;
  sent = 0;
  /** Replies above `jute.maxbuffer`. */
  longReplies = 0;
  /** Requests of sessions that were refused for a length, as above `jute.maxbuffer`. */
  longRequests = 0;
  readonly latency = new LatencySummary();

  reset(): void {
    this.received = 0;
    this.sent = 0;
    this.latency.reset();
  }
}

/** Traffic of one connection, and its last answered request. */
export class ConnectionActivity {
  received = 0;
  sent = 0;
  /** Opcode of the last answered request; null before the first answer. */
  lastType: number | null = null;
  /** Xid of the last request that the client numbered itself; -1 before the first. */
  lastXid = -1;
  lastZxid = -1n;
  /** When answers were last sent, in monotonic ms; 0 for never. */
  lastSentAtMs = 0;
  lastLatencyMs = 0;
  readonly latency = new LatencySummary();

  /** Records an answered request. */
  answered(xid: number, type: number, zxid: bigint, latencyMs: number): void {
    // Pings and similar requests have negative xids, and do not replace the client's last xid.
    if (xid >= 0) this.lastXid = xid;
    this.lastType = type;
    this.lastZxid = zxid;
    this.lastLatencyMs = latencyMs;
    this.latency.note(latencyMs);
  }

  reset(): void {
    this.received = 0;
    this.sent = 0;
    this.lastType = null;
    this.lastXid = -1;
    this.lastZxid = -1n;
    this.lastSentAtMs = 0;
    this.lastLatencyMs = 0;
    this.latency.reset();
  }
}
