/**
 * The error of all code that manages ensembles: an object is invalid, a directory cannot be
 * written, a port is taken, a member does not start. It carries one or more problems, each a
 * complete line for the user.
 */
import { CodedError } from "../base/index.ts";

/** The kind of problem. */
export type OperatorErrorCode =
  /** The object given is not valid. */
  | "INVALID_OBJECT"
  /** Another process manages the same directory. */
  | "LOCKED"
  /** A port is in use. */
  | "PORT_TAKEN"
  /** The present state cannot be changed into the requested one. */
  | "UNSUPPORTED_CHANGE"
  /** A member does not start, or starts and does not serve. */
  | "START_FAILED"
  /** Members did not carry out a request, or it is not known whether they did. */
  | "MEMBERS_REFUSED"
  /** The API server does not let a volume grow. */
  | "GROWTH_REFUSED"
  /** The API server refuses an object without which nothing can be done. */
  | "OBJECT_REFUSED"
  /** Somebody else's object has a name that the operator needs. */
  | "NAME_TAKEN"
  /** This operator is no longer allowed to act. */
  | "LEAD_LOST";

/** Thrown for operational failures; `problems` has one line each. */
export class OperatorError extends CodedError<OperatorErrorCode> {
  override readonly name = "OperatorError";
  readonly problems: readonly string[];

  constructor(code: OperatorErrorCode, problems: string | readonly string[], cause?: unknown) {
    const lines = typeof problems === "string" ? [problems] : problems;
    super(code, lines.join("\n"), { cause });
    this.problems = lines;
  }
}
