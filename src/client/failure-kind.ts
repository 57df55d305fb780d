/** Tells a failure that passes from one that lasts, for every loop that tries again. */
import { pause, systemTimers } from "../system/index.ts";
import type { FailureContext } from "./client-events.ts";
import type { SessionState } from "./session/session-request.ts";
import { ZkError } from "./zk-error.ts";

/**
 * - `passing`: the same request may succeed later in the same session, as on another server.
 * - `renewal`: the session has ended, with its ephemeral nodes, and the client gets another one.
 * - `lasting`: another attempt would fail, too. The loop must end, and somebody must be told.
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

/** Milliseconds between attempts that a server refuses for the moment. */
const PAUSE_MS = 100;

/**
 * Repeats an attempt that is safe to repeat, until its failure is lasting or `forMs` have passed
 * since its first failure. Then throws that failure.
 */
export async function repeatWhilePassing<T>(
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
    await pause(systemTimers, PAUSE_MS, signal);
  }
}
