/** Checks whether a server could use its data directories, without changing them. */
import { constants } from "node:fs";
import { access } from "node:fs/promises";
import path from "node:path";
import { noKeys } from "../encryption/disk-keys.ts";
import { findNeededKeys, refuseMissingKeys } from "../encryption/needed-keys.ts";
import { StorageError } from "../storage-error.ts";
import type { StorageOptions } from "../storage-options.ts";
import { refuseDataBelow } from "./data-elsewhere.ts";
import { refuseMissing } from "./data-folders.ts";
import { VERSION_FOLDER } from "./file-names.ts";
import { Folder } from "./folder.ts";
import { nodeFiles } from "./node-files.ts";
import { refuseStrayFilesBeside } from "./stray-files.ts";
import { rejectInterruptedRestore } from "./switch-guard.ts";

type Folders = Pick<StorageOptions, "dataDir" | "dataLogDir" | "createFolders" | "keys">;

/** @throws StorageError as `Storage.open` does for directories that it cannot use. */
export async function checkDataFolders(options: Folders): Promise<void> {
  const given = new Set([path.resolve(options.dataDir), path.resolve(options.dataLogDir)]);
  for (const folder of given) {
    const versioned = path.join(folder, VERSION_FOLDER);
    if (!(await nodeFiles.exists(versioned))) {
      await refuseStrayFilesBeside(nodeFiles, versioned);
      await refuseDataBelow(nodeFiles, folder, given);
      if (options.createFolders === false) await refuseMissing(nodeFiles, versioned);
    }
    await rejectInterruptedRestore(new Folder(nodeFiles, versioned));
    let nearest = versioned;
    while (!(await nodeFiles.exists(nearest))) nearest = path.dirname(nearest);
    try {
      // The trailing dot makes it an error, too, if there is a file in place of the directory.
      await access(`${nearest}/.`, constants.W_OK);
    } catch (error) {
      throw StorageError.from(error, "write to", nearest);
    }
    if (nearest === versioned) await checkKeys(versioned, options);
  }
}

async function checkKeys(versioned: string, { keys = noKeys }: Folders): Promise<void> {
  const finding = findNeededKeys([new Folder(nodeFiles, versioned)]);
  // A server without a key file does not open old files, so an unreadable one does not stop it.
  refuseMissingKeys(await (keys.keyFile === null ? finding.catch(() => []) : finding), keys);
}
