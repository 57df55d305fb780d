/** Caches API server responses briefly, so that calls can share them. */
import type { Clock } from "../../base/index.ts";

/** A revoked permission stays in effect for up to this long. */
const TTL_MS = 3000;
const ENTRIES_MAX = 10_000;

export class TimedCache<Value> {
  readonly #clock: Clock;
  readonly #ttlMs: number;
  /** The oldest comes first. */
  readonly #entries = new Map<string, { readonly untilMs: number; value: Promise<Value> }>();

  constructor(clock: Clock, ttlMs = TTL_MS) {
    this.#clock = clock;
    this.#ttlMs = ttlMs;
  }

  /** Returns the cached result, or loads a new one. Failures are cached too. */
  get(key: string, load: () => Promise<Value>): Promise<Value> {
    const nowMs = this.#clock.monotonicMs();
    for (const [oldest, { untilMs }] of this.#entries) {
      if (untilMs > nowMs && this.#entries.size < ENTRIES_MAX) break;
      this.#entries.delete(oldest);
    }
    const entry = this.#entries.get(key) ?? { untilMs: nowMs + this.#ttlMs, value: load() };
    this.#entries.set(key, entry);
    return entry.value;
  }
}
