/**
 * Exchanges the files in a server's `version-2` folders for restored ones. The folders themselves
 * stay: without one, a server would start empty and vote. Each step is durable before the next:
 *
 * 1. The guard keeps servers out, ours and ZooKeeper's. It names the folder for the old files.
 * 2. The old files move there. Then that folder gets its note.
 * 3. The new files move in, and the guard goes.
 *
 * While the guard is there, `switchBack` returns to the old files from any point.
 */
import { lchown, mkdir, rm, rmdir, stat } from "node:fs/promises";
import path from "node:path";
import { errnoOf } from "../../base/index.ts";
import { SWITCH_GUARD_NAME, VERSION_FOLDER, parseLogNames } from "../../storage/index.ts";
import type { Folder } from "../../storage/index.ts";
import { FileError } from "../../system/files/index.ts";
import { BackupError } from "../backup-error.ts";
import { ASIDE_NOTE_NAME, formatAsideNote, isAsideName } from "../moments/aside-folders.ts";

/** A server's `dataDir` and `dataLogDir`; the same object if they are one folder. */
export interface ServerFolders {
  readonly data: Folder;
  readonly log: Folder;
}

const GUARD_DRAFT_NAME = ".switching";
const GUARD_TEXT = "A restore was interrupted here. Run 'ensemble restore --into' again.";
const GUARD_BYTES_MAX = 1024;

/**
 * @param restored the folder with the new files, on the file system of `dataDir`.
 * @param aside name of the folder for the old files, in each of the two folders.
 * @throws FileError or StorageError; call `switchBack` then.
 */
export async function switchFolders(
  { data, log }: ServerFolders,
  restored: Folder,
  aside: string,
): Promise<void> {
  const logHome = log.within(VERSION_FOLDER);
  const lastLogZxid = parseLogNames(await logHome.names()).at(-1)?.zxid ?? null;
  await logHome.replaceText(GUARD_DRAFT_NAME, `${GUARD_TEXT}\n${aside}\n`);
  await logHome.rename(GUARD_DRAFT_NAME, SWITCH_GUARD_NAME);
  for (const folder of new Set([data, log])) {
    const home = folder.within(VERSION_FOLDER);
    await createLike(home, folder, aside);
    await createLike(home, folder.within(aside), VERSION_FOLDER);
    await moveAll(home, folder.within(aside).within(VERSION_FOLDER));
  }
  const note = formatAsideNote(data.fileOf(aside), { logDir: log.fileOf(aside), lastLogZxid });
  await data.within(aside).replaceText(ASIDE_NOTE_NAME, note);
  await giveOwnerOf(data.fileOf(aside), data.within(aside).fileOf(ASIDE_NOTE_NAME));
  await moveAll(restored, data.within(VERSION_FOLDER));
  await logHome.removeInOrder([SWITCH_GUARD_NAME]);
}

/** Takes back a switch that was not finished. Returns whether there was one. */
export async function switchBack({ data, log }: ServerFolders): Promise<boolean> {
  const logHome = log.within(VERSION_FOLDER);
  for (const name of [GUARD_DRAFT_NAME, `${GUARD_DRAFT_NAME}.tmp`]) await logHome.remove(name);
  const guard = await logHome.readText(SWITCH_GUARD_NAME, GUARD_BYTES_MAX);
  if (guard === null) return false;
  const aside = guard.split("\n")[1] ?? "";
  if (!isAsideName(aside)) {
    const file = logHome.fileOf(SWITCH_GUARD_NAME);
    throw new BackupError("damaged", `'${file}' does not name the folder with the former data`);
  }
  if (await data.files.exists(data.within(aside).fileOf(ASIDE_NOTE_NAME))) {
    const home = data.within(VERSION_FOLDER);
    await home.removeInOrder(await movableNames(home));
    await data.within(aside).removeInOrder([ASIDE_NOTE_NAME]);
  }
  for (const folder of new Set([data, log])) {
    const former = folder.within(aside).within(VERSION_FOLDER);
    if (await folder.files.exists(former.path)) {
      await moveAll(former, folder.within(VERSION_FOLDER));
      await rmdir(former.path);
    }
    await rm(folder.fileOf(aside), { recursive: true, force: true });
  }
  await logHome.removeInOrder([SWITCH_GUARD_NAME]);
  return true;
}

/**
 * Gives `file` the owner of `model`, so that the server can use what another user has written.
 *
 * @throws FileError
 */
export async function giveOwnerOf(model: string, file: string): Promise<void> {
  const { uid, gid } = await stat(model);
  try {
    await lchown(file, uid, gid);
  } catch (error) {
    // Only the group could not be set, because the owner does not belong to it.
    if (errnoOf(error) === "EPERM" && (await stat(file)).uid === uid) return;
    throw FileError.from(
      error,
      `give user ${uid}, who owns '${model}', the files in`,
      path.dirname(file),
    );
  }
}

async function createLike(model: Folder, parent: Folder, name: string): Promise<void> {
  await mkdir(parent.fileOf(name), { mode: (await stat(model.path)).mode });
  await giveOwnerOf(model.path, parent.fileOf(name));
  await parent.sync();
}

async function moveAll(from: Folder, to: Folder): Promise<void> {
  for (const name of await movableNames(from)) {
    await from.files.rename(from.fileOf(name), to.fileOf(name)).catch((error: unknown) => {
      throw FileError.from(error, "move", from.fileOf(name));
    });
  }
  await to.sync();
  await from.sync();
}

async function movableNames(folder: Folder): Promise<string[]> {
  return (await folder.names()).filter((name) => name !== SWITCH_GUARD_NAME);
}
