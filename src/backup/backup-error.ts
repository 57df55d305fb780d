/** The error of backups and restores, with a reason that the user can act on. */
import { CodedError } from "../base/index.ts";

export type BackupErrorCode =
  /** A name, a recovery target or an option is wrong. */
  | "usage"
  /** The archive lacks what was asked for. */
  | "not-found"
  /** An object of the archive is corrupt. */
  | "damaged"
  /** The archive does not have all transactions up to the recovery target. */
  | "gap"
  /** The archive has several recovery points that could be meant. */
  | "ambiguous"
  /** The store of the archive does not answer, or refuses. */
  | "unavailable"
  /** The ensemble cannot be followed. */
  | "refused"
  /** A directory already has data. */
  | "not-empty";

export class BackupError extends CodedError<BackupErrorCode> {
  override readonly name = "BackupError";
}
