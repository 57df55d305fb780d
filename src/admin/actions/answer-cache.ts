/**
 * Caches server responses across users. Slow responses are cached longer, so that a server with
 * many sessions is queried less often.
 */
import type { Clock } from "../../base/index.ts";
import type { AdminContext } from "./admin-context.ts";

const KEEP_MS_MIN = 1000;
const KEEP_MS_MAX = 10_000;
const KEEP_FACTOR = 10;

export class AnswerCache {
  readonly #clock: Clock;
  readonly #entries = new Map<string, { readonly answer: Promise<unknown>; endMs: number }>();

  constructor(ensemble: AdminContext) {
    this.#clock = ensemble.options.clock;
  }

  /** @param question - identifies the answer, and so its type. */
  get<Value>(question: readonly unknown[], ask: () => Promise<Value>): Promise<Value> {
    const startMs = this.#clock.monotonicMs();
    for (const [key, { endMs }] of this.#entries) if (endMs <= startMs) this.#entries.delete(key);
    const key = JSON.stringify(question);
    const known = this.#entries.get(key);
    if (known !== undefined) return known.answer as Promise<Value>;
    const answer = ask().finally(() => {
      const nowMs = this.#clock.monotonicMs();
      const keepMs = Math.max(KEEP_MS_MIN, (nowMs - startMs) * KEEP_FACTOR);
      entry.endMs = nowMs + Math.min(keepMs, KEEP_MS_MAX);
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
