/** Backs off from each failing action separately, so that the planner can take other steps. */
import { isAuxiliary } from "../plan/action-traits.ts";
import type { EnsembleAction } from "../plan/ensemble-action.ts";
import type { ChildError } from "./children/child-error.ts";

/** By consecutive failures. Single conflicts are normal, so the first retries are immediate. */
const BACKOFFS_MS = [0, 0, 3000, 6000, 12_000];
const BACKOFF_MS_MAX = 30_000;

/** Consecutive failures after which a retriable error is reported in the status. */
const PERSISTENT_FAILURES = 6;

export class FailedActions {
  readonly #byKey = new Map<string, { count: number; untilMs: number; error: ChildError | null }>();

  /** The failure to report in the status; null if there is none. */
  get error(): ChildError | null {
    return [...this.#byKey.values()].find(({ error }) => error !== null)?.error ?? null;
  }

  get size(): number {
    return this.#byKey.size;
  }

  isBlocked(action: EnsembleAction, nowMs: number): boolean {
    return nowMs < (this.#byKey.get(keyOf(action))?.untilMs ?? -Infinity);
  }

  add(action: EnsembleAction, error: ChildError | null, isRetriable: boolean, nowMs: number): void {
    const count = (this.#byKey.get(keyOf(action))?.count ?? 0) + 1;
    const untilMs = nowMs + (BACKOFFS_MS[count - 1] ?? BACKOFF_MS_MAX);
    const isQuiet = isAuxiliary(action) || (isRetriable && count < PERSISTENT_FAILURES);
    this.#byKey.set(keyOf(action), { count, untilMs, error: isQuiet ? null : error });
  }

  delete(action: EnsembleAction): void {
    this.#byKey.delete(keyOf(action));
  }

  /** Forgets the actions that could have been retried at `nowMs`. */
  prune(nowMs: number): void {
    for (const [key, { untilMs }] of this.#byKey) if (untilMs <= nowMs) this.#byKey.delete(key);
  }
}

function keyOf(action: EnsembleAction): string {
  return `${action.kind} ${"sid" in action ? action.sid : 0}`;
}
