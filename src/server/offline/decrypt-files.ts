/**
 * Decrypts data files into ZooKeeper's format, leaving the source unchanged. The copy is renamed
 * into place only when complete, so that no server can start on a partial history.
 */
import path from "node:path";
import { rm, chmod, rename, mkdtemp, mkdir } from "node:fs/promises";
import { existsSync } from "node:fs";
import { EnsembleError, type Logger } from "../../base/index.ts";
import {
  Folder,
  SESSION_KEY_NAME,
  StorageError,
  VERSION_FOLDER,
  decryptFile,
  formatSessionKey,
  isHistoryFile,
  nodeFiles,
  peekVolume,
  verifyFolders,
  readFileContent,
  readSessionKey,
  type DiskKeys,
} from "../../storage/index.ts";
import {
  PRIVATE_FILE_MODE,
  PRIVATE_FOLDER_MODE,
  PUBLIC_FOLDER_MODE,
  createFolder,
} from "../../system/files/index.ts";
import { TreeRecovery } from "../../tree/index.ts";
import { formatHex } from "../../wire/index.ts";

interface Source {
  readonly dataDir: string;
  readonly dataLogDir: string;
  readonly keys: DiskKeys;
  readonly logger: Logger;
}

/** The files that a server reads besides those of its history. */
const SMALL_FILES = new Set([
  "acceptedEpoch",
  "activeConfig",
  "newestLog",
  "quarantined",
  "retained",
  "volume.json",
]);

export interface DecryptedFolder {
  readonly target: string;
  readonly fileCount: number;
  readonly lastZxid: bigint;
  readonly hasLog: boolean;
  /** The files that no server reads. */
  readonly leftOut: readonly string[];
}

/** @throws EnsembleError, FileError or StorageError; no file is left in the target then. */
export function decryptFolders(source: Source, target: string): Promise<DecryptedFolder> {
  const folders = new Set([source.dataDir, source.dataLogDir]);
  return whileLocked(folders, () => copyFolders(source, path.join(target, VERSION_FOLDER)));
}

/** Does the same for one log or snapshot. */
export async function decryptOneFile(
  source: string,
  target: string,
  keys: DiskKeys,
): Promise<void> {
  if ((await readFileContent(source)) === null) {
    throw new EnsembleError("usage", `Cannot decrypt '${source}': expected a log or a snapshot`);
  }
  await writeThenRename(target, async (temporary) => {
    await decryptFile(source, temporary, keys);
    await chmod(temporary, PRIVATE_FILE_MODE);
  });
}

/** Keeps servers out, because the copy would lack what they acknowledge meanwhile. */
async function whileLocked<T>(folders: Iterable<string>, use: () => Promise<T>): Promise<T> {
  const locks = [];
  try {
    for (const folder of folders) locks.push(await nodeFiles.lock(folder));
    return await use();
  } finally {
    for (const lock of locks) await lock.release();
  }
}

async function copyFolders(source: Source, target: string): Promise<DecryptedFolder> {
  const { dataDir, dataLogDir, keys } = source;
  const { lastZxid } = await verifyFolders(source, new TreeRecovery());
  await requireAllCommits(source, lastZxid);
  const files: string[] = [];
  const leftOut: string[] = [];
  const home = new Folder(nodeFiles, path.join(dataDir, VERSION_FOLDER), keys);
  // An unreadable key is reported as left out. The source keeps it.
  const sessionKey = await readSessionKey(home).catch(() => undefined);
  for (const each of new Set([dataDir, dataLogDir])) {
    const folder = new Folder(nodeFiles, path.join(each, VERSION_FOLDER));
    for (const name of await folder.names()) {
      if (name === SESSION_KEY_NAME && sessionKey !== undefined) continue;
      const isRead = SMALL_FILES.has(name) || (isHistoryFile(name) && !name.startsWith("damaged-"));
      (isRead ? files : leftOut).push(folder.fileOf(name));
    }
  }
  await writeThenRename(target, async (temporary) => {
    await mkdir(temporary, { mode: PRIVATE_FOLDER_MODE });
    for (const file of files)
      await decryptFile(file, path.join(temporary, path.basename(file)), keys);
    const copy = new Folder(nodeFiles, temporary);
    const text = sessionKey && (await formatSessionKey(sessionKey, null));
    if (text !== undefined) {
      await copy.replaceText(SESSION_KEY_NAME, text);
      await chmod(copy.fileOf(SESSION_KEY_NAME), PRIVATE_FILE_MODE);
    }
    await copy.sync();
  });
  const hasLog = files.some((file) => path.basename(file).startsWith("log."));
  return { target, fileCount: files.length, lastZxid, hasLog, leftOut };
}

/** ZooKeeper ignores the recorded commit, so it would serve a copy that lacks writes. */
async function requireAllCommits(source: Source, lastZxid: bigint): Promise<void> {
  const { committedZxid = 0n } = (await peekVolume(source)) ?? {};
  if (committedZxid <= lastZxid) return;
  throw new EnsembleError(
    "refused",
    `Cannot decrypt '${source.dataDir}': its data ends at ${formatHex(lastZxid)}, but ` +
      `transactions up to ${formatHex(committedZxid)} were acknowledged. ` +
      "If the server has a dataLogDir, pass it with --data-log-dir. Otherwise decrypt single files",
  );
}

/** Lets `write` create a private temporary file or directory, then renames it to `target`. */
async function writeThenRename(
  target: string,
  write: (temporary: string) => Promise<void>,
): Promise<void> {
  if (existsSync(target)) {
    throw new EnsembleError(
      "refused",
      `'${target}' exists: move it away, or choose another target`,
    );
  }
  const parent = path.dirname(path.resolve(target));
  createFolder(parent, PUBLIC_FOLDER_MODE);
  const hidden = await mkdtemp(path.join(parent, ".decrypting-"));
  try {
    const temporary = path.join(hidden, "plain");
    await write(temporary);
    await rename(temporary, target);
    await new Folder(nodeFiles, parent).sync();
  } catch (error) {
    throw StorageError.from(error, "write", target);
  } finally {
    await rm(hidden, { recursive: true, force: true });
  }
}
