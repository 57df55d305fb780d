/** Opens the history of an ensemble: an archive, or the logs that a server still has. */
import { ArchiveReader, ArchiveHistory, isServerFolder } from "../../../backup/index.ts";
import type { History, RecoveryTarget, StoreKeys, TxnFilter } from "../../../backup/index.ts";
import { findDataFolders } from "../../../config/index.ts";
import { chooseEnsemble } from "../../backup/choose-ensemble.ts";
import { openArchiveStore } from "../../backup/open-archive-store.ts";
import { requireServerData } from "../../inspect/verify.ts";
import type { Output } from "../output/output.ts";
import { openServerHistory, type ServerFileFlags } from "./server-history.ts";

export interface HistoryFlags extends StoreKeys, ServerFileFlags {
  readonly ensemble?: string;
}

/**
 * @param source an archive, or the `dataDir` of a server.
 * @param target selects among the histories of an archive.
 */
export async function openHistory(
  source: string,
  flags: HistoryFlags,
  target: RecoveryTarget,
  output: Output,
): Promise<History> {
  if (await isServerFolder(source)) return openServerHistory(source, flags);
  if (findDataFolders(source).length > 0) requireServerData(source);
  return openArchivedHistory(source, flags, target, output);
}

export async function openArchivedHistory(
  archive: string,
  flags: HistoryFlags,
  target: RecoveryTarget,
  output: Output,
): Promise<History> {
  const store = await openArchiveStore(archive, flags, output);
  const ensemble = await chooseEnsemble(store, flags.ensemble, output, { target });
  return new ArchiveHistory(await ArchiveReader.open(store, ensemble));
}

/** Returns where a search ends. */
export function endOf({ until }: TxnFilter): RecoveryTarget {
  return until === undefined ? { kind: "latest" } : { kind: "time", timeMs: until };
}
