/** Reads and writes small files as a whole. Errors name the file and the operation that failed. */
import {
  closeSync,
  existsSync,
  fchmodSync,
  fchownSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  rmdirSync,
  statSync,
  statfsSync,
  writeFileSync,
} from "node:fs";
import { dirname } from "node:path";
import { errnoOf } from "../../base/index.ts";
import { cannotSyncFolder } from "./cannot-sync-folder.ts";
import { FileError } from "./file-error.ts";
import { DATA_FILE_MODE, DATA_FOLDER_MODE, PUBLIC_FOLDER_MODE } from "./file-modes.ts";

/** Reads a file of Ensemble or the kernel; null if it does not exist. @throws FileError */
export function readTextIfExists(file: string): string | null {
  try {
    return readFileSync(file, "utf8");
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return null;
    throw FileError.from(error, "read", file);
  }
}

/**
 * Fsyncs a user-written file and its directory entry, where file system and permissions allow.
 *
 * @throws FileError
 */
export function syncUserFile(file: string): void {
  try {
    if (!statSync(file).isFile()) return;
    for (const each of [file, dirname(realpathSync(file)), dirname(file)]) syncPath(each);
  } catch (error) {
    if (["EACCES", "EPERM", "EROFS"].includes(errnoOf(error) ?? "")) return;
    throw FileError.from(error, "fsync", file);
  }
}

/** The permissions of a file, and its owner unless that is the process. */
export interface FileAccess {
  readonly mode: number;
  readonly uid?: number;
  readonly gid?: number;
}

/**
 * Replaces a file's content: after a crash the file has the old or the new content, never a part.
 *
 * @param access - a mode, which the umask narrows; or the exact permissions and owner.
 * @throws FileError
 */
export function writeAtomically(
  file: string,
  content: string | Uint8Array,
  access: FileAccess | number = DATA_FILE_MODE,
): void {
  const tempFile = `${file}.tmp`;
  const isExact = typeof access !== "number";
  try {
    const descriptor = openSync(tempFile, "w", isExact ? access.mode : access);
    try {
      if (isExact) setAccess(descriptor, access);
      writeFileSync(descriptor, content);
      fsyncSync(descriptor);
    } catch (error) {
      rmSync(tempFile, { force: true });
      throw error;
    } finally {
      closeSync(descriptor);
    }
    renameSync(tempFile, file);
    syncPath(dirname(file));
  } catch (error) {
    throw FileError.from(error, "write", file);
  }
}

function setAccess(descriptor: number, { mode, uid = -1, gid = -1 }: FileAccess): void {
  try {
    fchownSync(descriptor, uid, gid);
  } catch (error) {
    // Only root can change the owner, and only files that root writes need it.
    if (errnoOf(error) !== "EPERM") throw error;
  }
  fchmodSync(descriptor, mode & 0o7777);
}

/**
 * Durably creates a directory with `mode`, and those above it with the default mode.
 *
 * @returns the topmost directory that did not exist before; null when all did.
 * @throws FileError
 */
export function createFolder(folder: string, mode = DATA_FOLDER_MODE): string | null {
  // Node's recursive mkdir never returns below a directory that accepts no new ones, such as /proc.
  const parent = dirname(folder);
  if (existsSync(folder)) return null;
  const topmost = parent === folder ? null : createFolder(parent, PUBLIC_FOLDER_MODE);
  try {
    mkdirSync(folder, mode);
  } catch (error) {
    // Another process may have created it meanwhile.
    if (existsSync(folder)) return null;
    throw FileError.from(error, "create", folder);
  }
  try {
    syncPath(parent);
  } catch (error) {
    // A parent that may be written but not read cannot be synced.
    if (errnoOf(error) === "EACCES") return topmost ?? folder;
    rmdirSync(folder);
    throw FileError.from(error, "fsync", parent);
  }
  return topmost ?? folder;
}

/** Whether the disk of `folder` is known to have no room for a line or a small file. */
export function isDiskFull(folder: string): boolean {
  try {
    const { bavail, blocks, bsize } = statfsSync(folder);
    return blocks > 0 && bavail * bsize < FREE_BYTES_MIN;
  } catch {
    return false;
  }
}

/** Logging stops before the last block is in use. */
const FREE_BYTES_MIN = 64 * 1024;

function syncPath(path: string): void {
  const descriptor = openSync(path, "r");
  try {
    fsyncSync(descriptor);
  } catch (error) {
    if (!cannotSyncFolder(error)) throw error;
  } finally {
    closeSync(descriptor);
  }
}
