/**
 * One server's durable state, in ZooKeeper's formats: the transaction log in
 * `<dataLogDir>/version-2`, snapshots and epoch files in `<dataDir>/version-2`. This class keeps
 * conflicting operations apart. The other files of this directory handle the formats and the files.
 *
 * Life cycle: `open`, `recover`, then `append` and `sync` for each batch. If `recover` finds no
 * snapshot (`snapshotZxid` is -1), the caller must write a snapshot of its initial tree before it
 * appends, with zxid 0 or the recovered one. Otherwise a later start rejects the log, because there
 * is no snapshot to start from. After `truncate` the tree in memory may be ahead of the disk: call
 * `recover` again.
 *
 * `append`, `sync` and `rollLog` work while a snapshot is written or files are purged. Epochs are
 * saved one after the other, and all remaining operations also run one after the other. `truncate`
 * and `installSnapshot` replace history: they make a snapshot that is being written fail with
 * `cancelled`, and must not overlap with `append`.
 */
import { assert } from "../base/index.ts";
import { formatHex, outdatedKey, zxidEpoch, type Run } from "../wire/index.ts";
import type { SessionKeyState, VolumeRecord } from "../wire/index.ts";
import { readActiveConfig, saveActiveConfig } from "./config-file.ts";
import type { DiskKeys } from "./encryption/disk-keys.ts";
import { recoverEpochs, saveAcceptedEpoch, saveCurrentEpoch } from "./epoch-files.ts";
import { openDataFolders, type DataFolders } from "./folders/data-folders.ts";
import { logFileName } from "./folders/file-names.ts";
import { FileProtector, type FileCheck } from "./protection/file-protector.ts";
import { listLogs, truncateLogs } from "./log/log-folder.ts";
import { LogHistory } from "./log/log-history.ts";
import { LogRetention } from "./log/log-retention.ts";
import { RETAINED_NAME, formatRetained, readRetained } from "./log/retained-logs.ts";
import { TxnLog } from "./log/txn-log.ts";
import { MARK_NAME, Quarantine, type QuarantineReason } from "./recovery/quarantine.ts";
import { recoverHistory, type RecoverySink } from "./recovery/recovery.ts";
import { NEWEST_LOG_NAME, mayHaveForeignLog } from "./folders/lost-log.ts";
import { SESSION_KEY_NAME, formatSessionKey, loadSessionKey } from "./session-key-file.ts";
import { SnapshotStore, type SnapshotInfo } from "./snapshots/snapshot-store.ts";
import { StorageError, isOutOfSpace } from "./storage-error.ts";
import type { RecoveredState, StorageOptions, StorageStats } from "./storage-options.ts";
import { readVolumeRecord, saveVolumeRecord } from "./volume-file.ts";

const FSYNC_WARNING_THRESHOLD_MS = 1000;

/** The durable state of one server. */
export class Storage {
  /** The size of all histories that were moved aside, as of `recountQuarantines`. */
  setAsideBytes = 0;
  readonly #options: StorageOptions;
  readonly #folders: DataFolders;
  readonly #snapshots: SnapshotStore;
  readonly #log: TxnLog;
  readonly #retention: LogRetention;
  readonly #quarantine: Quarantine;
  readonly #protector: FileProtector;
  /** Zxid of the last appended or recovered transaction; null until `recover`. */
  #lastZxid: bigint | null = null;
  /** The newest snapshot that was read or written; -1 without one. */
  #snapshotZxid = -1n;
  /** Incremented whenever history is replaced, which makes a snapshot begun earlier worthless. */
  #generation = 0;
  /** Replacements of the history that have not ended. Invariant: no append overlaps them. */
  #replacementCount = 0;
  /** Resolves when the last of the operations that run one after the other has ended. */
  #queue: Promise<void> = Promise.resolve();
  #isClosed = false;
  #sessionKey: SessionKeyState | undefined;

  private constructor(options: StorageOptions, folders: DataFolders) {
    this.#options = options;
    this.#folders = folders;
    this.#quarantine = new Quarantine(folders, options.logger);
    this.#retention = new LogRetention(folders.logs);
    this.#snapshots = new SnapshotStore(
      folders.snapshots,
      options.snapshotCompression ?? null,
      options.logger,
    );
    this.#log = new TxnLog({
      folder: folders.logs,
      logger: options.logger,
      preAllocBytes: options.preAllocBytes,
      forceSync: options.forceSync,
      sizeLimitBytes: options.txnLogSizeLimitBytes ?? 0,
      syncWarningMs: options.fsyncWarningThresholdMs ?? FSYNC_WARNING_THRESHOLD_MS,
      created: (zxid, writer) => {
        this.#retention.files.push({ name: logFileName(zxid), zxid });
        this.#protector.logCreated(zxid, writer);
        void folders.keyRing?.recount();
      },
      reclaim: () => folders.reclaim(),
    });
    const log = {
      lastZxid: () => this.#lastZxid ?? 0n,
      seal: () => this.#log.seal(),
      lost: (upTo: bigint) => {
        if (upTo > this.#retention.floor) this.#retention.floor = upTo;
      },
    };
    this.#protector = new FileProtector(folders, log, options);
  }

  /**
   * Opens the storage: creates missing directories, locks them against other servers, and removes
   * the leftovers of interrupted writes.
   * @throws StorageError `missing-folder`, `not-writable`, `locked`, `misplaced-files`, `no-space`,
   * `missing-key`, `missing-log` or `io`.
   */
  static async open(options: StorageOptions): Promise<Storage> {
    assert(options.snapRetainCount >= 1, "At least one snapshot must be kept");
    return new Storage(options, await openDataFolders(options));
  }

  /** Numbers for metrics. */
  get stats(): StorageStats {
    return { ...this.#log.stats, ...this.#snapshots.stats };
  }

  /** Bytes that were appended and are not durable yet. */
  get pendingBytes(): number {
    return this.#log.pendingBytes;
  }

  /** Zxid of the last appended or recovered transaction, fsynced or not; null before `recover`. */
  get lastZxid(): bigint | null {
    return this.#lastZxid;
  }

  /** The error that made the log unusable, or null. After such an error the server must stop. */
  get failure(): StorageError | null {
    return this.#log.failure;
  }

  /**
   * Whether the history was moved aside and no leader has replaced it yet. Such a server must
   * not vote, because it has lost transactions that it acknowledged.
   */
  get isQuarantined(): boolean {
    return this.#quarantine.isMarked;
  }

  /** Whether `isQuarantined` is due to corruption, and not to a history that was given up. */
  get isDamaged(): boolean {
    return this.#quarantine.isDamaged;
  }

  /** Number of corrupt histories that were moved aside and still exist; 0 before `recover`. */
  get quarantineCount(): number {
    return this.#quarantine.count;
  }

  /** Number of histories that were set aside for a snapshot of unproven ancestry. */
  get unprovenCount(): number {
    return this.#quarantine.unprovenCount;
  }

  /** Updates `quarantineCount`, because users remove such directories while the server runs. */
  async recountQuarantines(): Promise<void> {
    if (this.#quarantine.count + this.unprovenCount > 0) await this.#quarantine.recount();
    this.setAsideBytes = await this.#quarantine.measure();
  }

  /** What `checkFiles` has found. */
  get kept(): Readonly<Pick<FileProtector, "deletedCount" | "missingCount" | "lostUpTo">> {
    return this.#protector;
  }

  /** Recreates deleted files that are needed for restart. @throws StorageError */
  checkFiles(how: FileCheck): Promise<void> {
    return this.#isClosed ? Promise.reject(closed()) : this.#protector.check(how);
  }

  /** The number of logs and snapshots by the id of their key; empty without a key file. */
  get filesByKey(): ReadonlyMap<string, number> {
    return this.#folders.keyRing?.fileCounts ?? new Map();
  }

  /** The ids of the keys that files need, or that encrypts the next one. */
  get keysInUse(): readonly string[] {
    return this.#folders.keyRing?.idsInUse ?? [];
  }

  /**
   * Puts other keys in force. If another key encrypts, the next transaction begins a new log file.
   * @throws StorageError `missing-key` when they lack a key in use; nothing changes then.
   */
  replaceKeys(keys: DiskKeys): void {
    const { keyRing } = this.#folders;
    assert(keyRing !== null, "Only a storage that was opened with keys gets others");
    const isRotated = keys.writing?.id !== keyRing.writing?.id;
    keyRing.replace(keys);
    if (!isRotated) return;
    this.#log.roll();
    if (this.#sessionKey === undefined) return;
    this.saveSessionKey(this.#sessionKey).catch((error: unknown) => {
      this.#options.logger.error("Failed to encrypt the session key with the new key", { error });
    });
  }

  /**
   * Moves the whole history aside because of `damage`. It must not overlap with `append`. The next
   * `recover` finds no history. `isQuarantined` stays true, even after restarts, until a current
   * epoch is saved. With `isGivenUp` the directory is `given-up-<n>`, and nothing counts as
   * corrupt.
   */
  quarantine(damage: QuarantineReason): Promise<void> {
    return this.#replaceHistory(async () => {
      await this.#log.finishFile();
      await this.#protector.prepare();
      await this.#protector.untrack();
      this.#lastZxid = null;
      await this.#protector.changeMetadata(() => this.#quarantine.begin(damage));
    });
  }

  /**
   * Reads the newest good snapshot and the transactions after it into `target`. Also cuts a torn
   * tail off the log, and reconciles the epoch files with the log. May be called again whenever no
   * transactions are being appended.
   * @param recentCount how many of the newest replayed transactions to return.
   * @param recentBytes the most bytes of them.
   * @throws StorageError `corrupt-log`, `corrupt-snapshot`, `missing-snapshot`, `misplaced-files`,
   * `missing-key`, `unknown-format`, `unknown-txn` or `corrupt-epoch`: the server must not start.
   */
  recover(
    target: RecoverySink,
    recentCount: number,
    recentBytes = Infinity,
  ): Promise<RecoveredState> {
    return this.#exclusive(async () => {
      await this.#log.finishFile();
      await this.#prepareToRead("corrupt-log");
      if (this.#lastZxid === null) await this.#quarantine.resume();
      await this.#finishInstall();
      const source = {
        snapshots: this.#snapshots,
        logFolder: this.#folders.logs,
        logger: this.#options.logger,
        trustEmpty: this.#options.trustEmpty,
        searched: this.#mayLackFiles() ? [this.#folders.snapshots, this.#folders.logs] : [],
      };
      const history = await recoverHistory(source, target, {
        count: recentCount,
        bytes: recentBytes,
      });
      const lastEpoch = zxidEpoch(history.lastZxid);
      const epochs = await this.#protector.changeMetadata(() =>
        recoverEpochs(this.#folders.snapshots, lastEpoch, this.#options.logger),
      );
      await this.#protector.track(history.snapshotZxid, history.lastZxid);
      this.#retention.files = await listLogs(this.#folders.logs);
      this.#lastZxid = history.lastZxid;
      this.#snapshotZxid = history.snapshotZxid;
      const isWhole = history.reachesSnapshot && history.logFloor === history.snapshotZxid;
      const retained = isWhole
        ? await readRetained(this.#folders.snapshots, history.snapshotZxid, this.#retention)
        : undefined;
      if (retained === undefined) await this.#forgetRetained();
      this.#retention.floor = retained?.floor ?? history.logFloor;
      this.#options.logger.info("Storage recovered", {
        lastZxid: formatHex(history.lastZxid),
        snapshotZxid: formatHex(history.snapshotZxid),
        ...epochs,
      });
      return { ...history, ...epochs, aclMarks: retained?.aclMarks };
    });
  }

  async #forgetRetained(): Promise<void> {
    const home = this.#folders.snapshots;
    if (await home.files.exists(home.fileOf(RETAINED_NAME)))
      await home.removeInOrder([RETAINED_NAME]);
  }

  /** @throws StorageError with `code` if the files would show less than this server has. */
  async #prepareToRead(code: "corrupt-log" | "missing-snapshot"): Promise<void> {
    await this.#protector.prepare();
    if (this.#protector.lostUpTo === null) return;
    const file = this.#folders.logs.path;
    throw new StorageError(code, `Cannot read the history in '${file}': files are lost`, { file });
  }

  /** Whether to search for misplaced files: only at startup, and not in quarantine. */
  #mayLackFiles(): boolean {
    return this.#lastZxid === null && !this.#quarantine.isMarked;
  }

  /**
   * Buffers a run for the next `sync`. Copies its bytes and does no I/O.
   * @param run its zxids are greater than any before.
   * @throws StorageError when the log has failed.
   */
  append(run: Run): void {
    assert(!this.#isClosed, "Nothing is appended to a closed storage");
    assert(this.#lastZxid !== null, "Recover the storage before appending to it");
    assert(this.#snapshotZxid >= 0n, "Write the initial snapshot before the first transaction");
    assert(this.#replacementCount === 0, "Nothing is appended while the history is replaced");
    assert(run.first > this.#lastZxid, "Transactions are appended in order");
    this.#log.append(run);
    this.#lastZxid = run.last;
  }

  /**
   * Makes all transactions appended so far durable, with one write and one fsync. Transactions
   * appended meanwhile wait for the next call. A call made during another one runs after it.
   * @throws StorageError `no-space` when the disk is full: unwritten transactions are kept, and the
   * next call tries again. Any other error is final: the server must not acknowledge anything
   * afterwards, and every later call fails.
   */
  sync(): Promise<void> {
    return this.#log.sync();
  }

  /** Begins a new log file with the next transaction. Worthwhile when a snapshot begins. */
  rollLog(): void {
    this.#log.roll();
  }

  /**
   * Durably removes every transaction after `zxid`, and the snapshots that contain them. Resolves
   * to whether the history is known to end at `zxid`. If not, call `recover` next.
   * @throws StorageError `missing-snapshot` when every snapshot is later than `zxid`. Nothing has
   * changed then, and the server needs a new snapshot from its leader.
   */
  truncate(zxid: bigint): Promise<boolean> {
    return this.#replaceHistory(async () => {
      await this.#log.finishFile();
      await this.#prepareToRead("missing-snapshot");
      const snapshots = await this.#snapshots.list();
      if (!snapshots.some((snapshot) => snapshot.zxid <= zxid)) {
        const file = this.#folders.snapshots.path;
        const message = `Cannot truncate to ${formatHex(zxid)}: no older snapshot in '${file}'`;
        throw new StorageError("missing-snapshot", message, { file });
      }
      await this.#protector.untrack();
      await this.#snapshots.removeAbove(zxid);
      const isInLog = await truncateLogs(this.#folders.logs, zxid, this.#options.logger);
      if (this.#lastZxid !== null && this.#lastZxid > zxid) this.#lastZxid = zxid;
      const isExact = isInLog ? this.#snapshotZxid <= zxid : this.#snapshotZxid === zxid;
      if (!isExact) return false;
      await this.#protector.track(this.#snapshotZxid, zxid);
      // A listing would hide an external purge.
      this.#retention.files = this.#retention.files.filter((file) => file.zxid <= zxid);
      return true;
    });
  }

  /** Durably sets `acceptedEpoch`. */
  saveAcceptedEpoch(epoch: number): Promise<void> {
    return this.#saveEpoch(() => saveAcceptedEpoch(this.#protector.texts, epoch));
  }

  /** Durably sets `currentEpoch`. The initial history of that epoch must be on the disk. */
  saveCurrentEpoch(epoch: number): Promise<void> {
    return this.#saveEpoch(async () => {
      await saveCurrentEpoch(this.#protector.texts, epoch);
      this.#protector.texts.forget(MARK_NAME);
      await this.#quarantine.end();
    });
  }

  /**
   * Returns the disk's volume record (its ensemble, and whether its data is whole), or null if
   * there is none.
   * @throws StorageError `corrupt-volume` when the record cannot be decoded.
   */
  readVolume(): Promise<VolumeRecord | null> {
    return readVolumeRecord(this.#folders.snapshots);
  }

  /** Whether a server of this version has logged here. It has written a volume record before. */
  async hasLogNote(): Promise<boolean> {
    return (await this.#folders.snapshots.names()).includes(NEWEST_LOG_NAME);
  }

  /** Durably replaces the disk's volume record. */
  saveVolume(record: VolumeRecord): Promise<void> {
    return this.#saveEpoch(() => saveVolumeRecord(this.#protector.texts, record));
  }

  /** The state of the generated session key that was read or saved last. */
  get sessionKey(): SessionKeyState | undefined {
    return this.#sessionKey;
  }

  /**
   * Reads that state, and outdates it if a standalone ZooKeeper may have opened sessions since.
   * Call before `recover`, after which the sign of that is lost.
   * @throws StorageError as `loadSessionKey`.
   */
  async readSessionKey({ isSoleVoter = true } = {}): Promise<SessionKeyState | undefined> {
    const { snapshots, logs } = this.#folders;
    const state = await loadSessionKey(snapshots, isSoleVoter, this.#options.logger);
    this.#sessionKey = state;
    if (state === undefined) return undefined;
    const wasAlone = isSoleVoter || (await this.readVolume())?.branch?.isAlone === true;
    if (wasAlone && (await mayHaveForeignLog(snapshots, logs, state.epoch))) {
      // A full disk must not prevent the start. It takes no note of the log either.
      await this.outdateSessionKey().catch((error: unknown) => {
        if (!isOutOfSpace(error)) throw error;
      });
    }
    return this.#sessionKey;
  }

  /** Durably records that the state may not cover the sessions of the history. */
  async outdateSessionKey(): Promise<void> {
    const state = this.#sessionKey;
    if (state !== undefined && state.epoch >= 0) await this.saveSessionKey(outdatedKey(state));
  }

  /** Durably replaces the state of the generated session key. */
  saveSessionKey(state: SessionKeyState): Promise<void> {
    this.#sessionKey = state;
    return this.#saveEpoch(async () => {
      const text = await formatSessionKey(state, this.#folders.snapshots.keys.writing);
      await this.#protector.texts.replaceText(SESSION_KEY_NAME, text);
    });
  }

  /** Returns the configuration that `saveActiveConfig` saved last, or null if it never did. */
  readActiveConfig(): Promise<string | null> {
    return readActiveConfig(this.#folders.snapshots);
  }

  /** Durably saves the configuration that is in force. */
  saveActiveConfig(text: string): Promise<void> {
    return this.#saveEpoch(() => saveActiveConfig(this.#protector.texts, text));
  }

  /**
   * Writes a snapshot of the caller's own tree. `chunks` yields its body piece by piece, and the
   * tree may change meanwhile. The event loop runs between any two pieces.
   * @throws StorageError `cancelled` when `truncate`, `installSnapshot` or `close` was called
   * meanwhile.
   */
  writeSnapshot(chunks: Iterable<Buffer>, info: SnapshotInfo): Promise<void> {
    const generation = this.#generation;
    const isCancelled = (): boolean => this.#generation !== generation || this.#isClosed;
    const zxid = info.lastProcessedZxid;
    const write = async (): Promise<void> => {
      await this.#snapshots.writeTemporary(chunks, info, isCancelled);
      await this.#protector.addSnapshot(zxid, () => this.#snapshots.publish(zxid));
      this.#snapshotZxid = zxid;
      // Without fsync, a power failure may shorten any log.
      if (
        this.#options.keepsFiles !== true ||
        !this.#options.forceSync ||
        this.#retention.floor >= zxid
      )
        return;
      const marks = info.aclMarks?.(this.#folders.snapshots.keys.writing !== null);
      const text = formatRetained(zxid, marks ?? [zxid, zxid], this.#retention);
      await this.#folders.snapshots.replaceText(RETAINED_NAME, text);
    };
    return this.#exclusive(() => write().finally(() => this.#snapshots.discardUnfinished()));
  }

  /**
   * Replaces this server's state with a leader's snapshot. Transactions after the snapshot are
   * removed, and the next transaction begins a new log file. `chunks` are the snapshot's body; if
   * their iteration fails, nothing changes. After a crash the disk has either all of its old state
   * or the snapshot. With `isUnproven`, the old files are set aside.
   */
  installSnapshot(
    chunks: Iterable<Buffer> | AsyncIterable<Buffer>,
    info: SnapshotInfo & { readonly isUnproven?: boolean },
  ): Promise<void> {
    const zxid = info.lastProcessedZxid;
    const install = async (): Promise<void> => {
      await this.#protector.prepare(true);
      await this.#snapshots.writeTemporary(chunks, info, () => this.#isClosed);
      await this.#log.finishFile();
      await this.#protector.untrack();
      await this.#forgetRetained();
      if (info.isUnproven === true) await this.#quarantine.planUnproven();
      await this.#snapshots.decideInstall(zxid);
      await this.#finishInstall();
      await this.#protector.track(zxid, zxid);
      this.#snapshotZxid = zxid;
      this.#lastZxid = zxid;
      // The rest of the log may be the end of the history that was replaced.
      this.#retention.floor = zxid;
      this.#retention.files = [];
    };
    return this.#replaceHistory(() => install().finally(() => this.#snapshots.discardUnfinished()));
  }

  /**
   * Opens the history in the log, at the newest transaction up to `zxid`. Returns null when the log
   * does not reach back that far. `purge` keeps the log files that the history needs until it is
   * closed.
   * @param isWhole whether the caller knows that the log has all after `zxid`, also before the
   *   snapshot that the server has started from.
   * @throws StorageError
   */
  openHistory(zxid: bigint, isWhole = false): Promise<LogHistory | null> {
    const generation = this.#generation;
    const source = {
      folder: this.#folders.logs,
      endOf: (file: string): number | null => this.#log.endOf(file),
      floor: isWhole ? zxid : this.#retention.floor,
      isReplaced: (): boolean => this.#generation !== generation,
      retention: this.#retention,
    };
    return this.#isClosed ? Promise.reject(closed()) : LogHistory.open(source, zxid);
  }

  /** Keeps `purge` from removing the log after `zxid`, until the returned function is called. */
  holdLog(zxid: bigint): () => void {
    return this.#retention.hold(() => zxid);
  }

  /** Removes snapshots beyond the retained ones, and log files that are no longer needed. */
  purge(): Promise<void> {
    return this.#exclusive(async () => {
      const { oldestKept, removedCount } = await this.#snapshots.purge(
        this.#options.snapRetainCount,
      );
      if (oldestKept === null) return;
      const logCount = await this.#retention.purge(oldestKept);
      if (removedCount + logCount === 0) return;
      this.#options.logger.info("Old files purged", { snapshots: removedCount, logs: logCount });
    });
  }

  /** Waits for running operations, fsyncs pending transactions, and unlocks the directories. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await Promise.all([this.#queue, this.#protector.texts.serialize(() => Promise.resolve())]);
    try {
      if (this.#log.failure === null) await this.#log.finishFile();
    } catch (error) {
      // Transactions that the full disk did not take were never durable, and so never acknowledged.
      if (!isOutOfSpace(error)) throw error;
      const bytes = this.#log.pendingBytes;
      this.#options.logger.warn("Disk full at shutdown: dropping unacknowledged writes", { bytes });
    } finally {
      await this.#protector.close();
      await this.#log.abandon().finally(() => this.#folders.unlock());
    }
  }

  /** Runs `operation` after all operations queued before it. */
  #exclusive<T>(operation: () => Promise<T>): Promise<T> {
    if (this.#isClosed) return Promise.reject(closed());
    const { keyRing } = this.#folders;
    const running = this.#queue.then(operation);
    const result = keyRing === null ? running : running.finally(() => keyRing.recount());
    this.#queue = result.then(
      () => undefined,
      () => undefined,
    );
    return result;
  }

  /** Like `#exclusive`. Cancels the snapshots and readers of the present history at once. */
  #replaceHistory<T>(operation: () => Promise<T>): Promise<T> {
    this.#generation += 1;
    this.#replacementCount += 1;
    return this.#exclusive(operation).finally(() => (this.#replacementCount -= 1));
  }

  /** Epochs and other small files must not wait for a snapshot. */
  #saveEpoch(save: () => Promise<void>): Promise<void> {
    return this.#isClosed ? Promise.reject(closed()) : this.#protector.texts.serialize(save);
  }

  /** Completes the replacement of the history by a snapshot, if one was decided. */
  async #finishInstall(): Promise<void> {
    const installed = await this.#snapshots.decidedInstall();
    await this.#quarantine.finishUnproven(installed !== null);
    if (installed === null) return;
    await truncateLogs(this.#folders.logs, installed.zxid, this.#options.logger);
    await this.#snapshots.publishInstalled(installed);
  }
}

function closed(): StorageError {
  return new StorageError("closed", "Storage is closed");
}
