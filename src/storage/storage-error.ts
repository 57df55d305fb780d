/**
 * The only error class for disk errors. Each code is a condition that needs a different reaction: a
 * person must look at a file, an operator must make room, or a peer must be synced again. Failures
 * of the file system keep the original error as `cause`. Our own bugs are assertions instead.
 */
import { errnoOf, CodedError, messageOf } from "../base/index.ts";

/**
 * - `corrupt-log`, `corrupt-snapshot`, `corrupt-epoch`, `corrupt-volume`: a file contradicts its
 *   format or other files; the server must not start with it.
 * - `unknown-txn`: this version does not know a logged transaction; the server must not start, but
 *   the file is intact.
 * - `missing-key`, `unknown-format`: an encrypted file needs another key, or a later version; the
 *   server must not start, but the file is intact.
 * - `bad-key-file`: the key file cannot be read, or has something other than keys.
 * - `missing-snapshot`: the log exists, but not the snapshot that it builds on.
 * - `missing-log`: the newest log was deleted, and no other server has its transactions.
 * - `wrong-ensemble`: the data belongs to another ensemble than the server.
 * - `missing-folder`: a data directory does not exist, and must not be created.
 * - `misplaced-files`: no server reads some logs or snapshots, because of their directory or name.
 * - `locked`: another running server uses the directory.
 * - `no-space`: the disk or the quota is full; the same operation may succeed later.
 * - `not-writable`, `io`: the file system refused the operation.
 * - `sync-failed`: the written data may or may not be on the disk; the process must restart.
 * - `failed`: an earlier failure made this storage unusable; the process must restart.
 * - `cancelled`: writing a snapshot or reading the log was given up, because the history is being
 *   replaced.
 * - `closed`: the storage, a file or a history was used after `close()`.
 */
export type StorageErrorCode =
  | "corrupt-log"
  | "corrupt-snapshot"
  | "corrupt-epoch"
  | "corrupt-volume"
  | "unknown-txn"
  | "missing-key"
  | "unknown-format"
  | "bad-key-file"
  | "wrong-ensemble"
  | "missing-snapshot"
  | "missing-log"
  | "missing-folder"
  | "misplaced-files"
  | "locked"
  | "not-writable"
  | "no-space"
  | "io"
  | "sync-failed"
  | "failed"
  | "cancelled"
  | "closed";

/** Place and cause of a storage error. */
export interface StorageErrorDetails {
  /** Absolute path of the file or directory. */
  readonly file?: string;
  /** Byte offset in `file`. */
  readonly offset?: number;
  /** Zxids of the transactions before and after those that are missing. */
  readonly gap?: { readonly after: bigint; readonly before: bigint };
  readonly cause?: unknown;
}

/** Thrown when the durable state could not be read or written. */
export class StorageError extends CodedError<StorageErrorCode> {
  override readonly name = "StorageError";
  readonly file: string | undefined;
  readonly offset: number | undefined;
  /** The gap in the log; null unless transactions are missing between others. */
  readonly gap: NonNullable<StorageErrorDetails["gap"]> | null;

  constructor(code: StorageErrorCode, message: string, details: StorageErrorDetails = {}) {
    super(code, message, details.cause === undefined ? undefined : { cause: details.cause });
    this.file = details.file;
    this.offset = details.offset;
    this.gap = details.gap ?? null;
  }

  /** Whether the server itself ended the operation, so that nothing is wrong with the disk. */
  get isInterruption(): boolean {
    return this.code === "cancelled" || this.code === "closed";
  }

  /**
   * Returns the error for a failed file operation. `doing` completes "Cannot …", for example "write
   * to". A `StorageError` is returned unchanged.
   */
  static from(error: unknown, doing: string, file: string): StorageError {
    if (error instanceof StorageError) return error;
    const code = codeOf(error);
    const reason = messageOf(error);
    return new StorageError(code, `Cannot ${doing} '${file}': ${reason}`, { file, cause: error });
  }

  /**
   * Returns the error for a failed fsync. Never repeat a failed fsync, whatever the reason: the
   * system may have dropped the bytes, and a second fsync may succeed without them.
   */
  static ofSync(error: unknown, file: string): StorageError {
    const { message } = StorageError.from(error, "fsync", file);
    const text = `${message}; the data may not be durable: restart the server`;
    return new StorageError("sync-failed", text, { file, cause: error });
  }
}

/** Whether an operation failed only because the disk or the quota is full. */
export function isOutOfSpace(error: unknown): boolean {
  return error instanceof StorageError && error.code === "no-space";
}

/** Whether an error means that files contradict their format or each other. */
export function isCorruption(error: unknown): error is StorageError {
  if (!(error instanceof StorageError)) return false;
  return (
    error.code === "corrupt-log" ||
    error.code === "corrupt-snapshot" ||
    error.code === "corrupt-epoch"
  );
}

function codeOf(error: unknown): StorageErrorCode {
  switch (errnoOf(error)) {
    case "ENOSPC":
    case "EDQUOT":
      return "no-space";
    case "EACCES":
    case "EPERM":
    case "EROFS":
    case "ENOTDIR":
      return "not-writable";
    default:
      return "io";
  }
}
