/**
 * The file `volume.json` in the snapshots' directory: the disk's volume record, in the format of
 * `src/wire/volume-record.ts`. The file is replaced as a whole. It describes only the data in its
 * directory, so it is right that both disappear together when somebody empties the directory.
 */
import { WireError, formatVolumeRecord, parseVolumeRecord } from "../wire/index.ts";
import type { VolumeRecord } from "../wire/index.ts";
import type { Folder, TextWriter } from "./folders/folder.ts";
import { StorageError } from "./storage-error.ts";

export const VOLUME_NAME = "volume.json";

/** Larger than any record. */
export const VOLUME_BYTES_MAX = 64 * 1024;

export function saveVolumeRecord(folder: TextWriter, record: VolumeRecord): Promise<void> {
  return folder.replaceText(VOLUME_NAME, formatVolumeRecord(record));
}

/**
 * Returns the record in `folder`, or null when there is none.
 * @throws StorageError `corrupt-volume` when the record cannot be decoded.
 */
export async function readVolumeRecord(
  folder: Pick<Folder, "readText" | "fileOf">,
): Promise<VolumeRecord | null> {
  const text = await folder.readText(VOLUME_NAME, VOLUME_BYTES_MAX);
  if (text === null) return null;
  try {
    return parseVolumeRecord(text);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const file = folder.fileOf(VOLUME_NAME);
    const message = `Cannot read '${file}': invalid volume record`;
    throw new StorageError("corrupt-volume", message, { file, cause: error });
  }
}
