/**
 * Restores into a stopped server's directories. The new data is fully written before any server
 * file changes, and the previous data is kept beside it.
 */
import { chmod, rm, stat } from "node:fs/promises";
import {
  Folder,
  VERSION_FOLDER,
  isHistoryFile,
  nodeFiles,
  parseLogNames,
  peekFolders,
} from "../../storage/index.ts";
import {
  DATA_FILE_MODE,
  PRIVATE_FILE_MODE,
  copyOwnership,
  pathExists,
} from "../../system/files/index.ts";
import { BackupError } from "../backup-error.ts";
import { freeAsideName, isAsideName, readAsideNote } from "../point-in-time/aside-folders.ts";
import {
  RESTORED_NOTE_NAME,
  pointKey,
  readRestoredNote,
} from "../point-in-time/restored-folder.ts";
import type { RestoredNote } from "../point-in-time/restored-folder.ts";
import type { BranchTarget } from "./begin-branch.ts";
import { readVolumeOf } from "./former-data.ts";
import { withLockedFolders } from "./lock-folders.ts";
import type { RestoreInput } from "./read-for-restore.ts";
import {
  describeInput,
  prepareRestore,
  readSource,
  type CommonOptions,
  type Restored,
} from "./restore.ts";
import { undoSwitch, rollBackSwitch, switchFolders, type ServerFolders } from "./switch-folders.ts";
import { withDraft, writeDraft } from "./write-folder.ts";

export interface RestoreIntoOptions extends Omit<CommonOptions, "read"> {
  /** The source and the target, as text that is the same when the command is repeated. */
  readonly request: string;
  /** @param replaced for a repeated command, the directory with what its first run has replaced. */
  readonly read: (replaced: string | null) => Promise<RestoreInput>;
  readonly dataDir: string;
  readonly dataLogDir: string;
  readonly role: BranchTarget["role"];
  /** The source's name in `dataDir`, if it is there and is to be restored unchanged; else null. */
  readonly wantedAsItIs: string | null;
  /** May refuse a new branch by throwing. Called before the source is read. */
  readonly confirm: () => Promise<void>;
  /** Locks out ZooKeeper, which ignores our lock. Called once the directories are locked. */
  readonly keepOthersOut: () => Promise<void>;
}

export interface RestoredInto extends Restored {
  /** The directory whose restore undoes this one; null if the server had no data. */
  readonly aside: string | null;
  /** Whether an undo has only moved the old files back, because the restore was never used. */
  readonly isPutBack: boolean;
}

/** @throws BackupError, FileError or StorageError; the server's data is then unchanged. */
export function restoreInto(options: RestoreIntoOptions): Promise<RestoredInto> {
  return withLockedFolders(options, async (folders) => {
    await options.keepOthersOut();
    await rollBackSwitch(folders);
    const before = await readUnserved(folders);
    if (!(await canUndoSwitch(folders, before, options.wantedAsItIs))) {
      await options.confirm();
      return replace(folders, before, options);
    }
    const input = await readSource({ ...options, read: () => options.read(null) });
    await undoSwitch(folders, options.wantedAsItIs ?? "");
    return { ...describeInput(input), aside: null, isPutBack: true };
  });
}

/** Whether the last restore set `name` aside, and the restored data is still unused. */
async function canUndoSwitch(
  folders: ServerFolders,
  before: RestoredNote | null,
  name: string | null,
): Promise<boolean> {
  if (name === null || !isAsideName(name)) return false;
  const folder = folders.data.fileOf(name);
  if (!pathExists(folder)) {
    const done = "If the restore was already undone, no action is needed";
    throw new BackupError("not-found", `No such directory '${folder}'. ${done}`);
  }
  const hasLogsBeside = readAsideNote(folder)?.logDir === folders.log.fileOf(name);
  return before?.aside === name && hasLogsBeside && hasOnlyOurs(folders);
}

/** @param before the note of a restore that no server has served from. */
async function replace(
  folders: ServerFolders,
  before: RestoredNote | null,
  options: RestoreIntoOptions,
): Promise<RestoredInto> {
  const { data, log } = folders;
  const { role, request } = options;
  const noted = String(before?.aside);
  const earlier = isAsideName(noted) && pathExists(data.fileOf(noted)) ? noted : null;
  const replaced = earlier !== null && before?.request === request ? data.fileOf(earlier) : null;
  const input = await readSource({ ...options, read: () => options.read(replaced) });
  const moment = pointKey(input);
  const isRepeated = before?.moment === moment;
  const { isUnused, activeConfig } = await peekFolders(options);
  const { start, restored } = await prepareRestore(input, options, {
    role,
    // Data set aside earlier says nothing about later epochs.
    hasData: !isUnused || (options.replaces ?? []).length > 0,
    volume: await readVolumeOf(data.path),
    folders: [data.path, log.path],
    // The first run has added its margin to the counters.
    isAsideOnly: isRepeated && input.isUndo && earlier !== null,
  });
  const name = freeAsideName([data.path, log.path], options.clock.wallMs());
  // A repeated or corrected restore replaces only its own result, and keeps the rollback data.
  const isRedone = isRepeated || earlier !== null;
  const aside = isRedone || isUnused ? earlier : name;
  const isDisposable = isUnused || (isRedone && (await hasOnlyOurs(folders)));
  const note: RestoredNote = { epoch: start.currentEpoch, ...start.known, request, moment, aside };
  await withDraft(data.path, async (draft) => {
    const written = await writeDraft(input.tree, draft, { ...options, start, activeConfig });
    const files = new Folder(nodeFiles, written);
    await files.replaceText(RESTORED_NOTE_NAME, `${JSON.stringify(note)}\n`);
    await copyOwnerAndMode(files, data.within(VERSION_FOLDER));
    await switchOrRollBack(folders, files, name);
  });
  for (const folder of isDisposable ? new Set([data, log]) : []) {
    await rm(folder.fileOf(name), { recursive: true }).catch(() => undefined);
  }
  return { ...restored, aside: aside === null ? null : data.fileOf(aside), isPutBack: false };
}

/** Returns the note of the last restore, if no server has served from its data. */
async function readUnserved({ data, log }: ServerFolders): Promise<RestoredNote | null> {
  // A standalone ZooKeeper shows only by its log that it has served.
  const hasLogs = parseLogNames(await log.within(VERSION_FOLDER).names()).length > 0;
  return hasLogs ? null : readRestoredNote(data.within(VERSION_FOLDER));
}

/** Whether the directories have only files that a restore writes. */
async function hasOnlyOurs({ data, log }: ServerFolders): Promise<boolean> {
  const records = ["acceptedEpoch", "activeConfig", "volume.json", RESTORED_NOTE_NAME];
  const names = await Promise.all([data, log].map((each) => each.within(VERSION_FOLDER).names()));
  return names.flat().every((name) => isHistoryFile(name) || records.includes(name));
}

/** Gives the new files the owner of the server's directory, and its files' group mode. */
async function copyOwnerAndMode(files: Folder, home: Folder): Promise<void> {
  const model = (await home.names()).filter(isHistoryFile).sort().at(-1);
  const mode = model === undefined ? PRIVATE_FILE_MODE : (await stat(home.fileOf(model))).mode;
  for (const name of await files.names()) {
    await chmod(files.fileOf(name), (mode & DATA_FILE_MODE) | PRIVATE_FILE_MODE);
    await copyOwnership(home.path, files.fileOf(name));
  }
}

async function switchOrRollBack(
  folders: ServerFolders,
  files: Folder,
  aside: string,
): Promise<void> {
  try {
    await switchFolders(folders, files, aside);
  } catch (error) {
    // If this fails too, the guard stays, and the next restore takes the switch back.
    await rollBackSwitch(folders).catch(() => false);
    throw error;
  }
}
