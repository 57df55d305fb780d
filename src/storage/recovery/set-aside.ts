/**
 * The one move by which data is set aside, for users to examine, restore or remove:
 *
 * 1. A draft of the note is written beside the data. It says where the data goes.
 * 2. The logs move, then the other files. `volume.json` moves last or is copied, because
 *    it says which ensemble the rest belongs to.
 * 3. The draft moves too, and becomes the note.
 *
 * A move that was interrupted can be made again. Its caller keeps servers from using what is left.
 */
import { rmdir } from "node:fs/promises";
import path from "node:path";
import { errnoOf } from "../../base/index.ts";
import { formatHex } from "../../wire/index.ts";
import { VERSION_FOLDER, isHistoryFile, parseLogNames } from "../folders/file-names.ts";
import { Folder } from "../folders/folder.ts";
import { nodeFiles } from "../folders/node-files.ts";
import { StorageError } from "../storage-error.ts";
import type { StorageOptions } from "../storage-options.ts";
import { VOLUME_BYTES_MAX, VOLUME_NAME } from "../volume-file.ts";

export const ASIDE_NOTE_NAME = "set-aside.json";
export const ASIDE_DRAFT_NAME = "set-aside.unfinished";
const NOTE_BYTES_MAX = 8192;

/** A directory for snapshots and one for logs; both may have the same path. */
export interface FolderPair {
  readonly snapshots: Folder;
  readonly logs: Folder;
}

export interface Move {
  /** The `version-2` directories. */
  readonly from: FolderPair;
  /** The destination directories, as users refer to them. */
  readonly to: FolderPair;
  /** Whether the files go into a `version-2` in each of them, which must exist. @default false */
  readonly isVersioned?: boolean;
  readonly isMoved: (name: string) => boolean;
}

/** @throws StorageError */
export async function moveAside({ from, to, isVersioned = false, isMoved }: Move): Promise<void> {
  const homeIn = (folder: Folder): Folder => (isVersioned ? folder.within(VERSION_FOLDER) : folder);
  const home = homeIn(to.snapshots);
  const logHome = homeIn(to.logs);
  for (const folder of [from.snapshots, to.snapshots, to.logs]) await folder.create();
  // The guard of a restore has the name of a log, and stays.
  const names = [...(await from.logs.namesIfExists()).filter(isMoved), ...(await logHome.names())];
  const last = parseLogNames(names).at(-1);
  const note = {
    name: path.basename(to.snapshots.path),
    logDir: to.logs.path === to.snapshots.path ? "." : to.logs.path,
    lastLog: last === undefined ? null : formatHex(last.zxid),
  };
  await from.snapshots.replaceText(ASIDE_DRAFT_NAME, `${JSON.stringify(note)}\n`);
  const isData = (name: string): boolean =>
    name !== ASIDE_DRAFT_NAME && name !== VOLUME_NAME && isMoved(name);
  await moveFiles(from.logs, logHome, isData);
  await moveFiles(from.snapshots, home, isData);
  if (isMoved(VOLUME_NAME)) {
    await moveFiles(from.snapshots, home, (name) => name === VOLUME_NAME);
  } else {
    const volume = await from.snapshots.readText(VOLUME_NAME, VOLUME_BYTES_MAX);
    if (volume !== null) await home.replaceText(VOLUME_NAME, volume);
  }
  await move(from.snapshots.fileOf(ASIDE_DRAFT_NAME), to.snapshots, ASIDE_NOTE_NAME);
  await to.snapshots.sync();
  await from.snapshots.sync();
}

/** Durably moves files into another directory. @throws StorageError */
export async function moveFiles(
  from: Folder,
  to: Folder,
  isMoved: (name: string) => boolean,
): Promise<void> {
  const names = (await from.namesIfExists()).filter(isMoved);
  for (const name of names) await move(from.fileOf(name), to, name);
  if (names.length === 0) return;
  await to.sync();
  await from.sync();
}

async function move(file: string, to: Folder, name: string): Promise<void> {
  await to.files.rename(file, to.fileOf(name)).catch((error: unknown) => {
    throw StorageError.from(error, "move", file);
  });
}

/** Whether a name is that of a directory which a server has set aside inside `version-2`. */
export function isQuarantineName(name: string): boolean {
  return /^(?:quarantine|given-up|given-up-unproven)-\d{1,6}$/u.test(name);
}

/**
 * Returns the directory that has the logs and snapshots of a `dataDir`, of a `dataLogDir`, or of
 * data that was set aside.
 */
export async function versionDirOf(folder: string): Promise<string> {
  const given = path.resolve(folder);
  const versioned = path.join(given, VERSION_FOLDER);
  const names = await nodeFiles.list(given).catch((error: unknown) => {
    if (["ENOENT", "ENOTDIR", "EACCES", "EPERM"].includes(errnoOf(error) ?? "")) return null;
    throw StorageError.from(error, "list", given);
  });
  if (names === null || names.includes(VERSION_FOLDER)) return versioned;
  if (names.includes(ASIDE_NOTE_NAME)) return given;
  // The logs' directory has no note, and neither has what 0.2.0 set aside.
  const name = path.basename(given);
  const isNamed = isQuarantineName(name) || name.startsWith("before-");
  return isNamed && (names.length === 0 || names.some(isHistoryFile)) ? given : versioned;
}

/**
 * Sets all that a stopped server has aside, so that its next start finds an empty disk.
 *
 * @param name - of the directories beside `version-2`; a number is appended if the name is taken.
 * @throws StorageError
 */
export async function setFoldersAside(
  { dataDir, dataLogDir }: Pick<StorageOptions, "dataDir" | "dataLogDir">,
  name: string,
): Promise<void> {
  const pair = (each: string): FolderPair => ({
    snapshots: new Folder(nodeFiles, path.resolve(dataDir, each)),
    logs: new Folder(nodeFiles, path.resolve(dataLogDir, each)),
  });
  const from = pair(VERSION_FOLDER);
  if (!(await isThere(from))) return;
  const draft = await from.snapshots.readText(ASIDE_DRAFT_NAME, NOTE_BYTES_MAX);
  const begun = /^\{"name":"([\w-]+)"/u.exec(draft ?? "")?.[1];
  const isBegun = begun?.startsWith(name) === true;
  let to = pair(isBegun ? begun : name);
  for (let time = 2; !isBegun && (await isTaken(from, to)); time += 1) to = pair(`${name}-${time}`);
  await moveAside({ from, to, isMoved: () => true });
  for (const folder of [from.logs, from.snapshots]) {
    await rmdir(folder.path).catch((error: unknown) => {
      if (errnoOf(error) !== "ENOENT") throw StorageError.from(error, "remove", folder.path);
    });
    await new Folder(nodeFiles, path.dirname(folder.path)).sync();
  }
}

async function isThere({ snapshots, logs }: FolderPair): Promise<boolean> {
  return (await nodeFiles.exists(snapshots.path)) || nodeFiles.exists(logs.path);
}

async function isTaken(from: FolderPair, to: FolderPair): Promise<boolean> {
  // 0.2.0 renamed the logs' directory first. If it got no further, the snapshots join these logs.
  const isHalfDone = !(await nodeFiles.exists(from.logs.path));
  return isHalfDone ? nodeFiles.exists(to.snapshots.path) : isThere(to);
}
