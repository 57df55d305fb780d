/**
 * Finds out what a server would recover from its directories, without changing or locking anything.
 * Torn tails are not cut off, and corrupt snapshots stay where they are. The server may be running.
 * The last transaction found is then the end of the log at some moment during the check.
 */
import path from "node:path";
import { noKeys } from "../encryption/disk-keys.ts";
import { findNeededKeys, refuseMissingKeys } from "../encryption/needed-keys.ts";
import { readEpochs } from "../epoch-files.ts";
import { VERSION_FOLDER } from "../folders/file-names.ts";
import { Folder } from "../folders/folder.ts";
import { nodeFiles } from "../folders/node-files.ts";
import { refuseStrayFilesBeside } from "../folders/stray-files.ts";
import { rejectInterruptedRestore } from "../folders/switch-guard.ts";
import { SnapshotStore } from "../snapshots/snapshot-store.ts";
import { StorageError } from "../storage-error.ts";
import type { StorageOptions } from "../storage-options.ts";
import { recoverHistory, type RecoverySink } from "./recovery.ts";

/** The directories to verify, and settings. */
export interface VerifiedFolders extends Pick<
  StorageOptions,
  "dataDir" | "dataLogDir" | "logger" | "keys"
> {
  /** Whether logs without a snapshot count as a complete history. @default false */
  readonly trustEmpty?: boolean;
  /** Snapshots with a higher zxid are left out. @default none is */
  readonly snapshotZxidMax?: bigint;
}

/** The result of `verifyFolders`. */
export interface VerifiedState {
  readonly lastZxid: bigint;
  /** Zxid of the snapshot that a server would start from; -1 when there is none. */
  readonly snapshotZxid: bigint;
  /** Null when the file is missing. */
  readonly acceptedEpoch: number | null;
  readonly currentEpoch: number | null;
}

/**
 * Recovers the history into `target`. Warnings that a server would log go to `logger`.
 * @throws StorageError as `Storage.recover` does.
 */
export async function verifyFolders(
  folders: VerifiedFolders,
  target: RecoverySink,
): Promise<VerifiedState> {
  const { logger, keys = noKeys } = folders;
  const snapFolder = new Folder(nodeFiles, path.resolve(folders.dataDir, VERSION_FOLDER), keys);
  const logFolder = new Folder(nodeFiles, path.resolve(folders.dataLogDir, VERSION_FOLDER), keys);
  const snapshots = new SnapshotStore(snapFolder, null, logger);
  for (const folder of new Set([snapFolder.path, logFolder.path])) await refuseMissing(folder);
  await rejectInterruptedRestore(logFolder);
  if (keys.keyFile !== null) refuseMissingKeys(await findNeededKeys([snapFolder, logFolder]), keys);
  const source = {
    snapshots,
    logFolder,
    logger,
    trustEmpty: folders.trustEmpty ?? false,
    isReadOnly: true,
    ...(folders.snapshotZxidMax === undefined ? {} : { snapshotZxidMax: folders.snapshotZxidMax }),
    searched: [snapFolder, logFolder],
  };
  const { lastZxid, snapshotZxid } = await recoverHistory(source, target, { count: 0, bytes: 0 });
  return { lastZxid, snapshotZxid, ...(await readEpochs(snapFolder)) };
}

async function refuseMissing(folder: string): Promise<void> {
  if (await nodeFiles.exists(folder)) return;
  await refuseStrayFilesBeside(nodeFiles, folder);
  const message = `Cannot verify '${folder}': no such directory`;
  throw new StorageError("missing-folder", message, { file: folder });
}
