/**
 * Restores into the folders of a stopped server. All is read and written before anything of the
 * server's changes, and its former data stays beside the new.
 */
import { chmod, rm, stat } from "node:fs/promises";
import {
  Folder,
  StorageError,
  VERSION_FOLDER,
  isHistoryFile,
  nodeFiles,
  parseLogNames,
  peekFolders,
  peekVolume,
  type Storage,
} from "../../storage/index.ts";
import { PRIVATE_FILE_MODE } from "../../system/files/index.ts";
import { zxidEpoch } from "../../wire/index.ts";
import { freeAsideName, isAsideName } from "../moments/aside-folders.ts";
import { RESTORED_NOTE_NAME, momentKey, readRestoredNote } from "../moments/restored-folder.ts";
import type { RestoredNote } from "../moments/restored-folder.ts";
import type { FormerData } from "./former-data.ts";
import { holdFolders } from "./hold-folders.ts";
import { memberZxid, type Seat } from "./member-start.ts";
import { epochByClock } from "./restore-epoch.ts";
import { readSources, type CommonOptions, type Restored, type SourceInput } from "./restore.ts";
import { addMargin, raiseSumOf, settleTree, settleTreeAt } from "./settle-tree.ts";
import { giveOwnerOf, switchBack, switchFolders, type ServerFolders } from "./switch-folders.ts";
import { withDraft, writeDraft } from "./write-folder.ts";

export interface RestoreIntoOptions extends Omit<CommonOptions, "read"> {
  /** The source and the moment, as text that is the same when the command is repeated. */
  readonly request: string;
  /** @param replaced for a repeated command, the folder with what its first run has replaced. */
  readonly read: (replaced: string | null) => Promise<SourceInput>;
  readonly dataDir: string;
  readonly dataLogDir: string;
  /** Null for a standalone server. */
  readonly seat: Seat | null;
  /** Keeps a server away that does not know our lock. Called once the folders are locked. */
  readonly keepOthersOut: () => Promise<void>;
}

export interface RestoredInto extends Restored {
  /** The folder whose restore undoes this one; null if the server had no data. */
  readonly aside: string | null;
}

interface Member {
  readonly seat: Seat | null;
  readonly raiseSum: number;
  /** Whether the data that clients have used last is there. */
  readonly hasData: boolean;
}

/** The epochs that were known before the restore. */
interface Epochs {
  readonly servedEpoch: number;
  readonly acceptedEpoch: number;
  readonly warnings: readonly string[];
}

/**
 * In an undo the voter with the newest former data wins, and it may have missed the last sequential
 * nodes of the data that is undone. So many numbers are skipped for them.
 */
const UNDO_MARGIN = 100_000;

const NO_EPOCH =
  "This voter had no data, so it has accepted the clock's epoch. A ZooKeeper server then cannot " +
  "follow a leader that was elected without it: start it first, or restart that leader";

/** @throws BackupError, FileError or StorageError; the server's data is then unchanged. */
export function restoreInto(options: RestoreIntoOptions): Promise<RestoredInto> {
  return holdFolders(options, async (folders) => {
    await options.keepOthersOut();
    await switchBack(folders);
    return replace(folders, options);
  });
}

async function replace(folders: ServerFolders, options: RestoreIntoOptions): Promise<RestoredInto> {
  const { data, log } = folders;
  const { seat, request } = options;
  const before = await readUnserved(folders);
  const earlier = isAsideName(String(before?.aside)) ? (before?.aside ?? null) : null;
  const replaced = earlier !== null && before?.request === request ? data.fileOf(earlier) : null;
  const sources = { ...options, read: () => options.read(replaced) };
  const { input, former, restored } = await readSources(sources, [data.path, log.path]);
  const { tree, counters, isUndo = false } = input;
  const moment = momentKey(input);
  // A repeated command replaces only its own result, so rank and way back stay the same.
  const isRepeated = before?.moment === moment;
  const raiseSum = isRepeated ? before.raiseSum : raiseSumOf(tree, counters);
  if (isUndo && !isRepeated && (seat?.voterCount ?? 1) > 1) addMargin(tree, counters, UNDO_MARGIN);
  const nowMs = options.clock.wallMs();
  const name = freeAsideName([data.path, log.path], nowMs);
  const { isUnused } = await peekFolders(options);
  // Folders that were set aside earlier do not know the time after them.
  const hasData = !isUnused || (options.replaces ?? []).length > 0;
  const { warnings, ...epochs } = settle(input, former, { seat, raiseSum, hasData }, nowMs);
  const aside = isRepeated || isUnused ? earlier : name;
  const isWorthless = isUnused || (isRepeated && (await hasOnlyOurs(folders)));
  const epoch = zxidEpoch(tree.lastProcessedZxid);
  const note: RestoredNote = { epoch, ...epochs, raiseSum, request, moment, aside };
  await withDraft(data.path, async (draft) => {
    const addFiles = async (storage: Storage): Promise<void> => {
      await storage.saveAcceptedEpoch(Math.max(epoch, epochs.acceptedEpoch));
      await keepRecords(storage, options);
    };
    const files = new Folder(nodeFiles, await writeDraft(tree, draft, { ...options, addFiles }));
    await files.replaceText(RESTORED_NOTE_NAME, `${JSON.stringify(note)}\n`);
    await makeLikeFormer(files, data.within(VERSION_FOLDER));
    await switchOrNot(folders, files, name);
  });
  for (const folder of isWorthless ? new Set([data, log]) : []) {
    await rm(folder.fileOf(name), { recursive: true });
  }
  return {
    ...restored,
    warnings: [...restored.warnings, ...warnings],
    aside: aside === null ? null : data.fileOf(aside),
  };
}

function settle(
  input: SourceInput,
  former: FormerData,
  { seat, raiseSum, hasData }: Member,
  nowMs: number,
): Epochs {
  const { tree, zxid, counters, lastEpoch, servedEpoch: ofSource = lastEpoch } = input;
  const servedEpoch = Math.max(ofSource, former.servedEpoch);
  const { acceptedEpoch } = former;
  const byClock = () => epochByClock(Math.max(lastEpoch, acceptedEpoch), nowMs);
  if (seat === null) {
    const { epoch, warnings } = byClock();
    settleTree(tree, epoch, counters, nowMs);
    // A standalone ZooKeeper serves in this epoch, and leaves no sign of it in the epoch files.
    return { servedEpoch: epoch, acceptedEpoch: epoch, warnings };
  }
  const undoneAfter = input.isUndo === true ? ofSource : null;
  const known = { zxid, raiseSum, servedEpoch, undoneAfter };
  settleTreeAt(tree, memberZxid(known, seat), counters, nowMs);
  // The members of the past, or of another ensemble, must not replace the configured ones.
  tree.setConfig(Buffer.alloc(0), { zxid: 0n, timeMs: 0 });
  if ((hasData && acceptedEpoch > 0) || seat.index === null) {
    return { servedEpoch, acceptedEpoch, warnings: [] };
  }
  // Only the clock knows what clients have seen, if no voter has its data any more.
  const { epoch, warnings } = byClock();
  const late = seat.voterCount > 1 ? [NO_EPOCH] : [];
  return { servedEpoch, acceptedEpoch: epoch, warnings: [...warnings, ...late] };
}

/** Returns the note of the last restore, if no server has served from its data. */
async function readUnserved({ data, log }: ServerFolders): Promise<RestoredNote | null> {
  // A standalone ZooKeeper shows only by its log that it has served.
  const hasLogs = parseLogNames(await log.within(VERSION_FOLDER).names()).length > 0;
  return hasLogs ? null : readRestoredNote(data.within(VERSION_FOLDER));
}

/** Whether the folders have only files that a restore writes. */
async function hasOnlyOurs({ data, log }: ServerFolders): Promise<boolean> {
  const records = ["acceptedEpoch", "activeConfig", "volume.json", RESTORED_NOTE_NAME];
  const names = await Promise.all([data, log].map((each) => each.within(VERSION_FOLDER).names()));
  return names.flat().every((name) => isHistoryFile(name) || records.includes(name));
}

/** Gives the new data the server's membership and the identity of its ensemble. */
async function keepRecords(storage: Storage, options: RestoreIntoOptions): Promise<void> {
  const { activeConfig } = await peekFolders(options);
  if (activeConfig !== null) await storage.saveActiveConfig(activeConfig);
  const volume = await peekVolume(options).catch((error: unknown) => {
    // The server gets the identity from its leader then.
    if (error instanceof StorageError && error.code === "corrupt-volume") return null;
    throw error;
  });
  // The ensemble stays the same, but another history begins.
  if (volume === null) return;
  await storage.saveVolume({ ...volume, isIncomplete: false, historyId: undefined });
}

/** Gives the new files the owner of the server's folder, and the mode of its files. */
async function makeLikeFormer(files: Folder, home: Folder): Promise<void> {
  const model = (await home.names()).filter(isHistoryFile).sort().at(-1);
  const mode = model === undefined ? PRIVATE_FILE_MODE : (await stat(home.fileOf(model))).mode;
  for (const name of await files.names()) {
    await chmod(files.fileOf(name), (mode & 0o777) | PRIVATE_FILE_MODE);
    await giveOwnerOf(home.path, files.fileOf(name));
  }
}

async function switchOrNot(folders: ServerFolders, files: Folder, aside: string): Promise<void> {
  try {
    await switchFolders(folders, files, aside);
  } catch (error) {
    // If this fails too, the guard stays, and the next restore takes the switch back.
    await switchBack(folders).catch(() => false);
    throw error;
  }
}
