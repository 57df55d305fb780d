/** Reads a moment of a server's files, and what they know of the time after it. */
import { zxidEpoch } from "../../wire/index.ts";
import { readAsideNote } from "../moments/aside-folders.ts";
import { readServerMoment, type ServerMoment } from "../moments/read-server-moment.ts";
import { FormerData } from "./former-data.ts";
import type { SourceInput } from "./restore.ts";

/** @throws BackupError, FileError or StorageError */
export async function readServerForRestore(moment: ServerMoment): Promise<SourceInput> {
  const { tree, zxid, timeMs, later: files, warnings } = await readServerMoment(moment);
  const counters = new Map<string, number>();
  const later = new FormerData(tree, counters);
  await later.read(files, zxid);
  return {
    ...{ tree, zxid, timeMs, counters },
    lastEpoch: Math.max(later.acceptedEpoch, zxidEpoch(zxid)),
    servedEpoch: Math.max(later.servedEpoch, zxidEpoch(zxid)),
    isUndo: readAsideNote(moment.source) !== null,
    warnings: [...warnings, ...later.warnings],
  };
}
