/**
 * Errors that a user can act on. Each has a code. An error without a code is a bug in Ensemble.
 * `cli/exit-code.ts` maps the codes to exit codes.
 */

/** The base of errors whose callers decide by a code. */
export abstract class CodedError<Code extends string> extends Error {
  readonly code: Code;

  constructor(code: Code, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

export type ErrorKind =
  /** The answer is no: a server refused, or a check found something. */
  | "refused"
  | "usage"
  /** A node or an object does not exist. */
  | "noNode"
  | "notServing"
  /** The version differs, the node exists, or it has children. */
  | "conditionNotMet"
  | "notAllowed"
  | "timedOut";

/** An operational failure. Any module may throw it. */
export class EnsembleError extends CodedError<ErrorKind> {
  override readonly name = "EnsembleError";
}

/** Returns the error for an option or a setting with a wrong value. */
export function wrongValue(option: string, text: string, expected: string): EnsembleError {
  return new EnsembleError("usage", `${option} is '${text}': expected ${expected}`);
}

/** Returns the message of anything that was thrown. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Returns anything that was thrown as an `Error`. */
export function toError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}
