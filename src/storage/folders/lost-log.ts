/**
 * Notices at a start that logs were deleted, or that a `dataLogDir` was lost or is not mounted. The
 * snapshots still look like a whole history, but lack what the server has acknowledged since. There
 * are two signs. A running server notes its newest log beside the snapshots, which is proof. And
 * every server, also an Apache one, creates `version-2` in both directories before its first
 * snapshot.
 *
 * The directory that takes the lost one's place gets an identity, which the `dataDir` has too. So
 * the former directory counts as a loss as well if it comes back, because it lacks the writes in
 * between.
 */
import { randomUUID } from "node:crypto";
import path from "node:path";
import { formatHex, makeZxid, plainVolume, withState, zxidEpoch } from "../../wire/index.ts";
import { readEpochs } from "../epoch-files.ts";
import { MARK_NAME } from "../recovery/quarantine.ts";
import { StorageError } from "../storage-error.ts";
import type { StorageOptions } from "../storage-options.ts";
import { readVolumeRecord, saveVolumeRecord } from "../volume-file.ts";
import { VERSION_FOLDER, logFileName, parseLogNames, parseSnapshotNames } from "./file-names.ts";
import { Folder } from "./folder.ts";
import { nodeFiles } from "./node-files.ts";
import { refuseStrayFiles } from "./stray-files.ts";

type Folders = Pick<StorageOptions, "dataDir" | "dataLogDir" | "files">;

export const LOG_FOLDER_ID_NAME = "logFolderId";
const ID_BYTES_MAX = 64;

export const NEWEST_LOG_NAME = "newestLog";
const NOTE_BYTES_MAX = 128;
const notePattern =
  /^\{"version":1,"first":"(0x[0-9a-f]+)","last":"(0x[0-9a-f]+)"(,"synced":false)?\}\n$/u;

interface LogNote {
  readonly first: bigint;
  readonly last: bigint;
  /** Without fsync, the user has accepted that a power failure may lose the log. */
  readonly isSynced: boolean;
}

/** Returns the record that the log starting at `first` has transactions up to `last`. */
export function formatNewestLog({ first, last, isSynced }: LogNote): string {
  const note = { version: 1, first: formatHex(first), last: formatHex(last) };
  return `${JSON.stringify(isSynced ? note : { ...note, synced: false })}\n`;
}

async function readNewestLog(snapshots: Folder): Promise<LogNote | null> {
  const note = notePattern.exec((await snapshots.readText(NEWEST_LOG_NAME, NOTE_BYTES_MAX)) ?? "");
  return note && { first: BigInt(note[1]!), last: BigInt(note[2]!), isSynced: !note[3] };
}

/**
 * Whether ZooKeeper may have continued the log without beginning an epoch, as a standalone server
 * does. That is so unless the newest log is the noted one, or the first of this server's last
 * `epoch`. A crash right after this server has begun a further log file looks the same.
 */
export async function mayHaveForeignLog(
  snapshots: Folder,
  logs: Folder,
  epoch: number,
): Promise<boolean> {
  const newest = parseLogNames(await logs.names()).at(-1)?.zxid;
  if (newest === undefined || newest === (await readNewestLog(snapshots))?.first) return false;
  if (zxidEpoch(newest) !== epoch || newest !== makeZxid(epoch, 1)) return true;
  // ZooKeeper gets into an epoch only by a snapshot of it.
  return parseSnapshotNames(await snapshots.names()).some(({ zxid }) => zxid === newest - 1n);
}

/** Returns the noted log if it is gone, and no later file has taken its place. */
async function findDeletedLog(options: Folders): Promise<string | null> {
  const { snapshots, logs } = foldersOf(options);
  const note = await readNewestLog(snapshots);
  if (note?.isSynced !== true) return null;
  const { first, last } = note;
  let names = await snapshots.names();
  if (await logs.files.exists(logs.path)) names = names.concat(await logs.names());
  const isThere =
    parseLogNames(names).some(({ zxid }) => zxid >= first) ||
    parseSnapshotNames(names).some(({ zxid }) => zxid >= last);
  if (isThere) return null;
  // A log that was only renamed or packed has an error that names it.
  await refuseStrayFiles([snapshots, logs], first - 1n);
  return logs.fileOf(logFileName(first));
}

/** Accepts the loss of the noted log, if it is gone. @throws StorageError */
export async function forgetNewestLog(options: Folders): Promise<void> {
  if ((await findDeletedLog(options)) === null) return;
  await foldersOf(options).snapshots.removeInOrder([NEWEST_LOG_NAME]);
}

/** A restore skips at least this many epochs. */
const RESTORED_EPOCH_MIN = 1000;

/** Whether there are snapshots whose transaction log is gone. @throws StorageError */
export async function hasLostLog(options: Folders): Promise<boolean> {
  const { snapshots, logs } = foldersOf(options);
  const { files } = snapshots;
  if (snapshots.path === logs.path || !(await files.exists(snapshots.path))) return false;
  const names = await snapshots.names();
  const found = parseSnapshotNames(names);
  // Logs in the wrong directory are not lost, and have their own error.
  if (found.length === 0 || parseLogNames(names).length > 0) return false;
  if (await files.exists(logs.path)) {
    if (!names.includes(LOG_FOLDER_ID_NAME)) return false;
    const id = await snapshots.readText(LOG_FOLDER_ID_NAME, ID_BYTES_MAX);
    return id !== (await logs.readText(LOG_FOLDER_ID_NAME, ID_BYTES_MAX));
  }
  return found.length > 1 || !(await isJustRestored(snapshots, found[0]!.zxid));
}

/**
 * Marks the disk of a member as incomplete if its log is lost. The `dataDir` must be locked, and
 * the log's directory not created yet. Returns what remains to do once that is created and locked.
 * @throws StorageError `missing-log` for the only voter.
 */
export async function handleLostLog(options: StorageOptions): Promise<() => Promise<void>> {
  const { snapshots, logs } = foldersOf(options);
  const nothing = (): Promise<void> => Promise.resolve();
  if (options.lostLog === undefined || !(await snapshots.files.exists(snapshots.path))) {
    return nothing;
  }
  const names = await snapshots.names();
  const mark = async (state: "complete" | "lost"): Promise<void> => {
    const volume = (await readVolumeRecord(snapshots)) ?? plainVolume;
    await saveVolumeRecord(snapshots, withState(volume, state));
  };
  // The log of a history that was set aside is not lost.
  if (
    names.includes(NEWEST_LOG_NAME) &&
    (options.lostLog === "accept" || names.includes(MARK_NAME))
  ) {
    await snapshots.removeInOrder([NEWEST_LOG_NAME]);
  }
  if (options.lostLog === "accept") {
    if (!names.includes(LOG_FOLDER_ID_NAME)) return nothing;
    await mark("complete");
    await snapshots.removeInOrder([LOG_FOLDER_ID_NAME]);
    return nothing;
  }
  const deleted = await findDeletedLog(options);
  if (options.lostLog === "refuse") {
    if (deleted === null) return nothing;
    throw missingLog(`'${deleted}' is missing`, deleted, options.dataDir);
  }
  // Without an epoch, the snapshot was put there by hand, and no member has run on it.
  const isLost =
    deleted !== null || (names.includes("currentEpoch") && (await hasLostLog(options)));
  if (!isLost) return nothing;
  options.logger.error("The transaction log is lost or not mounted: no vote until it is replaced", {
    folder: logs.path,
    file: deleted ?? undefined,
    advice: "If most members have lost it, see 'ensemble docs operate/recovery#a-lost-datalogdir'",
  });
  const id = randomUUID();
  await mark("lost");
  await snapshots.replaceText(LOG_FOLDER_ID_NAME, id);
  if (deleted !== null) await snapshots.removeInOrder([NEWEST_LOG_NAME]);
  return () => logs.replaceText(LOG_FOLDER_ID_NAME, id);
}

/** Returns the refusal of the only voter, whose transaction log has this `problem`. */
export function missingLog(problem: string, file: string, dataDir: string): StorageError {
  const message =
    `Cannot start: the transaction log ${problem}, and no other server has its data. ` +
    "Put the whole log back, mount its volume, or restore a backup. To accept the data loss, " +
    `create the file '${path.resolve(dataDir, "initialize")}'`;
  return new StorageError("missing-log", message, { file });
}

/** A restore writes one snapshot in an epoch of its own, and no leader has named that history. */
async function isJustRestored(snapshots: Folder, zxid: bigint): Promise<boolean> {
  const epoch = zxidEpoch(zxid);
  if (epoch < RESTORED_EPOCH_MIN) return false;
  if ((await readVolumeRecord(snapshots))?.historyId !== undefined) return false;
  return (await readEpochs(snapshots)).currentEpoch === epoch;
}

function foldersOf({ dataDir, dataLogDir, files = nodeFiles }: Folders) {
  const within = (folder: string) => new Folder(files, path.resolve(folder, VERSION_FOLDER));
  return { snapshots: within(dataDir), logs: within(dataLogDir) };
}
