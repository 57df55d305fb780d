/**
 * Keeps the only voter from serving its snapshots without their transaction log, where no record
 * names that log: on a disk of ZooKeeper, for example. The directories themselves show the loss.
 */
import path from "node:path";
import { zxidCounter } from "../../wire/index.ts";
import type { StorageOptions } from "../storage-options.ts";
import { VOLUME_NAME } from "../volume-file.ts";
import { VERSION_FOLDER, parseLogNames, parseSnapshotNames } from "./file-names.ts";
import { Folder } from "./folder.ts";
import { hasLostLog, missingLog } from "./lost-log.ts";
import { nodeFiles } from "./node-files.ts";
import { refuseStrayFiles } from "./stray-files.ts";

type Folders = Pick<StorageOptions, "dataDir" | "dataLogDir" | "files">;

/**
 * Call it before the log's `version-2` is created, which would hide the loss.
 *
 * @throws StorageError `missing-log`, or `misplaced-files` for a log that was renamed or packed.
 */
export async function refuseMissingLog(options: Folders): Promise<void> {
  const { dataDir, dataLogDir, files = nodeFiles } = options;
  const [home, logs] = [dataDir, dataLogDir].map(
    (folder) => new Folder(files, path.resolve(folder, VERSION_FOLDER)),
  ) as [Folder, Folder];
  if (await hasLostLog(options))
    throw missingLog(`in '${logs.path}' is lost or not mounted`, logs.path, dataDir);
  const names = await home.namesIfExists();
  // An Ensemble server has run here. Its records tell a lost log from one that never existed.
  if (names.includes(VOLUME_NAME)) return;
  if (parseLogNames([...names, ...(await logs.namesIfExists())]).length > 0) return;
  // A start or a restore leaves the first snapshot. Later ones come from logged writes.
  const later = parseSnapshotNames(names).slice(1);
  const newest = later.findLast(({ zxid }) => zxidCounter(zxid) > 0);
  if (newest === undefined) return;
  await refuseStrayFiles([home, logs], newest.zxid);
  throw missingLog(`is not in '${logs.path}' (is dataLogDir right?)`, logs.path, dataDir);
}
