/**
 * Detects process pauses and wall clock jumps by polling the clocks. Remembers the worst of each
 * for an hour.
 */
import type { Clock } from "../../base/index.ts";

/** The time between two calls of `look()`. */
const EVERY_MS = 500;
const WINDOW_MS = 3_600_000;

/** The largest value of the last hour. After its hour, the next value replaces it. */
class Worst {
  value = 0;
  #atMs = 0;

  add(value: number, nowMs: number): void {
    if (Math.abs(value) < Math.abs(this.value) && nowMs - this.#atMs < WINDOW_MS) return;
    this.value = Math.round(value);
    this.#atMs = nowMs;
  }
}

export class PauseMonitor {
  readonly #clock: Clock;
  readonly #isServing: () => boolean;
  readonly #pause = new Worst();
  readonly #jump = new Worst();
  #wasServing = false;
  #lastMs: number;
  #offsetMs: number;

  /** @param isServing - pauses count only while it holds, because a start has long ones. */
  constructor(clock: Clock, isServing: () => boolean) {
    this.#isServing = isServing;
    this.#clock = clock;
    this.#lastMs = clock.monotonicMs();
    this.#offsetMs = clock.wallMs() - this.#lastMs;
  }

  /** Starts a watch that lasts as long as the process, and does not keep it alive. */
  static start(clock: Clock, isServing: () => boolean): PauseMonitor {
    const watch = new PauseMonitor(clock, isServing);
    setInterval(() => watch.poll(), EVERY_MS).unref();
    return watch;
  }

  /** A lower bound of the longest pause. */
  get pauseMs(): number {
    return this.#pause.value;
  }

  /** Negative for a jump back. */
  get clockJumpMs(): number {
    return this.#jump.value;
  }

  poll(): void {
    const nowMs = this.#clock.monotonicMs();
    const offsetMs = this.#clock.wallMs() - nowMs;
    this.#pause.add(this.#wasServing ? Math.max(0, nowMs - this.#lastMs - EVERY_MS) : 0, nowMs);
    this.#jump.add(offsetMs - this.#offsetMs, nowMs);
    this.#wasServing = this.#isServing();
    this.#lastMs = nowMs;
    this.#offsetMs = offsetMs;
  }
}
