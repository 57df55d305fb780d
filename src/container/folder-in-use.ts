/** Finds a server that runs already, whose files a second start must leave alone. */
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { errnoOf } from "../base/index.ts";
import { LOCK_GUARD_NAME, serverOnFolder } from "../storage/index.ts";
import { FolderInUseError, lockFolder } from "../system/files/index.ts";

export function isInUse(dataDir: string): boolean {
  if (!existsSync(join(dataDir, LOCK_GUARD_NAME))) return false;
  try {
    if (serverOnFolder(dataDir) !== null) return true;
    // A server in another container shows only by its lock.
    lockFolder(dataDir, basename(LOCK_GUARD_NAME, ".guard")).release();
    return false;
  } catch (error) {
    // The server explains a copied lock, and a folder that it cannot write to.
    if (error instanceof FolderInUseError) return !error.isByFile;
    if (errnoOf(error) === undefined) throw error;
    return false;
  }
}
