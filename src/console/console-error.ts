/** The errors that the console shows to its user. */
import { ActionError } from "../admin/actions/index.ts";
import { CodedError } from "../base/index.ts";
import { ZkError, type ZkErrorCode } from "../client/index.ts";
import type { FailureCode } from "./api/call.ts";

export class ConsoleError extends CodedError<FailureCode> {
  override readonly name = "ConsoleError";
}

const codes: Partial<Record<ZkErrorCode, FailureCode>> = {
  badArguments: "badInput",
  invalidAcl: "badInput",
  noChildrenForEphemerals: "badInput",
  noAuth: "notAllowed",
  authFailed: "notAllowed",
  sessionClosedRequireSaslAuth: "notAllowed",
  noNode: "notFound",
  badVersion: "conflict",
  nodeExists: "conflict",
  notEmpty: "conflict",
  connectionLoss: "notServing",
  sessionExpired: "notServing",
  clientClosed: "notServing",
  notReadOnly: "notServing",
};

/** Returns the error for the user, or null for a bug. Expected errors have a code. */
export function toConsoleError(error: unknown): ConsoleError | null {
  if (error instanceof ConsoleError) return error;
  if (error instanceof ActionError) return new ConsoleError(error.code, error.message);
  if (error instanceof ZkError) {
    const caveat = error.outcomeUnknown ? ". It may have been applied: check before retrying" : "";
    return new ConsoleError(codes[error.code] ?? "failed", error.message + caveat);
  }
  const isExpected =
    error instanceof Error && "code" in error && !String(error.code).startsWith("ERR_");
  return isExpected ? new ConsoleError("failed", error.message) : null;
}
