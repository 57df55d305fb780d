/** Classifies failures as transient or permanent. */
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
