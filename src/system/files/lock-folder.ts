/**
 * Keeps a second process out of a directory. It uses three kinds of files, where `NAME` is the name
 * of the lock:
 *
 * - `NAME.guard` is locked by the kernel while the holder runs, and stays when the holder ends.
 * - `NAME.claim …` files replace the guard in directories whose files cannot be locked.
 * - `NAME` names the holder, for people and for `holderOf`.
 *
 * A holder that was killed leaves nothing behind that keeps the next process out.
 */
import {
  accessSync,
  constants,
  existsSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import path from "node:path";
import { errnoOf } from "../../base/index.ts";
import { findClaim, takeClaim } from "./claim-file.ts";
import { takeKernelLock } from "./kernel-lock.ts";
import { isRunning, markOf, pidOf } from "./process-mark.ts";

/** A lock on a directory that this process holds. */
export interface FolderLock {
  /** Whether the previous holder ended without releasing the lock. */
  readonly wasStale: boolean;
  release(): void;
}

/** Thrown when another process holds the directory. */
export class FolderInUseError extends Error {
  override readonly name = "FolderInUseError";
  /** Process id of the holder in its own container; null when the holder has only just begun. */
  readonly pid: number | null;

  constructor(folder: string, pid: number | null) {
    super(`Another process is using '${folder}'`);
    this.pid = pid;
  }
}

/**
 * Locks `folder` with files whose names begin with `name`.
 * @throws FolderInUseError, or the system's error when the directory cannot be written to.
 */
export function lockFolder(folder: string, name: string): FolderLock {
  const file = path.join(folder, name);
  accessSync(folder, constants.W_OK);
  const kernelLock = takeKernelLock(`${file}.guard`);
  const hold = kernelLock === "unsupported" ? takeClaim(file) : kernelLock;
  if (typeof hold === "string") {
    throw new FolderInUseError(folder, pidOf(hold === "taken" ? (readHolder(file) ?? "") : hold));
  }
  try {
    // The holder's guard may have been deleted. Or it uses the other kind of lock, because not
    // every user can lock the same guard.
    const claim = kernelLock === "unsupported" ? null : findClaim(file);
    const other = holderOf(folder, name) ?? pidOf(claim ?? "");
    if (other !== null) throw new FolderInUseError(folder, other);
    const wasStale = readHolder(file) !== null;
    writeHolder(file);
    let isHeld = true;
    const release = (): void => {
      if (!isHeld) return;
      isHeld = false;
      try {
        rmSync(file, { force: true });
      } finally {
        hold.release();
      }
    };
    return { wasStale, release };
  } catch (error) {
    hold.release();
    throw error;
  }
}

/**
 * Returns the process that holds `folder`; null if there is none in this container. The holder's
 * file may have come with a copy of the directory, so on Linux the process must have the guard
 * open, even if that was deleted.
 */
export function holderOf(folder: string, name: string): number | null {
  const file = path.join(folder, name);
  const mark = readHolder(file);
  const pid = mark !== null && isRunning(mark) ? pidOf(mark) : null;
  if (pid === null || !existsSync("/proc/self/fd")) return pid;
  const guard = statSync(`${file}.guard`, { throwIfNoEntry: false });
  const deleted = `${path.join(realpathSync(folder), name)}.guard (deleted)`;
  try {
    const hasGuard = readdirSync(`/proc/${pid}/fd`).some((descriptor) => {
      const link = `/proc/${pid}/fd/${descriptor}`;
      const open = statSync(link, { throwIfNoEntry: false });
      if (open?.nlink === 0) return readlinkSync(link) === deleted;
      return open !== undefined && open.ino === guard?.ino && open.dev === guard.dev;
    });
    return hasGuard ? pid : null;
  } catch (error) {
    // Another user's process hides its descriptors, and cannot be signalled either.
    return errnoOf(error) === "EACCES" ? pid : null;
  }
}

function readHolder(file: string): string | null {
  try {
    return readFileSync(file, "utf8").trim();
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return null;
    throw error;
  }
}

/** Writes the holder's file in one step, so that no process sees it without its text. */
function writeHolder(file: string): void {
  const tempFile = `${file}.tmp`;
  // Removed first, because a full disk may have room for only one file.
  rmSync(file, { force: true });
  try {
    writeFileSync(tempFile, `${markOf(process.pid)}\n`);
    renameSync(tempFile, file);
  } catch (error) {
    rmSync(tempFile, { force: true });
    throw error;
  }
}
