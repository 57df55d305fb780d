/**
 * Keeps what was read from Secrets, which the operator may not watch. A value is read again when
 * its version changes. Otherwise the values expire in turn at a fixed rate, so that their number
 * does not add to the calls of an idle operator.
 */
import type { Timers } from "../../system/index.ts";

/** One value expires in this time. */
const EXPIRY_MS = 3_000;

/** Unused expiries are saved for this long, which is the time between two idle reconciles. */
const SAVED_MS_MAX = 30_000;

const AGE_MS_MIN = 10_000;

interface Read<T> {
  readonly version: string;
  readonly value: T;
  readonly readMs: number;
}

export class RecentReads<T> {
  readonly #timers: Timers;
  /** By key, oldest first. Expiry also removes the keys that nobody asks for any more. */
  readonly #reads = new Map<string, Read<T>>();
  /** The time up to which expiries have been used. */
  #usedMs = -Infinity;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Returns undefined if the value must be read. */
  recall(key: string, version: string): T | undefined {
    this.#expire();
    const read = this.#reads.get(key);
    return read?.version === version ? read.value : undefined;
  }

  remember(key: string, version: string, value: T): void {
    this.#reads.delete(key);
    this.#reads.set(key, { version, value, readMs: this.#timers.monotonicMs() });
  }

  forget(key: string): void {
    this.#reads.delete(key);
  }

  #expire(): void {
    const nowMs = this.#timers.monotonicMs();
    this.#usedMs = Math.max(this.#usedMs, nowMs - SAVED_MS_MAX);
    for (const [key, { readMs }] of this.#reads) {
      if (nowMs - this.#usedMs < EXPIRY_MS || nowMs - readMs < AGE_MS_MIN) return;
      this.#reads.delete(key);
      this.#usedMs += EXPIRY_MS;
    }
  }
}
