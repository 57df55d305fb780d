/** Timers that fire only when the test advances the time. Promises run in between. */
import type { Timers } from "../../../src/system/index.ts";

interface Entry {
  readonly atMs: number;
  readonly order: number;
  readonly callback: () => void;
}

export class FakeTimers implements Timers {
  #nowMs = 1000;
  #order = 0;
  #entries = new Set<Entry>();
  #deferred: (() => void)[] = [];

  monotonicMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.#nowMs;
  }

  start(delayMs: number, callback: () => void): () => void {
    if (!(delayMs >= 0)) throw new RangeError(`A timer got a delay of ${delayMs} ms`);
    this.#order += 1;
    const entry = { atMs: this.#nowMs + delayMs, order: this.#order, callback };
    this.#entries.add(entry);
    return () => {
      this.#entries.delete(entry);
    };
  }

  defer(callback: () => void): void {
    this.#deferred.push(callback);
  }

  /** The number of timers that have neither fired nor been cancelled. */
  get pendingCount(): number {
    return this.#entries.size;
  }

  /** Runs promises and deferred callbacks without advancing the time. */
  async settle(): Promise<void> {
    await microtasks();
    for (let next = this.#deferred.shift(); next !== undefined; next = this.#deferred.shift()) {
      next();
      await microtasks();
    }
  }

  /** Advances the time without firing timers, as in a process that gets no processor. */
  stall(ms: number): void {
    this.#nowMs += ms;
  }

  /** Advances the time, and fires the timers that are due, in order. */
  async advance(ms: number): Promise<void> {
    const untilMs = this.#nowMs + ms;
    await this.settle();
    for (;;) {
      const due = [...this.#entries]
        .filter((entry) => entry.atMs <= untilMs)
        .sort((left, right) => left.atMs - right.atMs || left.order - right.order)[0];
      if (due === undefined) break;
      this.#entries.delete(due);
      this.#nowMs = Math.max(this.#nowMs, due.atMs);
      due.callback();
      await this.settle();
    }
    this.#nowMs = Math.max(this.#nowMs, untilMs);
  }
}

async function microtasks(): Promise<void> {
  for (let turn = 0; turn < 20; turn++) await Promise.resolve();
}
