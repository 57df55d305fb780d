/** Finds out from their headers which keys the files of a server need. This takes no key. */
import path from "node:path";
import { errnoOf } from "../../base/index.ts";
import { kindOf, compressionOf, readHead } from "../file-content.ts";
import { VERSION_FOLDER, isHistoryFile } from "../folders/file-names.ts";
import { Folder, readFile } from "../folders/folder.ts";
import { nodeFiles } from "../folders/node-files.ts";
import { isQuarantineName } from "../recovery/set-aside.ts";
import { StorageError } from "../storage-error.ts";
import { findKey, missingKey, type DiskKeys } from "./disk-keys.ts";
import { encryptedKind, keyIdOf } from "./encrypted-header.ts";

/** A log or snapshot, and the key that it needs. */
export interface NeededKey {
  readonly file: string;
  /** Null for a plain file. */
  readonly keyId: string | null;
}

/** Returns the keys needed by the files that a server may read. @throws StorageError */
export function findNeededKeys(folders: readonly Folder[]): Promise<NeededKey[]> {
  return findIn(folders, (name) => isHistoryFile(name) && !name.startsWith("damaged-"));
}

/**
 * Returns what all files in the data directories need, also those that were set aside.
 * @throws StorageError
 */
export async function listNeededKeys(dataFolders: readonly string[]): Promise<NeededKey[]> {
  const folders: Folder[] = [];
  for (const dataFolder of dataFolders) {
    const home = new Folder(nodeFiles, path.resolve(dataFolder, VERSION_FOLDER));
    const aside = (await home.names()).filter(isQuarantineName);
    folders.push(home, ...aside.map((name) => home.within(name)));
  }
  return findIn(folders, isHistoryFile);
}

/** @throws StorageError `missing-key`, with a line for each key that `keys` lack. */
export function refuseMissingKeys(needed: readonly NeededKey[], keys: DiskKeys): void {
  const lines = new Map<string, string>();
  for (const { file, keyId } of needed) {
    if (keyId === null || findKey(keys, keyId) !== undefined) continue;
    if (!lines.has(keyId)) lines.set(keyId, missingKey(file, keyId, keys).message);
  }
  if (lines.size > 0) throw new StorageError("missing-key", [...lines.values()].join("\n"));
}

/** Returns what the wanted files in these directories need. @throws StorageError */
export async function findIn(
  folders: readonly Folder[],
  isWanted: (name: string) => boolean,
): Promise<NeededKey[]> {
  const needed: NeededKey[] = [];
  for (const folder of new Map(folders.map((each) => [each.path, each])).values()) {
    for (const name of (await folder.names()).filter(isWanted).sort()) {
      const file = folder.fileOf(name);
      const head = await readFile(folder.files, file, readHead).catch(emptyIfPurged);
      const keyId = keyIdOf(head);
      // A file with a torn or corrupt header is neither: no key helps to read it.
      if (keyId !== null || isPlain(head)) needed.push({ file, keyId });
    }
  }
  return needed;
}

function isPlain(head: Buffer): boolean {
  return encryptedKind(head) === null && (kindOf(head) ?? compressionOf(head)) !== null;
}

function emptyIfPurged(error: unknown): Buffer {
  if (error instanceof StorageError && errnoOf(error.cause) === "ENOENT") return Buffer.alloc(0);
  throw error;
}
