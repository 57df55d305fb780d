/** Retry helpers for recipes. */
import { RETRY_DELAY_MS, ZkError, failureKind, hasCode, retry } from "../client/index.ts";
import type { EnsembleClient, RequestOptions } from "../client/index.ts";
import { pause, systemTimers } from "../system/index.ts";

export { unlessAborted } from "../system/index.ts";

/** Ignores the end of a client: its next attempt fails at once, with the cause of that end. */
function isTransient(error: unknown): boolean {
  return error instanceof ZkError && error.retriable;
}

/**
 * Retries `attempt`, which must be idempotent, on transient errors until `signal` aborts.
 *
 * @throws the signal's reason, or a permanent error.
 */
export function withRetry<T>(
  signal: AbortSignal | undefined,
  attempt: () => Promise<T>,
): Promise<T> {
  return retry({ isTransient, signal }, attempt);
}

/** Resolves after `ms`, or when `signal` aborts. */
export async function pauseBeforeRetry(signal?: AbortSignal, ms = RETRY_DELAY_MS): Promise<void> {
  await pause(systemTimers, ms, signal);
}

/** Whether `error` is a session expiry after which the client opens a new session. */
export function isRenewal(client: EnsembleClient, error: unknown): boolean {
  return failureKind(client, error) === "renewal";
}

/**
 * Repeats `attempt` as `withRetry` does, and in the next session, too, when one ends: for requests
 * that do not depend on ephemeral nodes.
 */
export function inAnySession<T>(
  client: EnsembleClient,
  signal: AbortSignal | undefined,
  attempt: () => Promise<T>,
): Promise<T> {
  const policy = { isTransient: (error: unknown) => isRenewal(client, error), signal, delayMs: 0 };
  return retry(policy, () => withRetry(signal, attempt));
}

/** Whether `error` is permanent for this request, while the client remains usable. */
export function isRefusal(client: EnsembleClient, error: unknown): boolean {
  const isOfClient = client.hasEnded || hasCode(error, "clientClosed");
  return !isOfClient && error instanceof ZkError && failureKind(client, error) === "lasting";
}

/** Resolves as `promise` does, or with null when it fails with one of these codes. */
export async function orNull<T>(
  promise: Promise<T>,
  ...codes: readonly ZkError["code"][]
): Promise<T | null> {
  try {
    return await promise;
  } catch (error) {
    if (hasCode(error, ...codes)) return null;
    throw error;
  }
}

/** Returns the options of a request that `signal` ends. */
export function requestOptions(signal: AbortSignal | undefined): RequestOptions {
  return signal === undefined ? {} : { signal };
}

/** Resolves when `work` has ended, or when the client has no server. `work` must not reject. */
export async function whileConnected(client: EnsembleClient, work: Promise<void>): Promise<void> {
  if (client.state !== "connected" || client.serverIsReadOnly) return;
  await new Promise<void>((resolve) => {
    const forget = client.onState(done);
    void work.then(done);
    function done(): void {
      forget();
      resolve();
    }
  });
}
