/**
 * Exchanges the files in a server's `version-2` directories for restored ones. The directories
 * themselves stay: without one, a server would start empty and vote. Each step is durable before
 * the next:
 *
 * 1. The guard keeps servers out, ours and ZooKeeper's. It names the directory for the old files.
 * 2. The old files move there. Then that directory gets its note.
 * 3. The new files move in, and the guard goes.
 *
 * While the guard is there, `rollBackSwitch` returns to the old files from any point.
 */
import { mkdir, rm, rmdir, stat } from "node:fs/promises";
import {
  ASIDE_DRAFT_NAME,
  ASIDE_NOTE_NAME,
  SWITCH_GUARD_NAME,
  VERSION_FOLDER,
} from "../../storage/index.ts";
import { moveAside, moveFiles, type Folder } from "../../storage/index.ts";
import { DATA_FOLDER_MODE, copyOwnership } from "../../system/files/index.ts";
import { BackupError } from "../backup-error.ts";
import { isAsideName } from "../point-in-time/aside-folders.ts";

/** A server's `dataDir` and `dataLogDir`; the same object if they are one directory. */
export interface ServerFolders {
  readonly data: Folder;
  readonly log: Folder;
}

const GUARD_DRAFT_NAME = ".switching";
const GUARD_TEXT = "A restore was interrupted here. Run 'ensemble restore --into' again.";
const GUARD_BYTES_MAX = 1024;

/**
 * @param restored the directory with the new files, on the file system of `dataDir`.
 * @param aside name of the directory for the old files, in each of the two directories.
 * @throws FileError or StorageError; call `rollBackSwitch` then.
 */
export async function switchFolders(
  { data, log }: ServerFolders,
  restored: Folder,
  aside: string,
): Promise<void> {
  const logHome = log.within(VERSION_FOLDER);
  await setGuard(logHome, aside);
  for (const folder of new Set([data, log])) {
    const home = folder.within(VERSION_FOLDER);
    await createLike(home, folder, aside);
    await createLike(home, folder.within(aside), VERSION_FOLDER);
  }
  await moveAside({
    from: { snapshots: data.within(VERSION_FOLDER), logs: logHome },
    to: { snapshots: data.within(aside), logs: log.within(aside) },
    isVersioned: true,
    isMoved,
  });
  await copyOwnership(data.fileOf(aside), data.within(aside).fileOf(ASIDE_NOTE_NAME));
  await moveFiles(restored, data.within(VERSION_FOLDER), isMoved);
  await logHome.removeInOrder([SWITCH_GUARD_NAME]).catch(async (error: unknown) => {
    // If only the fsync has failed, the guard that `rollBackSwitch` needs is gone.
    await setGuard(logHome, aside);
    throw error;
  });
}

/** Rolls back a completed switch, deleting the new files. No log may have been written since. */
export async function undoSwitch(folders: ServerFolders, aside: string): Promise<void> {
  await setGuard(folders.log.within(VERSION_FOLDER), aside);
  await rollBackSwitch(folders);
}

async function setGuard(logHome: Folder, aside: string): Promise<void> {
  await logHome.replaceText(GUARD_DRAFT_NAME, `${GUARD_TEXT}\n${aside}\n`);
  await logHome.rename(GUARD_DRAFT_NAME, SWITCH_GUARD_NAME);
}

/** Rolls back an unfinished switch. Returns whether there was one. */
export async function rollBackSwitch({ data, log }: ServerFolders): Promise<boolean> {
  const logHome = log.within(VERSION_FOLDER);
  for (const name of [GUARD_DRAFT_NAME, `${GUARD_DRAFT_NAME}.tmp`]) await logHome.remove(name);
  const guard = await logHome.readText(SWITCH_GUARD_NAME, GUARD_BYTES_MAX);
  if (guard === null) return false;
  const aside = guard.split("\n")[1] ?? "";
  if (!isAsideName(aside)) {
    const file = logHome.fileOf(SWITCH_GUARD_NAME);
    throw new BackupError("damaged", `'${file}' does not name the previous data's directory`);
  }
  if (await data.files.exists(data.within(aside).fileOf(ASIDE_NOTE_NAME))) {
    const home = data.within(VERSION_FOLDER);
    await home.removeInOrder((await home.names()).filter(isMoved));
    await data.within(aside).removeInOrder([ASIDE_NOTE_NAME]);
  }
  await data.within(VERSION_FOLDER).removeInOrder([ASIDE_DRAFT_NAME, `${ASIDE_DRAFT_NAME}.tmp`]);
  for (const folder of new Set([data, log])) {
    const former = folder.within(aside).within(VERSION_FOLDER);
    if (await folder.files.exists(former.path)) {
      await moveFiles(former, folder.within(VERSION_FOLDER), isMoved);
      await rmdir(former.path);
    }
    await rm(folder.fileOf(aside), { recursive: true, force: true });
  }
  await logHome.removeInOrder([SWITCH_GUARD_NAME]);
  return true;
}

async function createLike(model: Folder, parent: Folder, name: string): Promise<void> {
  await mkdir(parent.fileOf(name), { mode: (await stat(model.path)).mode & DATA_FOLDER_MODE });
  await copyOwnership(model.path, parent.fileOf(name));
  await parent.sync();
}

function isMoved(name: string): boolean {
  return name !== SWITCH_GUARD_NAME;
}
