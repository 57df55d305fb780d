/** Fatal mirror errors, and the interruption after which a mirror restarts its run. */
import { CodedError } from "../../base/index.ts";

export type MirrorErrorCode =
  /** An option is wrong, or two subtrees overlap. */
  | "usage"
  /** The source is missing, unreadable, or not the one that was copied before. */
  | "source"
  /** The state at the target is missing, unreadable or corrupt. */
  | "state"
  /** A one-time copy could not begin or was cut short. */
  | "unfinished"
  /** Some nodes are not copied, or not from one point in time. */
  | "conflict";

/** A failure that only the user can solve. */
export class MirrorError extends CodedError<MirrorErrorCode> {
  override readonly name = "MirrorError";
}

/** Ends a run. The next run checks everything again. */
export class Interruption extends Error {
  override readonly name = "Interruption";
}
