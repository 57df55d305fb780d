/**
 * Prepares the two `version-2` directories when a storage is opened. They are created if necessary
 * and locked against other servers. The leftovers of interrupted writes are removed. Logs and
 * snapshots in the wrong directory are an error.
 */
import path from "node:path";
import type { Logger } from "../../base/index.ts";
import { noKeys } from "../encryption/disk-keys.ts";
import { KeyRing } from "../encryption/key-ring.ts";
import { StorageError } from "../storage-error.ts";
import type { StorageOptions } from "../storage-options.ts";
import { refuseDataBelow } from "./data-elsewhere.ts";
import { isLeftover, parseLogNames, parseSnapshotNames, VERSION_FOLDER } from "./file-names.ts";
import type { FileOps, HeldLock } from "./file-ops.ts";
import { Folder } from "./folder.ts";
import { handleLostLog } from "./lost-log.ts";
import { refuseMissingLog } from "./missing-log.ts";
import { nodeFiles } from "./node-files.ts";
import { refuseStrayFilesBeside } from "./stray-files.ts";
import { rejectInterruptedRestore } from "./switch-guard.ts";

/** The directories of one server, locked. */
export interface DataFolders {
  /** Snapshots and epochs. */
  readonly snapshots: Folder;
  /** The transaction log; the same object as `snapshots` if `dataLogDir` is `dataDir`. */
  readonly logs: Folder;
  /** The keys of both directories; null without a key file. */
  readonly keyRing: KeyRing | null;
  /**
   * Creates and locks the directories again after something was deleted.
   * @throws StorageError `missing-folder` if a volume is no longer mounted; `locked`.
   */
  reclaim(): Promise<void>;
  /** Releases the locks. */
  unlock(): Promise<void>;
}

/** @throws StorageError as `Storage.open` does; no lock remains then. */
export async function openDataFolders(options: StorageOptions): Promise<DataFolders> {
  const files = options.files ?? nodeFiles;
  const dataDir = path.resolve(options.dataDir);
  const dataLogDir = path.resolve(options.dataLogDir);
  const locks: HeldLock[] = [];
  const unlock = async (): Promise<void> => {
    for (const lock of locks.splice(0)) await lock.release();
  };
  try {
    const given = new Set([dataDir, dataLogDir]);
    for (const folder of given) {
      const versioned = path.join(folder, VERSION_FOLDER);
      if (!(await files.exists(versioned))) {
        await refuseStrayFilesBeside(files, versioned);
        await refuseDataBelow(files, folder, given);
      }
      if (options.createFolders === false) await refuseMissing(files, versioned);
      const finish = folder === dataDir ? null : await checkLog(options);
      await new Folder(files, versioned).create();
      locks.push(await files.lock(folder));
      await finish?.();
    }
    if (given.size === 1) await (await checkLog(options))();
    const { keys = noKeys } = options;
    const keyRing = keys.keyFile === null ? null : new KeyRing(keys, options.logger);
    const folderIn = (parent: string): Folder =>
      new Folder(files, path.join(parent, VERSION_FOLDER), keyRing ?? keys);
    const snapshots = folderIn(dataDir);
    const logs = dataDir === dataLogDir ? snapshots : folderIn(dataLogDir);
    await rejectInterruptedRestore(logs);
    await keyRing?.attach([snapshots, logs]);
    await checkFolders(snapshots, logs);
    await warnOfUnsynced(new Set([logs, snapshots]), options.logger);
    const reclaim = reclaimer(new Set([snapshots, logs]), async () => {
      await unlock();
      for (const folder of given) locks.push(await files.lock(folder));
    });
    return { snapshots, logs, keyRing, reclaim, unlock };
  } catch (error) {
    await unlock();
    throw error;
  }
}

/** Returns what remains to do once the log's directory is created and locked. */
async function checkLog(options: StorageOptions): Promise<() => Promise<void>> {
  const finish = await handleLostLog(options);
  if (options.lostLog === "refuse") await refuseMissingLog(options);
  return finish;
}

function reclaimer(folders: ReadonlySet<Folder>, lockAgain: () => Promise<void>) {
  const devices = new Map([...folders].map((folder) => [folder, deviceBelow(folder)]));
  const reclaim = async (): Promise<void> => {
    for (const [folder, device] of devices) {
      if (deviceBelow(folder) === device) continue;
      const message = `Cannot write to '${folder.path}': its volume is no longer mounted there`;
      throw new StorageError("missing-folder", message, { file: folder.path });
    }
    for (const folder of folders) await folder.create();
    await lockAgain();
  };
  let running: Promise<void> | undefined;
  return (): Promise<void> =>
    (running ??= reclaim().finally(() => {
      running = undefined;
    }));
}

/** Returns the device that has the directory, or would get it. */
function deviceBelow({ files, path: folder }: Folder): number | undefined {
  try {
    const parent = path.dirname(folder);
    const device = files.deviceOf?.(folder);
    return device ?? (parent === folder ? undefined : deviceBelow(new Folder(files, parent)));
  } catch (error) {
    throw StorageError.from(error, "stat", folder);
  }
}

async function checkFolders(snapshots: Folder, logs: Folder): Promise<void> {
  if (snapshots !== logs) {
    const snapNames = await snapshots.names();
    const logNames = await logs.names();
    refuseMisplaced(snapshots, "logs", parseLogNames(snapNames).length);
    refuseMisplaced(logs, "snapshots", parseSnapshotNames(logNames).length);
  }
  for (const folder of new Set([snapshots, logs])) {
    const leftovers = (await folder.names()).filter(isLeftover);
    for (const name of leftovers) await folder.remove(name);
    if (leftovers.length > 0) await folder.sync();
  }
}

/** Logs a warning for the first directory that cannot be fsynced. */
async function warnOfUnsynced(folders: ReadonlySet<Folder>, logger: Logger): Promise<void> {
  for (const folder of folders) {
    if (await folder.sync()) continue;
    logger.warn("This file system cannot fsync directories: a power failure may lose new files", {
      folder: folder.path,
    });
    return;
  }
}

function refuseMisplaced(folder: Folder, what: string, count: number): void {
  if (count === 0) return;
  throw new StorageError(
    "misplaced-files",
    `Cannot use '${folder.path}': it holds ${what}. Move snapshots to dataDir, and logs to ` +
      "dataLogDir",
    { file: folder.path },
  );
}

/** @throws StorageError when the directory does not exist, because it must not be created. */
export async function refuseMissing(files: FileOps, folder: string): Promise<void> {
  if (await files.exists(folder)) return;
  const message = `Cannot use '${folder}': it is missing, and 'datadir.autocreate' is false`;
  throw new StorageError("missing-folder", message, { file: folder });
}
