/**
 * Tells how much work an account may have in flight (decision 0042). Only the work beyond one
 * commit's latency queues up ahead of other accounts' writes, so the window includes that latency.
 */

/** Requests of so many bytes neither queue nor fill a window. */
const LIGHT_BYTES_MAX = 4096;
/** An account's part of the window, however many accounts write. */
const PART_MS_MIN = 1;
/** A commit with more work than this would delay other accounts' reads. */
const LATENCY_MS_MAX = 50;
/** The weight of a new sample of the latency. */
const SAMPLE_WEIGHT = 1 / 4;

export class FlightWindow {
  #bytes = 0;
  /** The accounts that have more than light requests in flight. They divide the window. */
  #busyCount = 0;
  /** Measured only on an idle pipeline. Under load it would grow with the window itself. */
  #latencyMs = 0;
  /** When the pipeline was last empty, if nothing has landed since. */
  #probedSinceMs: number | undefined;

  /** Returns the expected cost that one account may have in flight. */
  partMs(queuedMsMax: number): number {
    return Math.max(PART_MS_MIN, (queuedMsMax + this.#latencyMs) / Math.max(1, this.#busyCount));
  }

  /** Notes that an account's bytes in flight have changed. */
  changed(before: number, after: number): void {
    this.#bytes += after - before;
    this.#busyCount += Number(after > LIGHT_BYTES_MAX) - Number(before > LIGHT_BYTES_MAX);
    if (after < before || this.#bytes > LIGHT_BYTES_MAX) this.#probedSinceMs = undefined;
  }

  /** Call before requests are counted as in flight. */
  launching(nowMs: number): void {
    if (this.#bytes === 0) this.#probedSinceMs = nowMs;
  }

  /** Call before answered requests are counted as landed. */
  answering(nowMs: number): void {
    if (this.#probedSinceMs === undefined) return;
    const sampleMs = Math.min(LATENCY_MS_MAX, nowMs - this.#probedSinceMs);
    this.#latencyMs += (sampleMs - this.#latencyMs) * SAMPLE_WEIGHT;
  }
}
