/** Gives up the history of a stopped server, which then gets everything from a leader. */
import path from "node:path";
import { giveOwnerOf } from "../../system/files/index.ts";
import { plainVolume } from "../../wire/index.ts";
import { refuseMissing } from "../folders/data-folders.ts";
import { VERSION_FOLDER } from "../folders/file-names.ts";
import type { HeldLock } from "../folders/file-ops.ts";
import { Folder } from "../folders/folder.ts";
import { nodeFiles } from "../folders/node-files.ts";
import { refuseHalfSwitched } from "../folders/switch-guard.ts";
import type { StorageOptions } from "../storage-options.ts";
import { readVolumeRecord, saveVolumeRecord } from "../volume-file.ts";
import { Quarantine } from "./quarantine.ts";

type Options = Pick<StorageOptions, "dataDir" | "dataLogDir" | "logger" | "files">;

/**
 * Moves the history into `version-2/given-up-<n>`, and leaves the disk incomplete, in no history
 * and no branch. The accepted epoch, the ensemble's id and the configuration stay.
 *
 * @param message the reason, for the log.
 * @returns the folder; null if the history was set aside before and no leader has replaced it.
 * @throws StorageError `locked` while a server runs, `missing-folder` or others; FileError.
 */
export async function giveUpHistory(options: Options, message: string): Promise<string | null> {
  const { files = nodeFiles } = options;
  const given = new Set([options.dataDir, options.dataLogDir].map((each) => path.resolve(each)));
  const homes = [...given].map((each) => new Folder(files, path.join(each, VERSION_FOLDER)));
  const [snapshots, logs] = [homes[0]!, homes.at(-1)!];
  const locks: HeldLock[] = [];
  try {
    for (const home of homes) await refuseMissing(files, home.path);
    for (const folder of given) locks.push(await files.lock(folder));
    await refuseHalfSwitched(logs);
    const volume = (await readVolumeRecord(snapshots)) ?? plainVolume;
    const quarantine = new Quarantine({ snapshots, logs }, options.logger);
    await quarantine.resume();
    const aside = quarantine.isMarked ? null : await quarantine.begin({ message, isGivenUp: true });
    const nothing = { isIncomplete: true, historyId: undefined, branch: undefined };
    await saveVolumeRecord(snapshots, { ...volume, ...nothing });
    if (files === nodeFiles) for (const home of homes) await returnToOwner(home, aside);
    return aside;
  } finally {
    for (const lock of locks) await lock.release();
  }
}

/** The server must be able to use what another user has written. */
async function returnToOwner(home: Folder, aside: string | null): Promise<void> {
  for (const folder of aside === null ? [home] : [home, home.within(path.basename(aside))]) {
    for (const name of await folder.names()) await giveOwnerOf(home.path, folder.fileOf(name));
  }
}
