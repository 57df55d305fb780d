/**
 * The errors of `ensemble inspect`, which set its exit code: 2 when a file is corrupt, 1 when the
 * command could not be carried out. Failures to read a file are the storage's `StorageError` and
 * lead to exit code 1.
 */
import { CodedError } from "../../base/index.ts";

/** `usage`: the command was used incorrectly; `damaged`: the content of a file is wrong. */
export type InspectErrorCode = "usage" | "damaged";

export class InspectError extends CodedError<InspectErrorCode> {
  override readonly name = "InspectError";
}
