/** Locks a data directory against a second server. Failures are `StorageError`s. */
import path from "node:path";
import { FolderInUseError, holderOf, lockFolder } from "../../system/files/index.ts";
import { StorageError } from "../storage-error.ts";
import type { HeldLock } from "./file-ops.ts";

const LOCK_NAME = "ensemble.lock";

/** The lock's guard file, which remains after the holder exits. */
export const LOCK_GUARD_NAME = `${LOCK_NAME}.guard`;

/**
 * Locks `folder`.
 * @throws StorageError `locked` when another running server uses it, `not-writable` or `io`.
 */
export async function lockDataFolder(folder: string): Promise<HeldLock> {
  const file = path.join(folder, LOCK_NAME);
  try {
    const lock = lockFolder(folder, LOCK_NAME);
    return { release: async () => lock.release() };
  } catch (error) {
    if (!(error instanceof FolderInUseError)) throw StorageError.from(error, "lock", folder);
    const who = error.pid === null ? "" : `, process ${error.pid}`;
    const message = `Cannot use '${folder}': another server is running on it${who}`;
    throw new StorageError("locked", message, { file });
  }
}

/** Returns the process of the Ensemble server that runs on `folder`, if this one can see it. */
export function serverOnFolder(folder: string): number | null {
  return holderOf(folder, LOCK_NAME);
}
