/**
 * Lists the files of a directory archive, skipping foreign entries such as `lost+found`. An
 * unreadable archive directory is an error, because its objects would appear to be missing.
 */
import { statSync, type Stats } from "node:fs";
import { readdir } from "node:fs/promises";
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
  const place = path.join(root, folder);
  const entries = await readdir(place, { withFileTypes: true }).catch((error: unknown) => {
    const isIgnored = folder === "" ? errnoOf(error) === "ENOENT" : isIgnorable(error, folder);
    if (isIgnored) return [];
    throw FileError.from(error, "list", place);
  });
  for (const entry of entries) {
    const name = folder === "" ? entry.name : `${folder}/${entry.name}`;
    const isLink = entry.isSymbolicLink();
    const kind = isLink ? statIn(root, name) : entry;
    if (kind?.isFile() === true) found.files.push(name);
    if (kind?.isDirectory() !== true || entry.name.startsWith(".")) continue;
    // A foreign symlink could form a cycle.
    if (!isLink || isFolderName(name)) found.folders.push(name);
  }
  return found;
}

/** Returns the names of all files below a directory, in no order. @throws FileError */
export async function walkFiles(root: string, folder: string): Promise<string[]> {
  const { files, folders } = await readEntries(root, folder);
  const lists = [files];
  for (const below of folders) lists.push(await walkFiles(root, below));
  return lists.flat();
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
