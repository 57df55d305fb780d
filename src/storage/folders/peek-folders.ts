/**
 * Reads what is known about a server's directories before the server starts, for the code that
 * writes its configuration. Nothing is locked or changed, and the history is not read.
 */
import path from "node:path";
import type { VolumeRecord } from "../../wire/index.ts";
import { readActiveConfig } from "../config-file.ts";
import { readEpochs, type Epochs } from "../epoch-files.ts";
import type { StorageOptions } from "../storage-options.ts";
import { VOLUME_NAME, readVolumeRecord } from "../volume-file.ts";
import { isLeftover, VERSION_FOLDER } from "./file-names.ts";
import { Folder } from "./folder.ts";
import { nodeFiles } from "./node-files.ts";

/** The state of a server's directories before it starts. */
export interface OfflineState {
  /** Whether no server has ever used these directories. */
  readonly isUnused: boolean;
  /** The configuration that the server last knew to be in force, as text; null if it knew none. */
  readonly activeConfig: string | null;
}

/** @throws StorageError when the directories cannot be read. */
export async function peekFolders(
  options: Pick<StorageOptions, "dataDir" | "dataLogDir">,
): Promise<OfflineState> {
  const { dataDir, dataLogDir } = options;
  let isUnused = true;
  let activeConfig: string | null = null;
  for (const folder of new Set([dataDir, dataLogDir])) {
    const versioned = new Folder(nodeFiles, path.resolve(folder, VERSION_FOLDER));
    if (!(await nodeFiles.exists(versioned.path))) continue;
    const names = await versioned.names();
    isUnused &&= names.every(isLeftover);
    activeConfig ??= await readActiveConfig(versioned);
  }
  return { isUnused, activeConfig };
}

/**
 * Returns the disk's volume record, or null when there is none.
 * @throws StorageError `corrupt-volume` when the record cannot be decoded.
 */
export function peekVolume({
  dataDir,
}: Pick<StorageOptions, "dataDir">): Promise<VolumeRecord | null> {
  return readVolumeRecord(new Folder(nodeFiles, path.resolve(dataDir, VERSION_FOLDER)));
}

/** Returns the epochs, and 0 for a missing file. @throws StorageError */
export async function peekEpochs({ dataDir }: Pick<StorageOptions, "dataDir">): Promise<Epochs> {
  const found = await readEpochs(new Folder(nodeFiles, path.resolve(dataDir, VERSION_FOLDER)));
  return { acceptedEpoch: found.acceptedEpoch ?? 0, currentEpoch: found.currentEpoch ?? 0 };
}

/** Returns the path of the file that `peekVolume` reads. */
export function volumeFileOf(dataDir: string): string {
  return path.resolve(dataDir, VERSION_FOLDER, VOLUME_NAME);
}
