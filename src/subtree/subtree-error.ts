/** The error of exports and imports of a subtree, with a reason that the user can act on. */
import { CodedError } from "../base/index.ts";

export type SubtreeErrorCode =
  /** An option or a path is wrong. */
  | "usage"
  /** The file with the subtree is not valid. */
  | "file"
  /** Another writer has changed a node meanwhile, or a node is in the way. */
  | "conflict"
  /** The client has no permission. */
  | "access"
  /** The servers refuse a kind of node or of identity. */
  | "unsupported"
  /** The result would not fit a quota. */
  | "quota"
  /** A counter of sequential nodes would cost too many transactions. */
  | "too-far";

export class SubtreeError extends CodedError<SubtreeErrorCode> {
  override readonly name = "SubtreeError";
  /** The message without the advice. */
  readonly problem: string;

  /** @param options `advice` continues the message, and helps only on the command line. */
  constructor(
    code: SubtreeErrorCode,
    problem: string,
    options: ErrorOptions & { readonly advice?: string } = {},
  ) {
    super(code, problem + (options.advice ?? ""), options);
    this.problem = problem;
  }
}
