/**
 * Protects the files that a running server needs to restart: the newest snapshot, the logs after
 * it, and the metadata files. A deleted, moved or replaced file is recreated byte for byte. This
 * works in any role, and keeps uncommitted transactions out of snapshots. A new snapshot is needed
 * only if the content is lost too. Older files may be purged freely.
 */
import type { Logger } from "../../base/index.ts";
import type { DataFolders } from "../folders/data-folders.ts";
import { logFileName, parseSnapshotNames, snapshotFileName } from "../folders/file-names.ts";
import { NEWEST_LOG_NAME, formatNewestLog } from "../folders/lost-log.ts";
import type { LogFileWriter } from "../log/log-file-writer.ts";
import { listLogs } from "../log/log-folder.ts";
import { MARK_NAME } from "../recovery/quarantine.ts";
import { StorageError, isOutOfSpace } from "../storage-error.ts";
import type { StorageOptions } from "../storage-options.ts";
import { ProtectedFile, unlessMissing } from "./protected-file.ts";
import { MetadataFiles } from "./metadata-files.ts";

/** Further files are only watched, so that they cannot use up the file descriptors. */
const HELD_MAX = 64;

export interface FileCheck {
  /** Whether all files are looked at, even if the snapshot and the newest log are in place. */
  readonly isThorough: boolean;
  /** Whether the caller can write a snapshot. A full disk then gets the space of deleted files. */
  readonly canSnapshot: boolean;
}

/** What the keeper needs of the log. */
interface ProtectedLog {
  lastZxid(): bigint;
  /** Resolves when the present file has stopped growing. */
  seal(): Promise<void>;
  /** Tells that transactions up to this one are no longer in the logs. */
  lost(upTo: bigint): void;
}

export class FileProtector {
  readonly texts: MetadataFiles;
  /** The number of files that were found missing since the start. */
  deletedCount = 0;
  readonly #folders: DataFolders;
  readonly #log: ProtectedLog;
  readonly #logger: Logger;
  readonly #isOn: boolean;
  readonly #isDurable: boolean;
  #snapshot: ProtectedFile | null = null;
  /** Oldest first. */
  #logs: { readonly kept: ProtectedFile; readonly zxid: bigint; hasRecords(): boolean }[] = [];
  #notedLog = "";
  #missing = new Set<string>();
  #queue: Promise<unknown> = Promise.resolve();

  constructor(folders: DataFolders, log: ProtectedLog, options: StorageOptions) {
    this.texts = new MetadataFiles(folders);
    this.#folders = folders;
    this.#log = log;
    this.#logger = options.logger;
    this.#isOn = options.keepsFiles === true;
    this.#isDurable = options.forceSync;
  }

  /** The number of files that the next start would lack, as of the last check. */
  get missingCount(): number {
    return this.#missing.size;
  }

  /** The zxid that a snapshot must reach to replace the files that are lost; null if none is. */
  get lostUpTo(): bigint | null {
    return this.#all().findLast(({ isLost }) => isLost)?.upTo ?? null;
  }

  /** Looks for missing files, and writes them again. @throws StorageError */
  check(how: FileCheck): Promise<void> {
    return this.#ifEnabled(async () => {
      const sentinels = [this.#snapshot, this.#logs.at(-1)?.kept].flatMap((one) => one ?? []);
      const needsRepair = this.#missing.size > 0 || (await findMissing(sentinels)).length > 0;
      if (how.isThorough || needsRepair) await this.#repair(how.canSnapshot);
      await this.#noteNewestLog(false);
    });
  }

  /** Puts all files in place before the history is read or changed, as far as that can be done. */
  prepare(canSnapshot = false): Promise<void> {
    return this.#ifEnabled(() => this.#repair(canSnapshot));
  }

  /** Releases the files before the history is truncated, replaced or moved. */
  untrack(): Promise<void> {
    const { snapshots } = this.#folders;
    return this.#queued(async () => {
      await this.#releaseAll();
      this.#notedLog = "";
      await this.texts.serialize(async () => {
        this.texts.forget(NEWEST_LOG_NAME);
        if (!(await snapshots.files.exists(snapshots.fileOf(NEWEST_LOG_NAME)))) return;
        await snapshots.removeInOrder([NEWEST_LOG_NAME]);
      });
    });
  }

  /** Runs an operation that changes the current epoch or the quarantine's mark by itself. */
  changeMetadata<T>(operation: () => Promise<T>): Promise<T> {
    return this.texts.serialize(async () => {
      this.texts.forget("currentEpoch", MARK_NAME);
      const result = await operation();
      if (this.#isOn) await this.texts.track();
      return result;
    });
  }

  /** Starts tracking the files of a history that was just recovered or installed. */
  track(snapshotZxid: bigint, lastZxid: bigint): Promise<void> {
    return this.#ifEnabled(async () => {
      await this.#releaseAll();
      const { logs } = this.#folders;
      const named = await unlessMissing(listLogs(logs), []);
      this.#logs = named.map(({ name, zxid }, index) => {
        const upTo = (named[index + 1]?.zxid ?? lastZxid + 1n) - 1n;
        return { kept: new ProtectedFile(logs, name, upTo), zxid, hasRecords: () => true };
      });
      if (snapshotZxid >= 0n) await this.#keepSnapshot(snapshotZxid);
      for (const { kept } of this.#logs.slice(-HELD_MAX)) await kept.hold();
    });
  }

  /**
   * No check runs during `publish`, because the new snapshot may take the name of the kept one.
   * @throws StorageError if it was deleted at once. The former one and its logs stay protected.
   */
  addSnapshot(zxid: bigint, publish: () => Promise<void>): Promise<void> {
    return this.#queued(async () => {
      await publish();
      if (this.#isOn) await this.#keepSnapshot(zxid);
    });
  }

  /** Does no I/O that the log would wait for. */
  logCreated(zxid: bigint, writer: LogFileWriter): void {
    if (!this.#isOn) return;
    const previous = this.#logs.at(-1)?.kept;
    if (previous !== undefined) previous.upTo ??= zxid - 1n;
    const kept = new ProtectedFile(this.#folders.logs, logFileName(zxid), null, writer);
    const headerBytes = writer.endOffset;
    this.#logs.push({ kept, zxid, hasRecords: () => writer.endOffset > headerBytes });
    const surplus = this.#logs.at(-1 - HELD_MAX)?.kept;
    if (surplus !== undefined) void this.#queued(() => surplus.release());
  }

  /** Checks for the last time, after the log's last write. Never rejects. */
  close(): Promise<void> {
    return this.#ifEnabled(async () => {
      try {
        await this.#repair(false);
        await this.#noteNewestLog(true);
      } catch (error) {
        this.#logger.error("Failed to preserve the files required for the next start", { error });
      }
      const files = [...this.#missing].join(", ");
      if (files !== "") this.#logger.error("Stopping with required data files missing", { files });
      await this.#releaseAll();
    });
  }

  async #repair(canSnapshot: boolean): Promise<void> {
    await this.#dropObsoleteLogs();
    // Recreate the newest log first, so that recovery after a crash detects the missing ones.
    const gone = (await findMissing(this.#all().filter(({ isLost }) => !isLost))).reverse();
    await this.texts.serialize(async () => {
      const texts = await this.texts.findMissing();
      this.#report([...texts, ...gone.map(({ file }) => file)]);
      if (texts.length + gone.length === 0) return;
      await this.#folders.reclaim();
      await this.texts.recreate(texts);
      for (const file of texts) this.#missing.delete(file);
    });
    for (const kept of gone) await this.#recreate(kept, canSnapshot);
    if (gone.length > 0) await this.#folders.keyRing?.recount();
  }

  #report(files: readonly string[]): void {
    const fresh = files.filter((file) => !this.#missing.has(file));
    const lost = this.#all().filter(({ isLost }) => isLost);
    this.#missing = new Set([...files, ...lost.map(({ file }) => file)]);
    if (fresh.length === 0) return;
    this.deletedCount += fresh.length;
    this.#logger.warn("Files required for the next start were deleted or replaced", {
      files: fresh.join(", "),
      advice: "The server recreates them. See 'ensemble runbook EnsembleFilesDeleted'",
    });
  }

  async #recreate(kept: ProtectedFile, canSnapshot: boolean): Promise<void> {
    if (kept.upTo === null) {
      const upTo = this.#log.lastZxid();
      await this.#log.seal();
      kept.upTo ??= upTo;
    }
    const isBack = await kept.recreate().catch((error: unknown) => {
      if (canSnapshot && isOutOfSpace(error)) return false;
      throw StorageError.from(error, "recreate", kept.file);
    });
    if (isBack) {
      this.#missing.delete(kept.file);
      return;
    }
    kept.isLost = true;
    this.#log.lost(kept.upTo);
    await kept.release();
    this.#logger.error("A lost file cannot be written again: a new snapshot is required", {
      file: kept.file,
    });
  }

  async #keepSnapshot(zxid: bigint): Promise<void> {
    const { snapshots } = this.#folders;
    const named = parseSnapshotNames(await unlessMissing(snapshots.names(), []));
    const name = named.findLast((one) => one.zxid === zxid)?.name ?? snapshotFileName(zxid, null);
    const snapshot = new ProtectedFile(snapshots, name, zxid);
    const former = this.#snapshot;
    if (!(await snapshot.hold()) && former !== null) {
      await snapshot.release();
      this.deletedCount += 1;
      const { file } = snapshot;
      throw new StorageError("io", `'${file}' was deleted as soon as it was written`, { file });
    }
    this.#snapshot = snapshot;
    if (former !== null) await this.#drop(former);
    await this.#dropObsoleteLogs();
  }

  async #dropObsoleteLogs(): Promise<void> {
    const zxid = this.#snapshot?.upTo ?? -1n;
    const needless = this.#logs.filter(({ kept }) => kept.upTo !== null && kept.upTo <= zxid);
    this.#logs = this.#logs.filter((log) => !needless.includes(log));
    for (const { kept } of needless) await this.#drop(kept);
  }

  #drop(kept: ProtectedFile): Promise<void> {
    this.#missing.delete(kept.file);
    return kept.release();
  }

  /** Lets the next start notice logs that are deleted or added while no server runs. */
  async #noteNewestLog(isLast: boolean): Promise<void> {
    const newest = this.#logs.findLast((one) => one.hasRecords());
    if (newest === undefined) return;
    if (newest.kept.name === this.#notedLog && !isLast) return;
    const last = this.#log.lastZxid();
    const text = formatNewestLog({ first: newest.zxid, last, isSynced: this.#isDurable });
    try {
      await this.texts.serialize(() => this.texts.replaceText(NEWEST_LOG_NAME, text));
      this.#notedLog = newest.kept.name;
    } catch (error) {
      // The former note stays true, and the next check tries again.
      if (!isOutOfSpace(error)) throw error;
    }
  }

  #all(): ProtectedFile[] {
    const logs = this.#logs.map(({ kept }) => kept);
    return this.#snapshot === null ? logs : [this.#snapshot, ...logs];
  }

  async #releaseAll(): Promise<void> {
    const all = this.#all();
    this.#snapshot = null;
    this.#logs = [];
    this.#missing.clear();
    for (const kept of all) await kept.release();
  }

  #ifEnabled(operation: () => Promise<void>): Promise<void> {
    return this.#isOn ? this.#queued(operation) : Promise.resolve();
  }

  #queued(operation: () => Promise<void>): Promise<void> {
    const result = this.#queue.then(operation);
    this.#queue = result.catch(() => undefined);
    return result;
  }
}

async function findMissing(files: readonly ProtectedFile[]): Promise<ProtectedFile[]> {
  const missing: ProtectedFile[] = [];
  for (const kept of files) if (!(await kept.isInPlace())) missing.push(kept);
  return missing;
}
