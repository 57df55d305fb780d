/**
 * The file system operations that the storage needs, as one small interface. Tests can replace the
 * file system with one that fails, stalls or loses power. `node-files.ts` is the real
 * implementation. The operations guarantee what POSIX does, and no more:
 *
 * - bytes and sizes are durable once `sync` or `syncData` has resolved, and names once `syncFolder`
 *   has. Until then a power failure may undo any part of them, in any order;
 * - a rename replaces its target in one step, whenever it becomes durable;
 * - after a failed fsync nobody knows what is durable. A second fsync may succeed anyway, so a
 *   failed fsync is never repeated.
 *
 * Errors are the system's own, with their `code`, such as "ENOSPC".
 */

/**
 * - `read`: an existing file, for reading.
 * - `update`: an existing file, for writing over it.
 * - `create`: a new file; it is an error if the file exists.
 * - `create-synced`: like `create`, but every write is durable when it resolves, if the system
 *   supports that (`OpenedFile.isSyncedByWrite`).
 * - `create-private`: like `create`, for a copy of data that only its owner may read.
 * - `replace`: a new file, or an existing one, which is emptied.
 */
export type OpenMode =
  | "read"
  | "update"
  | "create"
  | "create-synced"
  | "create-private"
  | "replace";

/** A file system. Paths are absolute. */
export interface FileOps {
  open(file: string, mode: OpenMode): Promise<OpenedFile>;
  /** Returns the names in a directory, in no order. */
  list(folder: string): Promise<string[]>;
  /** Whether a file or directory with this path exists. */
  exists(file: string): Promise<boolean>;
  /** Tells the volumes of paths apart, if there are several. Undefined for a missing path. */
  deviceOf?(file: string): number | undefined;
  rename(from: string, to: string): Promise<void>;
  remove(file: string): Promise<void>;
  /** Creates one directory in an existing one. Fails with `EEXIST` when it exists. */
  createFolder(folder: string, mode?: number): Promise<void>;
  /** Makes created, renamed and removed names of a directory durable. */
  syncFolder(folder: string): Promise<void>;
  /** Locks a directory against other servers. @throws StorageError `locked` */
  lock(folder: string): Promise<HeldLock>;
}

export interface OpenedFile {
  /** Whether a write is durable when it resolves, without an fsync. */
  readonly isSyncedByWrite: boolean;
  size(): Promise<number>;
  /** Reads into `target` from `position` on. Resolves to the number of bytes read, 0 at the end. */
  read(target: Uint8Array, position: number): Promise<number>;
  /** Resolves to the number of bytes written, which may be fewer than given. */
  write(bytes: Uint8Array, position: number): Promise<number>;
  /** Truncates the file, or extends it with zeros, to a length of `bytes`. */
  truncate(bytes: number): Promise<void>;
  sync(): Promise<void>;
  /** Like `sync`, but skips metadata that is not needed to read the bytes. */
  syncData(): Promise<void>;
  /** Idempotent. Waits for the operations in flight; later ones fail with `closed`. */
  close(): Promise<void>;
}

/** A lock that keeps other servers out of a directory. */
export interface HeldLock {
  release(): Promise<void>;
}
