/** The retry loop of the client, the recipes and the tools that are built on them. */
import { pause, systemTimers } from "../system/index.ts";
import { failureKind } from "./failure-kind.ts";

/** The default delay between attempts, in milliseconds. */
export const RETRY_DELAY_MS = 100;

/** Which errors are retried, and for how long. There is no limit by default. */
export interface RetryPolicy {
  readonly isTransient: (error: unknown) => boolean;
  readonly signal?: AbortSignal | undefined;
  /** The time limit, from the first failure. */
  readonly forMs?: number;
  readonly triesMax?: number;
  /** Use 0 if the next attempt waits by itself, for a server or a session. */
  readonly delayMs?: number;
}

/**
 * Repeats `attempt`, which must be idempotent, until it succeeds.
 *
 * @throws a permanent error at once, a transient one at a limit, or the signal's reason.
 */
export async function retry<T>(policy: RetryPolicy, attempt: () => Promise<T>): Promise<T> {
  const { isTransient, signal, forMs = Infinity, triesMax = Infinity } = policy;
  const { delayMs = RETRY_DELAY_MS } = policy;
  let untilMs: number | undefined;
  for (let tries = 1; ; tries++) {
    // Outside the `try`, because the reason may itself be a transient error.
    signal?.throwIfAborted();
    try {
      return await attempt();
    } catch (error) {
      const nowMs = systemTimers.monotonicMs();
      untilMs ??= nowMs + forMs;
      if (!isTransient(error) || tries >= triesMax || nowMs >= untilMs) throw error;
    }
    if (delayMs > 0) await pause(systemTimers, delayMs, signal);
  }
}

/** Retries through lost connections and expired sessions, until the client ends. */
export function retryTransient<T>(
  client: { readonly hasEnded: boolean },
  { forMs, signal }: { readonly forMs: number; readonly signal?: AbortSignal | undefined },
  attempt: () => Promise<T>,
): Promise<T> {
  const isTransient = (error: unknown): boolean => failureKind(client, error) !== "lasting";
  return retry({ isTransient, forMs, signal }, attempt);
}
