/**
 * Keeps a second process out of a directory. It uses three kinds of files, where `NAME` is the name
 * of the lock:
 *
 * - `NAME.guard` is locked by the kernel while the holder runs, and stays when the holder ends.
 * - `NAME.claim …` files replace the guard in directories whose files cannot be locked.
 * - `NAME` names the holder, for people and for the first build of 0.1.0, which knows no other.
 *
 * A holder that was killed leaves nothing behind that keeps the next process out.
 */
import {
  accessSync,
  constants,
  existsSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import path from "node:path";
import { errnoOf } from "../../base/index.ts";
import { takeClaim } from "./claim-file.ts";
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

  /** Whether the only evidence is the lock file, which may have been copied with the directory. */
  readonly isByFile: boolean;

  constructor(folder: string, pid: number | null, isByFile = false) {
    super(`Another process is using '${folder}'`);
    this.pid = pid;
    this.isByFile = isByFile;
  }
}

/**
 * Locks `folder` with files whose names begin with `name`.
 * @throws FolderInUseError, or the system's error when the directory cannot be written to.
 */
export function lockFolder(folder: string, name: string): FolderLock {
  const file = path.join(folder, name);
  const guard = `${file}.guard`;
  accessSync(folder, constants.W_OK);
  const hadGuard = existsSync(guard);
  const kernelLock = takeKernelLock(guard);
  const hold = kernelLock === "unsupported" ? takeClaim(file) : kernelLock;
  if (typeof hold === "string") {
    throw new FolderInUseError(folder, pidOf(hold === "taken" ? (readHolder(file) ?? "") : hold));
  }
  try {
    const last = readHolder(file);
    // If the last holder wrote its file under the guard's lock, it has ended, because the lock was
    // free. Another process may have its id by now.
    const isOver = hadGuard && kernelLock !== "unsupported" && haveSameTime(file, guard);
    if (last !== null && !isOver && isRunning(last)) {
      throw new FolderInUseError(folder, pidOf(last), true);
    }
    writeHolder(file);
    if (kernelLock !== "unsupported") setSameTime(file, guard);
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
    return { wasStale: last !== null, release };
  } catch (error) {
    hold.release();
    throw error;
  }
}

/**
 * Returns the process that holds `folder`; null if there is none in this container. The holder's
 * file may have come with a copy of the directory, so on Linux the process must have the guard
 * open.
 */
export function holderOf(folder: string, name: string): number | null {
  const file = path.join(folder, name);
  const mark = readHolder(file);
  const pid = mark !== null && isRunning(mark) ? pidOf(mark) : null;
  if (pid === null || !existsSync("/proc/self/fd")) return pid;
  const guard = statSync(`${file}.guard`, { throwIfNoEntry: false });
  try {
    const hasGuard = readdirSync(`/proc/${pid}/fd`).some((descriptor) => {
      const open = statSync(`/proc/${pid}/fd/${descriptor}`, { throwIfNoEntry: false });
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

/**
 * Marks `file` as written under the lock of `guard`, by giving both the same modification time. The
 * first build of 0.1.0 leaves different times.
 */
function setSameTime(file: string, guard: string): void {
  const now = new Date();
  try {
    for (const one of [file, guard]) utimesSync(one, now, now);
  } catch {
    // The guard belongs to another user. The process id decides, as in the first build of 0.1.0.
  }
}

function haveSameTime(file: string, guard: string): boolean {
  const [one, other] = [file, guard].map((each) => statSync(each, { throwIfNoEntry: false }));
  return one !== undefined && one.mtimeMs === other?.mtimeMs;
}
