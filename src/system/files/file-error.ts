/** The error of an operation on a file or directory, with the system's reason in plain words. */
import { errnoOf, messageOf } from "../../base/index.ts";

const REASONS: Readonly<Record<string, string>> = {
  EACCES: "permission denied",
  EEXIST: "a file with that name exists",
  EISDIR: "it is a directory",
  ENOENT: "no such file",
  ENOSPC: "no space left on the device",
  ENOTDIR: "a path component is not a directory",
  EPERM: "operation not permitted",
  EROFS: "the file system is read-only",
};

/** Thrown when a file or directory cannot be used. */
export class FileError extends Error {
  override readonly name = "FileError";
  readonly code = "FILE_ACCESS";

  /** Returns the error for a failed operation; `verb` completes the message "Cannot …". */
  static from(error: unknown, verb: string, file: string): FileError {
    const reason = REASONS[errnoOf(error) ?? ""];
    const text = reason ?? messageOf(error);
    return new FileError(`Cannot ${verb} ${file}: ${text}`, { cause: error });
  }
}
