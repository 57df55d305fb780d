/**
 * Caches server responses across users. Slow responses are cached longer, so that a server with
 * many sessions is queried less often.
 */
import type { Clock } from "../../base/index.ts";
import type { AdminContext } from "./admin-context.ts";

const TTL_MS_MIN = 1000;
const TTL_MS_MAX = 10_000;
const TTL_FACTOR = 10;

export class ResponseCache {
  readonly #clock: Clock;
  readonly #entries = new Map<string, { readonly answer: Promise<unknown>; endMs: number }>();

  constructor(ensemble: AdminContext) {
    this.#clock = ensemble.options.clock;
  }

  /** @param request - identifies the answer, and so its type. */
  get<Value>(request: readonly unknown[], ask: () => Promise<Value>): Promise<Value> {
    const startMs = this.#clock.monotonicMs();
    for (const [key, { endMs }] of this.#entries) if (endMs <= startMs) this.#entries.delete(key);
    const key = JSON.stringify(request);
    const known = this.#entries.get(key);
    if (known !== undefined) return known.answer as Promise<Value>;
    const answer = ask().finally(() => {
      const nowMs = this.#clock.monotonicMs();
      const ttlMs = Math.max(TTL_MS_MIN, (nowMs - startMs) * TTL_FACTOR);
      entry.endMs = nowMs + Math.min(ttlMs, TTL_MS_MAX);
    });
    const entry = { answer, endMs: Infinity };
    this.#entries.set(key, entry);
    return answer;
  }

  /** Forgets all answers, after a change. */
  clear(): void {
    this.#entries.clear();
  }
}
