/**
 * The time until which a session is guaranteed not to expire. Times use the clock of `Session`.
 *
 * Only the leader expires sessions. A follower reports client activity to it every half tick, which
 * is at most a quarter of a session timeout. A partitioned follower reports nothing, but still
 * answers pings and reads for a while. So a request extends the lease only once the leader has
 * answered a sync sent a quarter of the timeout later, on the same connection.
 */

/** Fraction of the session timeout within which a follower reports a request. */
const REPORT_FRACTION = 1 / 4;
/** Safety margin for late timers and clock drift, as a fraction of the session timeout. */
const MARGIN_FRACTION = 1 / 16;
/** At most one reply is recorded per this fraction of the session timeout. */
const SAMPLE_FRACTION = 1 / 32;
/** The minimum reply timeout, as a fraction of the session timeout. */
const WAIT_FRACTION_MIN = 1 / 16;

/** The lease of one session. */
export class SessionLease {
  /** Whether the client sends syncs to confirm the lease. Until then, every answer confirms it. */
  needsSyncs = false;
  #timeoutMs = 0;
  #provenMs = -Infinity;
  /** Requests that the leader may not know of, oldest first; null while answers prove nothing. */
  #unconfirmed: { readonly submittedMs: number; readonly answeredMs: number }[] | null = null;

  /** When the newest request that the leader knows of was sent; -Infinity without a session. */
  get provenMs(): number {
    return this.#provenMs;
  }

  /** The session lives at least until then; -Infinity when there is none. */
  get untilMs(): number {
    return this.#provenMs + this.#timeoutMs * (1 - MARGIN_FRACTION);
  }

  /**
   * Returns how long the client may wait for a server from `sinceMs` on, while work depends on the
   * lease: half of what is left of it. The other half is for finding another server. Every such
   * deadline follows from this rule. Infinity when there is no lease to save.
   */
  waitBudgetMs(sinceMs: number): number {
    const leftMs = this.untilMs - sinceMs;
    if (!this.needsSyncs || leftMs <= 0) return Infinity;
    return Math.max(leftMs / 2, this.#timeoutMs * WAIT_FRACTION_MIN);
  }

  /** The leader has accepted the session, which was requested at `requestedMs`. */
  opened(timeoutMs: number, requestedMs: number): void {
    this.#timeoutMs = timeoutMs;
    this.#provenMs = requestedMs;
    this.#unconfirmed = [];
  }

  /** The session has ended, or its server has no leader. */
  ended(): void {
    this.#provenMs = -Infinity;
    this.#unconfirmed = null;
  }

  /** Records the answer to a request; `isSync` is true for a sync that succeeded. */
  answered(submittedMs: number, answeredMs: number, isSync: boolean): void {
    const requests = this.#unconfirmed;
    if (requests === null) return;
    const mayConfirm = isSync || !this.needsSyncs;
    const reportedMs = submittedMs - this.#timeoutMs * REPORT_FRACTION;
    while (mayConfirm && requests[0] !== undefined && requests[0].answeredMs <= reportedMs) {
      this.#provenMs = Math.max(this.#provenMs, requests[0].submittedMs);
      requests.shift();
    }
    const lastMs = requests.at(-1)?.answeredMs ?? -Infinity;
    if (answeredMs - lastMs < this.#timeoutMs * SAMPLE_FRACTION) return;
    // A request that is older than the timeout proves nothing any more.
    if (requests.push({ submittedMs, answeredMs }) > 1 / SAMPLE_FRACTION) requests.shift();
  }
}
