/**
 * Decides when a server takes a turn: after the inputs of one pass of the event loop, and at
 * intervals when there are none.
 */
import type { Clock } from "../../base/index.ts";

/** Milliseconds between two turns when nothing else happens. */
const TICK_EVERY_MS = 20;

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
  #nowMs = 0;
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

  start(): void {
    this.#timer = setInterval(() => this.schedule(), TICK_EVERY_MS);
    this.schedule();
  }

  /** Schedules a turn after the current inputs; call it before the first of them. */
  schedule(): void {
    if (this.#isDue || this.#isStopped) return;
    this.#isDue = true;
    this.#nowMs = this.#clock.monotonicMs();
    this.#steps.begin(this.#nowMs);
    setImmediate(this.#take);
  }

  stop(): void {
    this.#isStopped = true;
    clearInterval(this.#timer);
  }

  readonly #take = (): void => {
    if (this.#isStopped) return;
    this.#nowMs = this.#clock.monotonicMs();
    this.#steps.work(this.#nowMs);
    this.#isDue = false;
    this.#isFlushing = true;
    this.#steps.flush();
    this.#isFlushing = false;
  };
}
