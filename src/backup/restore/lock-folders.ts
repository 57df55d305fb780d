/** Locks a stopped server's directories for a restore, and checks that they are usable. */
import { access, constants, mkdir, realpath, rmdir, stat } from "node:fs/promises";
import { Folder, LOCK_GUARD_NAME, VERSION_FOLDER, nodeFiles } from "../../storage/index.ts";
import {
  FileError,
  PRIVATE_FOLDER_MODE,
  copyOwnership,
  pathExists,
} from "../../system/files/index.ts";
import { BackupError } from "../backup-error.ts";
import type { ServerFolders } from "./switch-folders.ts";
import { createPrivateFolder, withDraft } from "./write-folder.ts";

/**
 * Runs `use` while no Ensemble server can start on the directories. Both have a `version-2` then.
 * If `use` fails, the directories that were created for it are removed.
 *
 * @throws StorageError `locked` when a server runs; BackupError or FileError.
 */
export async function withLockedFolders<T>(
  { dataDir, dataLogDir }: { readonly dataDir: string; readonly dataLogDir: string },
  use: (folders: ServerFolders) => Promise<T>,
): Promise<T> {
  const releases: (() => Promise<void>)[] = [];
  const removals: (() => Promise<void>)[] = [];
  const open = async (given: string): Promise<Folder> => {
    const isNew = !pathExists(given);
    removals.push(createPrivateFolder(given));
    const folder = new Folder(nodeFiles, await realpath(given));
    if (isNew) removals.push(() => folder.remove(LOCK_GUARD_NAME));
    return folder;
  };
  const release = async (): Promise<void> => {
    await Promise.allSettled(releases.splice(0).map((each) => each()));
  };
  try {
    const data = await open(dataDir);
    const other = await open(dataLogDir);
    const log = other.path === data.path ? data : other;
    for (const folder of new Set([data, log])) {
      const guard = folder.fileOf(LOCK_GUARD_NAME);
      const hadGuard = pathExists(guard);
      const lock = await nodeFiles.lock(folder.path);
      releases.push(() => lock.release());
      await createHome(folder, removals);
      // The guard stays, and the server must be able to lock it.
      if (!hadGuard && pathExists(guard)) await copyOwnership(folder.fileOf(VERSION_FOLDER), guard);
      await prepare(folder);
    }
    return await use({ data, log });
  } catch (error) {
    await release();
    for (const remove of removals.toReversed()) await remove().catch(() => undefined);
    throw error;
  } finally {
    await release();
  }
}

async function createHome(folder: Folder, removals: (() => Promise<void>)[]): Promise<void> {
  const home = folder.within(VERSION_FOLDER);
  if (pathExists(home.path)) return;
  await mkdir(home.path, { mode: PRIVATE_FOLDER_MODE });
  removals.push(async () => {
    if ((await home.names()).length === 0) await rmdir(home.path);
  });
  await copyOwnership(folder.path, home.path);
  await folder.sync();
}

/** Cleans up after a killed restore, and checks the preconditions of the switch. */
async function prepare(folder: Folder): Promise<void> {
  const home = folder.within(VERSION_FOLDER);
  await access(home.path, constants.W_OK).catch((error: unknown) => {
    throw FileError.from(error, "write", home.path);
  });
  await withDraft(folder.path, (draft) => copyOwnership(home.path, draft));
  if ((await stat(home.path)).dev === (await stat(folder.path)).dev) return;
  throw new BackupError(
    "refused",
    `Cannot move the files in '${home.path}' aside: it is on another file system than its ` +
      "parent. Restore into a new directory with --replaces, and swap the files manually",
  );
}
