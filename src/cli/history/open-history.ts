/** Opens the history of an ensemble: an archive, or the logs that a server still has. */
import path from "node:path";
import {
  findStretches,
  isServerFolder,
  joinStretches,
  openArchive,
  openStore,
  readHistory,
} from "../../backup/index.ts";
import type { StoreKeys } from "../../backup/index.ts";
import {
  Folder,
  VERSION_FOLDER,
  nodeFiles,
  parseSnapshotNames,
  readKeyFile,
} from "../../storage/index.ts";
import { decodeTxn } from "../../wire/index.ts";
import type { DecodedTxn } from "../../wire/index.ts";
import { chooseEnsemble } from "../backup/choose-ensemble.ts";
import { describeMoment, momentOf } from "../backup/moment-text.ts";
import { findDataFolders } from "../did-you-mean.ts";
import { refuseWithoutData } from "../inspect/verify.ts";
import { findLogs, readLogs } from "./log-files.ts";

export interface HistoryFlags extends StoreKeys {
  readonly ensemble?: string;
  /** Only for a server's own files. */
  readonly dataLogDir?: string;
  readonly keyFile?: string;
}

export interface History {
  /** Visits each transaction in order. Returns a sentence for each part that it could not read. */
  read(visit: (decoded: DecodedTxn) => Promise<void> | void): Promise<string[]>;
  /** Whether there is a base or a snapshot that leads to the moment before a transaction. */
  hasMomentBefore(zxid: bigint): boolean;
}

/** @param source an archive, or the `dataDir` of a server. */
export async function openHistory(source: string, flags: HistoryFlags): Promise<History> {
  if (await isServerFolder(source)) return openServerHistory(source, flags);
  if (findDataFolders(source).length > 0) refuseWithoutData(source);
  return openArchivedHistory(source, flags);
}

export async function openArchivedHistory(archive: string, flags: HistoryFlags): Promise<History> {
  const store = await openStore(archive, flags);
  const ensemble = await chooseEnsemble(store, flags.ensemble);
  const stretches = await findStretches(store, await openArchive(store, ensemble));
  const ranges = joinStretches(stretches);
  return {
    read: async (visit) => {
      for await (const payload of readHistory(store, stretches)) await visit(decodeTxn(payload));
      return ranges.slice(1).map(({ from }, index) => {
        const ends = [ranges[index]!.to, from].map((end) => describeMoment(momentOf(end)));
        return `The archive lacks what happened between ${ends.join(" and ")}`;
      });
    },
    hasMomentBefore: (zxid) => ranges.some(({ from, to }) => from.zxid < zxid && zxid <= to.zxid),
  };
}

async function openServerHistory(dataDir: string, flags: HistoryFlags): Promise<History> {
  const keys = readKeyFile(flags.keyFile);
  const logs = await findLogs(flags.dataLogDir ?? dataDir);
  const names = await new Folder(nodeFiles, path.join(dataDir, VERSION_FOLDER)).names();
  const [oldest] = parseSnapshotNames(names);
  return {
    read: async (visit) => {
      const { gaps, damage } = await readLogs(logs, keys, visit);
      return [...gaps, ...damage];
    },
    hasMomentBefore: (zxid) => oldest !== undefined && oldest.zxid < zxid,
  };
}
