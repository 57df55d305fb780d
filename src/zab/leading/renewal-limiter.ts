/** Limits how often a leader steps down for a server of a later epoch (decision 0010). */

/** How many renewals may follow each other at once, and ticks until one more is allowed. */
const RENEWALS_MAX = 8;
const TICKS_PER_RENEWAL = 512;

/**
 * Keeps renewals rare, no matter who asks: a server that lies about its epochs must not keep an
 * ensemble from serving. The object belongs to the server, and outlives its leaderships.
 */
export class RenewalLimiter {
  #left = RENEWALS_MAX;
  #countedAtMs = 0;

  /** Whether a renewal is allowed now; if so, counts it. */
  take(nowMs: number, tickMs: number): boolean {
    const earned = Math.floor((nowMs - this.#countedAtMs) / (TICKS_PER_RENEWAL * tickMs));
    this.#left = Math.min(this.#left + earned, RENEWALS_MAX);
    this.#countedAtMs += earned * TICKS_PER_RENEWAL * tickMs;
    if (this.#left === 0) return false;
    this.#left -= 1;
    return true;
  }
}
