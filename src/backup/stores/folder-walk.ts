/**
 * Lists the files of a directory archive, skipping foreign entries such as `lost+found`. An
 * unreadable archive directory is an error, because its objects would appear to be missing.
 */
import { statSync, type Stats } from "node:fs";
import { opendir } from "node:fs/promises";
import path from "node:path";
import { errnoOf } from "../../base/index.ts";
import { FileError } from "../../system/files/index.ts";
import { isFolderName, isObjectName } from "../names/object-names-format.ts";

/** Nothing is there, a link leads nowhere, or a file is in the place of a directory. */
const ABSENT = ["ENOENT", "ELOOP", "ENOTDIR"];
export const FORBIDDEN = ["EACCES", "EPERM"];

export interface FolderEntries {
  /** Whole names in the archive, in no order. With hidden files, and without hidden directories. */
  readonly files: string[];
  readonly folders: string[];
}

/** Reads one directory of the archive at `root`; "" is the top. @throws FileError */
export async function readEntries(root: string, folder: string): Promise<FolderEntries> {
  const found: FolderEntries = { files: [], folders: [] };
  for await (const name of filesOf(root, folder, found.folders)) found.files.push(name);
  return found;
}

/** Yields the names of all files below a directory, in no order. @throws FileError */
export async function* walkFiles(root: string, top: string): AsyncGenerator<string> {
  const folders = [top];
  for (const folder of folders) yield* filesOf(root, folder, folders);
}

/** Yields the files of one directory, and adds its directories to `folders`. */
async function* filesOf(root: string, folder: string, folders: string[]): AsyncGenerator<string> {
  const place = path.join(root, folder);
  try {
    for await (const entry of await opendir(place, { bufferSize: 1024 })) {
      const name = folder === "" ? entry.name : `${folder}/${entry.name}`;
      const isLink = entry.isSymbolicLink();
      const kind = isLink ? statIn(root, name) : entry;
      if (kind?.isFile() === true) yield name;
      if (kind?.isDirectory() !== true || entry.name.startsWith(".")) continue;
      // A foreign symlink could form a cycle.
      if (!isLink || isFolderName(name)) folders.push(name);
    }
  } catch (error) {
    if (error instanceof FileError) throw error;
    const isAbsent = folder === "" ? errnoOf(error) === "ENOENT" : isIgnorable(error, folder);
    // A later failure leaves the listing incomplete.
    const isAtStart = (error as NodeJS.ErrnoException).syscall === "opendir";
    if (!isAbsent || !isAtStart) throw FileError.from(error, "list", place);
  }
}

/** Follows links. Returns null for what is gone, or foreign and unreadable. @throws FileError */
export function statIn(root: string, name: string): Stats | null {
  try {
    return statSync(path.join(root, name));
  } catch (error) {
    if (isIgnorable(error, name)) return null;
    throw FileError.from(error, "list", path.join(root, name));
  }
}

function isIgnorable(error: unknown, name: string): boolean {
  const code = errnoOf(error) ?? "";
  const isOwn = isFolderName(name) || isObjectName(name);
  return ABSENT.includes(code) || (FORBIDDEN.includes(code) && !isOwn);
}
