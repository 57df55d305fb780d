/** Caches the result of a slow scan, and refreshes it in the background. */
import type { Clock } from "../../base/index.ts";

export class CachedSearch<Found> {
  readonly #find: () => Promise<Found>;
  readonly #clock: Clock;
  readonly #freshMs: number;
  #found: Found;
  #searchedAtMs = -Infinity;
  #running: Promise<Found> | null = null;

  /** @param find must not reject. */
  constructor(first: Found, find: () => Promise<Found>, clock: Clock, freshMs: number) {
    this.#found = first;
    this.#find = find;
    this.#clock = clock;
    this.#freshMs = freshMs;
  }

  /** Returns the last result at once, and begins a search if that is old. */
  latest(): Found {
    if (this.#clock.monotonicMs() - this.#searchedAtMs > this.#freshMs) void this.search();
    return this.#found;
  }

  /** Callers at the same time share one search. */
  search(): Promise<Found> {
    return (this.#running ??= this.#find().then((found) => {
      this.#running = null;
      this.#searchedAtMs = this.#clock.monotonicMs();
      return (this.#found = found);
    }));
  }
}
