/**
 * A lock on a file that the kernel keeps. The kernel releases it when the process ends, even after
 * a crash. The lock also works between containers, where process ids mean nothing. Node offers such
 * locks only through SQLite, which locks a database during a transaction. Nothing is ever written
 * to this database, so the file stays empty.
 *
 * Do not open the file in any other way: when this process closes it again, the lock is lost.
 */
import { randomUUID } from "node:crypto";
import { rmSync } from "node:fs";
import type { DatabaseSync } from "node:sqlite";

/** A lock that this process holds. */
export interface KernelLock {
  release(): void;
}

const SQLITE_BUSY = 5;

/** Milliseconds to wait for the lock, in case another process only tries it at the same moment. */
const LOCK_TIMEOUT_MS = 100;

/**
 * Locks `file`, which is created if necessary and never removed.
 * @returns "taken" when another holder has the lock; "unsupported" when files cannot be locked, as
 * on some shared directories.
 */
export function takeKernelLock(file: string): KernelLock | "taken" | "unsupported" {
  const lock = tryLock(file);
  if (lock !== "taken") return lock;
  // Some file systems refuse every lock as if another process had it. A new file shows whether this
  // is one of them. A probe that cannot be created, as on a full disk, proves nothing.
  const probe = `${file}.${randomUUID()}`;
  const answer = tryLock(probe);
  if (typeof answer !== "string") answer.release();
  rmSync(probe, { force: true });
  return answer === "taken" ? "unsupported" : "taken";
}

function tryLock(file: string): KernelLock | "taken" | "unsupported" {
  let database: DatabaseSync | undefined;
  try {
    // Undefined if Node was built without SQLite.
    const sqlite = process.getBuiltinModule("node:sqlite") as
      | typeof import("node:sqlite")
      | undefined;
    if (sqlite === undefined) return "unsupported";
    const opened = new sqlite.DatabaseSync(file);
    database = opened;
    opened.exec(
      `PRAGMA busy_timeout=${LOCK_TIMEOUT_MS}; PRAGMA journal_mode=MEMORY; BEGIN EXCLUSIVE`,
    );
    return { release: () => opened.close() };
  } catch (error) {
    database?.close();
    const code = error instanceof Error && "errcode" in error ? Number(error.errcode) : 0;
    return (code & 0xff) === SQLITE_BUSY ? "taken" : "unsupported";
  }
}
