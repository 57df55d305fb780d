/** Classifies failures as transient or permanent, for all retry loops. */
import { pause, systemTimers } from "../system/index.ts";
import type { FailureContext } from "./client-events.ts";
import type { SessionState } from "./session/session-request.ts";
import { ZkError } from "./zk-error.ts";

/**
 * - `passing`: transient. The request may succeed later in the same session.
 * - `renewal`: the session and its ephemeral nodes are gone, and the client opens a new one.
 * - `lasting`: permanent. Stop retrying, and report the error.
 */
export type FailureKind = "passing" | "renewal" | "lasting";

/** Classifies anything that was thrown. No failure is transient once the client has ended. */
export function failureKind(client: { readonly hasEnded: boolean }, error: unknown): FailureKind {
  if (client.hasEnded || !(error instanceof ZkError)) return "lasting";
  if (error.retriable) return "passing";
  return error.code === "sessionExpired" ? "renewal" : "lasting";
}

/** Returns the error that tells why a client has ended. */
export function endOf(
  { state }: { readonly state: SessionState },
  { action, path }: FailureContext,
): ZkError {
  if (state === "closed") return ZkError.withCode("clientClosed", action, { path });
  const code = state === "auth-failed" ? "authFailed" : "sessionExpired";
  return ZkError.withCode(code, action, { path });
}

/** The delay between retries, in milliseconds. */
const RETRY_DELAY_MS = 100;

/**
 * Retries an idempotent operation. Throws a permanent error at once, and a transient one when
 * `forMs` have elapsed since the first failure.
 */
export async function retryTransient<T>(
  client: { readonly hasEnded: boolean },
  { forMs, signal }: { readonly forMs: number; readonly signal?: AbortSignal | undefined },
  attempt: () => Promise<T>,
): Promise<T> {
  let untilMs: number | undefined;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      const nowMs = systemTimers.monotonicMs();
      untilMs ??= nowMs + forMs;
      const isOver = signal?.aborted === true || nowMs >= untilMs;
      if (isOver || failureKind(client, error) === "lasting") throw error;
    }
    await pause(systemTimers, RETRY_DELAY_MS, signal);
  }
}
