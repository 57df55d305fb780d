/** Lists the files of a server, ours or ZooKeeper's, and reads its logs past corruption. */
import { stat } from "node:fs/promises";
import { errnoOf } from "../../base/index.ts";
import {
  Folder,
  StorageError,
  versionDirOf,
  inspectLogFile,
  nodeFiles,
  parseLogNames,
  parseSnapshotNames,
  scanLogFile,
  type DiskKeys,
} from "../../storage/index.ts";
import { FileError } from "../../system/files/index.ts";
import { JuteReader, readTxnHeader } from "../../wire/index.ts";
import { BackupError } from "../backup-error.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";

/** A log or a snapshot, with the zxid in its name. */
export interface ServerFile {
  readonly file: string;
  readonly zxid: bigint;
}

export interface ServerFiles {
  /** The `version-2` directories of `dataDir` and `dataLogDir`. */
  readonly home: Folder;
  readonly logHome: Folder;
  /** Oldest first. */
  readonly snapshots: readonly ServerFile[];
  readonly logs: readonly ServerFile[];
}

export interface LoggedTxn extends RecoveryPoint {
  /** Valid during the visit only. */
  readonly payload: Buffer;
  readonly isFirstOfFile: boolean;
  /** What could not be read between the transaction before and this one; null if nothing. */
  readonly damage: string | null;
}

/** What follows the last transaction that was visited. */
export interface LogsEnd {
  readonly damage: string | null;
  /** The newest log, if it ends in the middle of a record. */
  readonly tornFile: string | null;
}

/** Returns whether a directory has the files of a server. */
export async function isServerFolder(folder: string): Promise<boolean> {
  try {
    return (await stat(await versionDirOf(folder))).isDirectory();
  } catch (error) {
    if (["ENOENT", "ENOTDIR"].includes(errnoOf(error) ?? "")) return false;
    throw FileError.from(error, "read", folder);
  }
}

/** @throws StorageError when a directory cannot be listed. */
export async function listServerFiles(
  dataDir: string,
  dataLogDir: string,
  keys: DiskKeys,
): Promise<ServerFiles> {
  const home = new Folder(nodeFiles, await versionDirOf(dataDir), keys);
  const logHome = new Folder(nodeFiles, await versionDirOf(dataLogDir), keys);
  const list = async (folder: Folder, parse: typeof parseLogNames): Promise<ServerFile[]> =>
    parse(await folder.names()).map(({ name, zxid }) => ({ file: folder.fileOf(name), zxid }));
  if (!(await nodeFiles.exists(logHome.path))) {
    const expected = "expected the server's dataLogDir as --data-log-dir";
    throw new BackupError("not-found", `No such directory '${logHome.path}': ${expected}`);
  }
  const snapshots = await list(home, parseSnapshotNames);
  return { home, logHome, snapshots, logs: await list(logHome, parseLogNames) };
}

/**
 * Visits the transactions whose checksum is right, in order, until `visit` returns false. It begins
 * with the log that has `from`, so the first ones may be older.
 *
 * @throws StorageError for any failure but corruption.
 */
export async function walkLogs(
  { logs, logHome: { keys } }: ServerFiles,
  from: bigint,
  visit: (txn: LoggedTxn) => boolean,
): Promise<LogsEnd> {
  const at = { zxid: -1n, isFirstOfFile: true, isWanted: true, damage: null as string | null };
  let tornFile: string | null = null;
  const take = (payload: Buffer): boolean => {
    const { zxid, timeMs } = readTxnHeader(new JuteReader(payload));
    if (!at.isWanted || zxid <= at.zxid) return at.isWanted;
    const { isFirstOfFile, damage } = at;
    Object.assign(at, { zxid, isFirstOfFile: false, damage: null });
    at.isWanted = visit({ zxid, timeMs, payload, isFirstOfFile, damage });
    return at.isWanted;
  };
  const noteCorruption = (error: unknown): void => {
    if (!(error instanceof StorageError && error.code === "corrupt-log")) throw error;
    at.damage ??= error.message;
  };
  const first = logs.findLastIndex(({ zxid }) => zxid <= from);
  for (const { file } of logs.slice(Math.max(0, first))) {
    at.isFirstOfFile = true;
    try {
      const { torn } = await scanLogFile(nodeFiles, file, (_, payload) => take(payload), keys);
      tornFile = torn === null ? null : file;
    } catch (error) {
      noteCorruption(error);
      const unreadable = `'${file}' is corrupt`;
      // Records after one with a wrong checksum can still be found.
      await inspectLogFile(file, keys, ({ payload, offset, isProven }) => {
        if (isProven) take(payload);
        else if (offset >= ((error as StorageError).offset ?? 0)) at.damage ??= unreadable;
      }).then((found) => {
        if (found.unreadable !== null) at.damage ??= unreadable;
      }, noteCorruption);
    }
    if (!at.isWanted) return { damage: null, tornFile: null };
  }
  return { damage: at.damage, tornFile };
}
