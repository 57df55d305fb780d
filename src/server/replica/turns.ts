/**
 * Decides when a server takes a turn: after the inputs of one pass of the event loop, and at
 * intervals when there are none.
 */
import type { Clock } from "../../base/index.ts";

/** Milliseconds between two turns when nothing else happens. */
const TICK_EVERY_MS = 20;
/** After this many ticks without `stayAlert`, the timer slows down to save CPU. */
const ALERT_TICKS = 10;
/** A turn waits for more connections only until its first input is this old. */
const EXTENSION_MS_MAX = 2;

/** The steps of a turn, in order. */
export interface TurnSteps {
  /** Called before the first input. */
  begin(nowMs: number): void;
  /** Called after the last input. Must also do the work that arises meanwhile. */
  work(nowMs: number): void;
  /** Sends the output. Work that arises meanwhile gets another turn. */
  flush(): void;
}

export class Turns {
  readonly #clock: Clock;
  readonly #steps: TurnSteps;
  #isDue = false;
  #isFlushing = false;
  #isStopped = false;
  #isExtended = false;
  #nowMs = 0;
  #quietTicks = 0;
  #idleTickMs = TICK_EVERY_MS;
  #timer: NodeJS.Timeout | undefined;

  constructor(clock: Clock, steps: TurnSteps) {
    this.#clock = clock;
    this.#steps = steps;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Returns the time that the last step was given. Reads the clock only between turns. */
  nowMs(): number {
    return this.#isDue || this.#isFlushing ? this.#nowMs : this.#clock.monotonicMs();
  }

  /** @param heartbeatMs the interval of the only work that is due on an idle server. */
  start(heartbeatMs = 0): void {
    // Timers can fire a millisecond early, which would skip a heartbeat.
    this.#idleTickMs = Math.max(TICK_EVERY_MS, heartbeatMs + 2);
    this.#tickEvery(TICK_EVERY_MS);
    this.schedule();
  }

  /** Keeps ticks frequent for a while, for deadlines and work that is spread over turns. */
  stayAlert(): void {
    if (this.#quietTicks >= ALERT_TICKS && !this.#isStopped) this.#tickEvery(TICK_EVERY_MS);
    this.#quietTicks = 0;
  }

  /** Schedules a turn after the current inputs; call it before the first of them. */
  schedule(): void {
    if (this.#isDue || this.#isStopped) return;
    this.#isDue = true;
    this.#nowMs = this.#clock.monotonicMs();
    this.#steps.begin(this.#nowMs);
    setImmediate(this.#take);
  }

  /**
   * Lets the next turn take the inputs of one more pass. Node accepts one connection in a pass, so
   * each of many new sessions would otherwise cost its own packets and its own fsync.
   */
  extend(): void {
    this.#isExtended = true;
  }

  stop(): void {
    this.#isStopped = true;
    clearInterval(this.#timer);
  }

  #tickEvery(intervalMs: number): void {
    clearInterval(this.#timer);
    this.#timer = setInterval(() => {
      if (++this.#quietTicks === ALERT_TICKS) this.#tickEvery(this.#idleTickMs);
      this.schedule();
    }, intervalMs);
  }

  readonly #take = (): void => {
    if (this.#isStopped) return;
    const nowMs = this.#clock.monotonicMs();
    const waits = this.#isExtended && nowMs - this.#nowMs < EXTENSION_MS_MAX;
    this.#isExtended = false;
    if (waits) {
      setImmediate(this.#take);
      return;
    }
    this.#nowMs = nowMs;
    this.#steps.work(nowMs);
    this.#isDue = false;
    this.#isFlushing = true;
    this.#steps.flush();
    this.#isFlushing = false;
  };
}
