/** Retry helpers for recipes. */
import { ZkError, failureKind, hasCode } from "../client/index.ts";
import type { EnsembleClient, RequestOptions } from "../client/index.ts";
import { pause, systemTimers } from "../system/index.ts";

export { unlessAborted } from "../system/index.ts";

/** Milliseconds between attempts that fail at once. */
const RETRY_DELAY_MS = 100;
const OPEN_CLIENT = { hasEnded: false };

/**
 * Retries `attempt`, which must be idempotent, on transient errors until `signal` aborts.
 *
 * @throws the signal's reason, or a permanent error.
 */
export async function withRetry<T>(
  signal: AbortSignal | undefined,
  attempt: () => Promise<T>,
): Promise<T> {
  for (;;) {
    signal?.throwIfAborted();
    try {
      return await attempt();
    } catch (error) {
      // The next attempt of a client that has ended fails at once, with the cause of its end.
      if (failureKind(OPEN_CLIENT, error) !== "passing") throw error;
    }
    await pauseBeforeRetry(signal);
  }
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
export async function inAnySession<T>(
  client: EnsembleClient,
  signal: AbortSignal | undefined,
  attempt: () => Promise<T>,
): Promise<T> {
  for (;;) {
    try {
      return await withRetry(signal, attempt);
    } catch (error) {
      if (!isRenewal(client, error)) throw error;
    }
  }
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
