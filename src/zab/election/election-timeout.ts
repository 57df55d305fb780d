/** How long a leader may be silent. It outlives roles, and backs off after false alarms. */

/** A deposed leader was only slow if it speaks within this many base timeouts of falling silent. */
const FALSE_ALARM_TIMEOUTS = 4;
const BACKOFF_LASTS_MS = 10 * 60_000;

export class ElectionTimeout {
  readonly #baseMs: number;
  #backoff = { timeoutMs: 0, untilMs: -Infinity };
  #joinBackoff = this.#backoff;
  #deposed: { readonly sid: bigint; readonly atMs: number; readonly afterMs: number } | undefined;

  /** @param baseMs 0 for no timeout. */
  constructor(baseMs: number) {
    this.#baseMs = baseMs === 0 ? Infinity : baseMs;
  }

  at(nowMs: number, hasServed: boolean): number {
    const ms = nowMs < this.#backoff.untilMs ? this.#backoff.timeoutMs : this.#baseMs;
    const { timeoutMs, untilMs } = this.#joinBackoff;
    return hasServed || nowMs >= untilMs ? ms : Math.max(ms, timeoutMs);
  }

  /** Whether `sid` has just timed out. An election does not wait for its vote. */
  isDeposed(sid: bigint, nowMs: number): boolean {
    return this.#deposed?.sid === sid && nowMs - this.#deposed.atMs < this.#baseMs;
  }

  depose(sid: bigint, nowMs: number, hasServed: boolean): void {
    this.#deposed = { sid, atMs: nowMs, afterMs: this.at(nowMs, hasServed) };
    // Connecting may take longer than the timeout, so the next attempt must get more time.
    if (!hasServed) this.#joinBackoff = backOff(this.#deposed.afterMs, nowMs);
  }

  heardFrom(sid: bigint, nowMs: number): void {
    if (this.#deposed?.sid !== sid) return;
    const { atMs, afterMs } = this.#deposed;
    if (nowMs - atMs + afterMs < FALSE_ALARM_TIMEOUTS * this.#baseMs)
      this.#backoff = backOff(afterMs, nowMs);
  }
}

function backOff(fromMs: number, nowMs: number): { timeoutMs: number; untilMs: number } {
  return { timeoutMs: 2 * fromMs, untilMs: nowMs + BACKOFF_LASTS_MS };
}
