/** Reads a recovery point from a server's files, and the epochs and counters reached after it. */
import path from "node:path";
import { zxidEpoch } from "../../wire/index.ts";
import { readAsideNote } from "../point-in-time/aside-folders.ts";
import { readServerTree, type ServerTarget } from "../point-in-time/read-server-tree.ts";
import { FormerData, readVolumeOf } from "./former-data.ts";
import type { RestoreInput } from "./read-for-restore.ts";

/** @throws BackupError, FileError or StorageError */
export async function readServerForRestore(point: ServerTarget): Promise<RestoreInput> {
  const { tree, zxid, timeMs, later: files, warnings } = await readServerTree(point);
  const counters = new Map<string, number>();
  const later = new FormerData(tree, counters);
  await later.read(files, zxid);
  const { historyId = null, ensembleId = null } = (await readVolumeOf(point.source)) ?? {};
  // Only a restore sets data aside with a `version-2`, and on all voters.
  const isOfRestore = files.home.path !== path.resolve(point.source);
  return {
    ...{ tree, zxid, timeMs, counters, historyId, ensembleId },
    acceptedEpoch: Math.max(later.acceptedEpoch, zxidEpoch(zxid)),
    servedEpoch: Math.max(later.servedEpoch, zxidEpoch(zxid)),
    isUndo: point.target.kind === "latest" && isOfRestore && readAsideNote(point.source) !== null,
    warnings: [...warnings, ...later.warnings],
  };
}
