/**
 * The polls of a work queue that are due. They start at a limited rate, which bounds the CPU time
 * of a fleet in trouble. If more are due, all are delayed by the same share of their periods, so
 * that a key that is polled every second does not wait behind all that are polled rarely.
 */
import type { Timers } from "../system/index.ts";

/** At most 40 polls start in a second. */
const GAP_MS = 25;

interface Poll {
  readonly dueMs: number;
  readonly periodMs: number;
}

export class DuePolls {
  readonly #timers: Timers;
  readonly #onReady: () => void;
  /** By key, in the order in which they became due. */
  readonly #polls = new Map<string, Poll>();
  /** Null unless a poll has just started. */
  #cancelGap: (() => void) | null = null;

  /** @param onReady - called when another poll may start. */
  constructor(timers: Timers, onReady: () => void) {
    this.#timers = timers;
    this.#onReady = onReady;
  }

  get size(): number {
    return this.#polls.size;
  }

  /** How long the oldest poll has been due; 0 if there is none. */
  get longestWaitMs(): number {
    const [oldest] = this.#polls.values();
    return oldest === undefined ? 0 : this.#timers.monotonicMs() - oldest.dueMs;
  }

  /** @param periodMs - the time from the start of the key's last run until now. */
  add(key: string, periodMs: number): void {
    this.#polls.set(key, { dueMs: this.#timers.monotonicMs(), periodMs: Math.max(periodMs, 1) });
  }

  /** Returns whether the key was due. */
  delete(key: string): boolean {
    return this.#polls.delete(key);
  }

  /** Removes the next poll, and returns it; null if none may start. */
  take(): readonly [key: string, dueMs: number] | null {
    if (this.#cancelGap !== null) return null;
    const nowMs = this.#timers.monotonicMs();
    const latenessOf = ({ dueMs, periodMs }: Poll): number => (nowMs - dueMs) / periodMs;
    let next: readonly [string, Poll] | undefined;
    for (const entry of this.#polls) {
      if (next === undefined || latenessOf(entry[1]) > latenessOf(next[1])) next = entry;
    }
    if (next === undefined) return null;
    this.#polls.delete(next[0]);
    this.#cancelGap = this.#timers.start(GAP_MS, () => {
      this.#cancelGap = null;
      this.#onReady();
    });
    return [next[0], next[1].dueMs];
  }

  clear(): void {
    this.#polls.clear();
    this.#cancelGap?.();
    this.#cancelGap = null;
  }
}
