/**
 * Recovers a server's state from its directories: loads the newest good snapshot, then replays the
 * transactions after it from the log. Every transaction from the snapshot to the end of the log
 * must be there, and in order. Recovery rejects a directory rather than skip a part of its history.
 *
 * A torn tail (`torn-tail-format.ts`) was never acknowledged. In the newest file, recovery cuts it
 * off. In an older file, where ZooKeeper leaves it, recovery continues with the next file, which
 * must follow without a gap.
 *
 * If the newest snapshot is corrupt, an older one is used only if the log holds the last
 * transaction of the corrupt snapshot. Without that transaction, the corrupt snapshot may have come
 * from a leader and replaced the history that the older files still show.
 */
import { Fifo, assert, assertDefined, type Logger } from "../../base/index.ts";
import { WireError, formatHex, type SnapshotSink } from "../../wire/index.ts";
import { warnOfDataElsewhere } from "../folders/data-elsewhere.ts";
import type { NamedFile, SnapshotFile } from "../folders/file-names.ts";
import type { Folder } from "../folders/folder.ts";
import { StrayFiles } from "../folders/stray-files.ts";
import { scanLogFile, type LogScan, type RecordVisitor } from "../log/log-file-reader.ts";
import { indexOfFileWith, isNextZxid, listLogs } from "../log/log-folder.ts";
import type { SnapshotDigest } from "../snapshots/snapshot-format.ts";
import type { SnapshotStore } from "../snapshots/snapshot-store.ts";
import { StorageError } from "../storage-error.ts";
import { keepStrandedRecords, type TornTail } from "./stranded-records.ts";

/** Receives the recovered state. */
export interface RecoverySink {
  /**
   * Begins with an empty tree. Called again with an older snapshot if a snapshot turns out to be
   * corrupt; the target must then discard everything that the previous sink received. `finish` is
   * called after a good snapshot, with the `digest` that the snapshot contained.
   */
  beginSnapshot(): {
    sink: SnapshotSink;
    finish(lastProcessedZxid: bigint, digest: SnapshotDigest | null): void;
  };
  /**
   * Applies a logged transaction, whose effects the snapshot may already contain. `payload` does
   * not change later, but it is a view of a larger buffer.
   * @throws WireError when the target does not know the transaction.
   */
  replay(payload: Buffer): void;
  /** The next transaction is the first one to be replayed from its file. */
  beginLog?(): void;
}

/** A transaction from the log. */
export interface LoggedTxn {
  readonly zxid: bigint;
  readonly payload: Buffer;
}

/** The history that the snapshot and the log hold together. */
export interface RecoveredHistory {
  /** Zxid of the last transaction; 0 in an empty directory. */
  readonly lastZxid: bigint;
  /** The newest replayed transactions, oldest first. */
  readonly recent: LoggedTxn[];
  /** Zxid of the snapshot that was used; -1 when there is none. */
  readonly snapshotZxid: bigint;
  /**
   * Above this zxid, the log holds the complete history and nothing else. Below it, the log may
   * show another history, which a snapshot from a leader replaced.
   */
  readonly logFloor: bigint;
  /** Whether the log runs through the snapshot's zxid. After a crash it may end before. */
  readonly reachesSnapshot: boolean;
}

/** Directories and settings of a recovery. */
export interface RecoverySource {
  readonly snapshots: SnapshotStore;
  readonly logFolder: Folder;
  readonly logger: Logger;
  /** Whether a log without any snapshot counts as a complete history. */
  readonly trustEmpty: boolean;
  /** Whether to leave torn tails and corrupt files untouched. */
  readonly isReadOnly?: boolean;
  /** Snapshots with a higher zxid are left out. */
  readonly snapshotZxidMax?: bigint;
  /** The `version-2` directories to search for stray files; only set at startup. */
  readonly searched?: readonly Folder[];
}

/** Limits on the recently replayed transactions that are returned. */
interface RecentLimits {
  readonly count: number;
  readonly bytes: number;
}

/**
 * Recovers the history into `target`.
 * @throws StorageError when the directories lack a part of the history, or hold data that cannot be
 * read.
 */
export async function recoverHistory(
  source: RecoverySource,
  target: RecoverySink,
  recent: RecentLimits,
): Promise<RecoveredHistory> {
  const strays = await StrayFiles.find(source.searched ?? []);
  try {
    return await recover(source, target, { recent, strays });
  } catch (error) {
    throw strays.explain(error);
  }
}

async function recover(
  source: RecoverySource,
  target: RecoverySink,
  { recent, strays }: { readonly recent: RecentLimits; readonly strays: StrayFiles },
): Promise<RecoveredHistory> {
  const start = await loadSnapshot(source, target);
  const files = await listLogs(source.logFolder);
  if (start.zxid < 0n && files.length > 0 && !source.trustEmpty)
    await rejectCorruptSnapshot(source);
  const replay = new Replay(source, target, { start, recent });
  const from = indexOfFileWith(files, start.zxid + 1n);
  let tail: { name: string; scan: LogScan } | null = null;
  const empty: NamedFile[] = [];
  /** The torn tails that will be cut off or removed. */
  const torn: TornTail[] = [];
  for (const named of files.slice(from)) {
    const file = source.logFolder.fileOf(named.name);
    const scan = await replay.file(file);
    if (scan.recordCount > 0) torn.length = 0;
    if (scan.torn !== null) {
      const { endOffset: offset, torn: reason } = scan;
      source.logger.warn("Torn tail of a transaction log", { file, offset, reason });
      torn.push({ file, offset });
    }
    if (scan.recordCount === 0) {
      empty.push(named);
      continue;
    }
    empty.length = 0;
    tail = { name: named.name, scan };
  }
  checkCorruptSnapshots(source, start, replay);
  const history = {
    lastZxid: replay.lastZxid,
    recent: replay.recent(),
    snapshotZxid: start.zxid,
    logFloor: replay.floor,
    reachesSnapshot:
      replay.sawStart || (files[from]?.zxid === start.zxid + 1n && replay.lastZxid > start.zxid),
  };
  await strays.refuseNewer(history);
  await warnOfDataElsewhere(source.searched ?? [], { ...history, logCount: files.length }, source);
  if (source.isReadOnly === true) return history;
  for (const snapshot of start.damaged) await source.snapshots.setAside(snapshot);
  for (const each of torn) await keepStrandedRecords(source.logFolder, each, source.logger);
  for (const { name } of empty) {
    source.logger.warn("Removing an empty transaction log", {
      file: source.logFolder.fileOf(name),
    });
  }
  // A log file is named after its first transaction, so an empty file could block the next one.
  await source.logFolder.removeInOrder(empty.map((file) => file.name).reverse());
  if (tail !== null && tail.scan.torn !== null) {
    await source.logFolder.cut(tail.name, tail.scan.endOffset);
  }
  return history;
}

/** A running server renames a modified snapshot, and may exit before writing a new one. */
async function rejectCorruptSnapshot({ snapshots }: RecoverySource): Promise<void> {
  const file = await snapshots.findCorrupt();
  if (file === undefined) return;
  const message = `Cannot recover: the only snapshot, '${file}', is corrupt`;
  throw new StorageError("corrupt-snapshot", message, { file });
}

/** The snapshot that recovery starts from. */
interface Start {
  /** Zxid of the snapshot; -1 without one. */
  readonly zxid: bigint;
  /** Newer snapshots that are corrupt. */
  readonly damaged: readonly SnapshotFile[];
}

async function loadSnapshot(source: RecoverySource, target: RecoverySink): Promise<Start> {
  const { snapshots, logger, snapshotZxidMax } = source;
  const damaged: SnapshotFile[] = [];
  let lastReason = "";
  const all = (await snapshots.list()).filter(
    ({ zxid }) => snapshotZxidMax === undefined || zxid <= snapshotZxidMax,
  );
  for (const snapshot of all.toReversed()) {
    const file = snapshots.fileOf(snapshot);
    const reason = await tryLoad(snapshots, snapshot, target);
    if (reason === null) {
      logger.info("Snapshot loaded", { file });
      return { zxid: snapshot.zxid, damaged };
    }
    logger.warn("Snapshot skipped", { file, reason });
    lastReason = reason;
    damaged.push(snapshot);
  }
  const newest = damaged[0];
  if (newest === undefined) return { zxid: -1n, damaged };
  const file = snapshots.fileOf(newest);
  throw new StorageError(
    "corrupt-snapshot",
    `Cannot recover: none of ${all.length} snapshots can be read, the newest is '${file}', ` +
      `and the oldest failed with: ${lastReason}`,
    { file },
  );
}

/** Loads one snapshot. Returns null, or the reason why it cannot be used. */
async function tryLoad(
  snapshots: SnapshotStore,
  snapshot: SnapshotFile,
  target: RecoverySink,
): Promise<string | null> {
  // A snapshot without its ending is not worth reading. Compressed ones must be read to find out.
  if (snapshot.compression === null && (await snapshots.isUnfinished(snapshot))) {
    return "it is incomplete";
  }
  const loading = target.beginSnapshot();
  try {
    const { digest } = await snapshots.read(snapshot, loading.sink);
    loading.finish(snapshot.zxid, digest);
    return null;
  } catch (error) {
    if (error instanceof WireError) return error.message;
    throw error;
  }
}

/** Checks that the log leads from the snapshot that was used to the corrupt ones. */
function checkCorruptSnapshots({ snapshots }: RecoverySource, start: Start, replay: Replay): void {
  const missing = start.damaged.find((snapshot) => !replay.sawCorrupt(snapshot.zxid));
  if (missing !== undefined) {
    const file = snapshots.fileOf(missing);
    throw new StorageError(
      "corrupt-snapshot",
      `Cannot recover: snapshot '${file}' cannot be read, and the log does not prove that an ` +
        `older one leads to it: transaction ${formatHex(missing.zxid)} is missing`,
      { file },
    );
  }
}

/**
 * Returns the error for an unknown transaction. The record's checksum is right, so the file is good
 * and must not be moved aside as corrupt.
 */
function unknownTxn(file: string, zxid: bigint, cause: WireError): StorageError {
  return new StorageError(
    "unknown-txn",
    `Cannot recover: this version does not support transaction ${formatHex(zxid)} in '${file}' ` +
      `(${cause.message}). The file is intact and was not modified`,
    { file, cause },
  );
}

/** Replays the log files in order and checks that no transactions are missing between them. */
class Replay {
  lastZxid: bigint;
  /** See `RecoveredHistory.logFloor`. A gap raises it to the first transaction after the gap. */
  floor: bigint;
  sawStart = false;
  readonly #source: RecoverySource;
  readonly #target: RecoverySink;
  readonly #start: Start;
  readonly #recentLimits: RecentLimits;
  readonly #recent = new Fifo<LoggedTxn>();
  #recentBytes = 0;
  #replayedCount = 0;
  readonly #seenCorrupt = new Set<bigint>();

  constructor(
    source: RecoverySource,
    target: RecoverySink,
    { start, recent }: { start: Start; recent: RecentLimits },
  ) {
    this.#source = source;
    this.#target = target;
    this.#start = start;
    this.#recentLimits = recent;
    this.lastZxid = start.zxid < 0n ? 0n : start.zxid;
    this.floor = this.lastZxid;
  }

  async file(file: string): Promise<LogScan> {
    let isFirst = true;
    const visit: RecordVisitor = (zxid, payload, end) => {
      this.#checkStart();
      if (zxid <= this.lastZxid) {
        this.sawStart ||= zxid === this.#start.zxid;
        if (zxid > this.#start.zxid) this.#warn("Repeated transaction skipped", file, zxid);
        return true;
      }
      this.#checkContinuity(file, { zxid, offset: end, isFirst });
      if (isFirst) this.#target.beginLog?.();
      isFirst = false;
      this.#take(zxid, payload, file);
      return true;
    };
    const { files, keys } = this.#source.logFolder;
    return scanLogFile(files, file, visit, keys);
  }

  /** Whether the last transaction of a corrupt snapshot was replayed. */
  sawCorrupt(zxid: bigint): boolean {
    return this.#seenCorrupt.has(zxid);
  }

  /** Returns the newest transactions, oldest first, as copies that hold no window of a file. */
  recent(): LoggedTxn[] {
    return this.#recent
      .slice()
      .map(({ zxid, payload }) => ({ zxid, payload: Buffer.from(payload) }));
  }

  /** Rejects a log without a snapshot unless it is trusted: no tree may start empty by accident. */
  #checkStart(): void {
    if (this.#start.zxid >= 0n || this.#source.trustEmpty) return;
    const file = this.#source.logFolder.path;
    throw new StorageError(
      "missing-snapshot",
      `Cannot recover: transaction logs in '${file}', but no snapshot to start from; ` +
        "set 'snapshot.trust.empty' if the logs are known to be complete",
      { file },
    );
  }

  #take(zxid: bigint, payload: Buffer, file: string): void {
    assert(zxid > this.lastZxid, "Transactions are replayed in order");
    this.lastZxid = zxid;
    for (const snapshot of this.#start.damaged) {
      if (snapshot.zxid === zxid) this.#seenCorrupt.add(zxid);
    }
    try {
      this.#target.replay(payload);
    } catch (error) {
      throw error instanceof WireError ? unknownTxn(file, zxid, error) : error;
    }
    this.#recent.push({ zxid, payload });
    this.#recentBytes += payload.length;
    const { count, bytes } = this.#recentLimits;
    while (this.#recent.length > count || this.#recentBytes > bytes) {
      this.#recentBytes -= assertDefined(
        this.#recent.shift(),
        "Bytes belong to an entry",
      ).payload.length;
    }
    this.#replayedCount += 1;
  }

  #checkContinuity(file: string, at: { zxid: bigint; offset: number; isFirst: boolean }): void {
    const previous = this.lastZxid;
    if (isNextZxid(previous, at.zxid)) return;
    this.floor = at.zxid;
    const isStart = this.#replayedCount === 0;
    if (isStart && this.#start.zxid < 0n) {
      // A user who trusts the logs may want the transactions that are left.
      this.#warn("The log does not begin with the first transaction", file, at.zxid);
      return;
    }
    // A gap inside a file was there when the file was written: old versions of ZooKeeper leave
    // some. A gap at the start of a file means that something was lost afterwards.
    if (!isStart && !at.isFirst) {
      this.#warn("Gap in a transaction log", file, at.zxid);
      return;
    }
    throw new StorageError(
      "corrupt-log",
      `Cannot recover: transactions between ${formatHex(previous)} and ${formatHex(at.zxid)} ` +
        `are missing before '${file}'`,
      { file, offset: 0, gap: { after: previous, before: at.zxid } },
    );
  }

  #warn(message: string, file: string, zxid: bigint): void {
    this.#source.logger.warn(message, {
      file,
      zxid: formatHex(zxid),
      after: formatHex(this.lastZxid),
    });
  }
}
