/**
 * The guard file that keeps servers from starting while a restore swaps their files. It is named
 * like the newest possible log but is not a valid one, so ZooKeeper fails to start too.
 */
import { StorageError } from "../storage-error.ts";
import { logFileName } from "./file-names.ts";
import type { Folder } from "./folder.ts";

export const SWITCH_GUARD_NAME = logFileName(2n ** 63n - 1n);

/** @throws StorageError `misplaced-files` when the log's `version-2` directory has the guard. */
export async function rejectInterruptedRestore(logFolder: Folder): Promise<void> {
  const file = logFolder.fileOf(SWITCH_GUARD_NAME);
  if (!(await logFolder.files.exists(file))) return;
  throw new StorageError(
    "misplaced-files",
    `Cannot use '${logFolder.path}': a restore was interrupted while it replaced the files. ` +
      "Run the same 'ensemble restore --into' again",
    { file },
  );
}
