/** Opens the history of an ensemble: an archive, or the logs that a server still has. */
import path from "node:path";
import {
  ArchiveReader,
  findProblems,
  findRanges,
  isKeyMissing,
  isServerFolder,
  readTransactions,
  type StoreKeys,
  type TxnFilter,
  type RecoveryTarget,
} from "../../../backup/index.ts";
import { findDataFolders } from "../../../config/index.ts";
import {
  Folder,
  VERSION_FOLDER,
  nodeFiles,
  parseSnapshotNames,
  readKeyFile,
} from "../../../storage/index.ts";
import { decodeTxn, type DecodedTxn } from "../../../wire/index.ts";
import { chooseEnsemble } from "../../backup/choose-ensemble.ts";
import { describeRecoveryPoint, toShownPoint } from "../../backup/recovery-point-text.ts";
import { openArchiveStore } from "../../backup/open-archive-store.ts";
import { requireServerData } from "../../inspect/verify.ts";
import type { Output } from "../output/output.ts";
import { findLogs, readLogs } from "./log-files.ts";

export interface HistoryFlags extends StoreKeys {
  readonly ensemble?: string;
  /** Only for a server's own files. */
  readonly dataLogDir?: string;
  readonly keyFile?: string;
}

export interface History {
  /** Visits each transaction in order. Returns a message for each part that it could not read. */
  read(
    visit: (decoded: DecodedTxn) => Promise<void> | void,
  ): Promise<{ readonly gaps: readonly string[]; readonly damage: readonly string[] }>;
  /** Whether a base backup or snapshot allows recovery to just before this transaction. */
  canRecoverBefore(zxid: bigint): boolean;
}

/** @param source an archive, or the `dataDir` of a server. */
export async function openHistory(
  source: string,
  flags: HistoryFlags & TxnFilter,
  output: Output,
): Promise<History> {
  if (await isServerFolder(source)) return openServerHistory(source, flags);
  if (findDataFolders(source).length > 0) requireServerData(source);
  return openArchivedHistory(source, flags, output);
}

export async function openArchivedHistory(
  archive: string,
  flags: HistoryFlags & TxnFilter,
  output: Output,
): Promise<History> {
  const store = await openArchiveStore(archive, flags, output);
  const { until: timeMs } = flags;
  const target: RecoveryTarget =
    timeMs === undefined ? { kind: "latest" } : { kind: "time", timeMs };
  const reader = await ArchiveReader.open(
    store,
    await chooseEnsemble(store, flags.ensemble, output, { target }),
  );
  return {
    read: async (visit) => {
      for await (const { payload } of readTransactions(reader)) await visit(decodeTxn(payload));
      const errors = [...reader.archive.damage.values()].map(({ error }) => error);
      const locked = errors.find(isKeyMissing);
      if (locked !== undefined) throw locked;
      const ranges = findRanges(reader.archive);
      const gaps = ranges.slice(1).map(({ from }, index) => {
        const ends = [ranges[index]!.to, from].map((end) =>
          describeRecoveryPoint(toShownPoint(end)),
        );
        return `The archive has a gap between ${ends.join(" and ")}`;
      });
      return { gaps, damage: findProblems(reader.archive) };
    },
    canRecoverBefore: (zxid) =>
      findRanges(reader.archive).some(({ from, to }) => from.zxid < zxid && zxid <= to.zxid),
  };
}

async function openServerHistory(dataDir: string, flags: HistoryFlags): Promise<History> {
  const keys = readKeyFile(flags.keyFile);
  const logs = await findLogs(flags.dataLogDir ?? dataDir);
  const names = await new Folder(nodeFiles, path.join(dataDir, VERSION_FOLDER)).names();
  const [oldest] = parseSnapshotNames(names);
  return {
    read: (visit) => readLogs(logs, keys, visit),
    canRecoverBefore: (zxid) => oldest !== undefined && oldest.zxid < zxid,
  };
}
