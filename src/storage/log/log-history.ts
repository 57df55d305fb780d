/**
 * Reads history from the transaction log, beginning at a given transaction, while the log is being
 * written. It serves learners that lack more transactions than are in memory. This code knows the
 * format and the order of the log files. The caller defines which part of the log is this server's
 * history. Memory use is bounded: one window of a file at a time, at the reader's pace.
 */
import { formatHex, payloadZxid } from "../../wire/index.ts";
import { layoutOf } from "../encryption/log-cipher.ts";
import type { NamedFile } from "../folders/file-names.ts";
import type { OpenedFile } from "../folders/file-ops.ts";
import { readFile, type Folder } from "../folders/folder.ts";
import type { LoggedTxn } from "../recovery/recovery.ts";
import { StorageError } from "../storage-error.ts";
import { FileWindow, corruptLogError, reasonOf, WINDOW_BYTES } from "./log-file-reader.ts";
import { indexOfFileWith, isNextZxid } from "./log-folder.ts";
import { decodeRecord, LOG_HEADER_BYTES } from "./log-format.ts";
import type { LogRetention } from "./log-retention.ts";

/** The log that a history is read from. */
export interface LogHistorySource {
  readonly folder: Folder;
  /** Above this zxid, the log holds this server's complete history and nothing else. */
  readonly floor: bigint;
  /** Returns the offset after the last record in `file` while it is being written, else null. */
  readonly endOf: (file: string) => number | null;
  /** Whether the history was replaced meanwhile, which makes everything read later worthless. */
  readonly isReplaced: () => boolean;
  readonly retention: LogRetention;
}

interface OpenLog extends NamedFile {
  readonly opened: OpenedFile;
  readonly window: FileWindow;
}

export class LogHistory {
  readonly #source: LogHistorySource;
  readonly #releaseHold: () => void;
  #log: OpenLog | undefined;
  /** Offset of the next record in the open file. */
  #offset = LOG_HEADER_BYTES;
  #position: bigint;
  /** Zxid of the newest transaction that was read; undefined before the first. */
  #newest: bigint | undefined;
  /** Transactions that were read and not returned yet. */
  #ahead: LoggedTxn[] = [];
  /** The last operation. Only one runs at a time. */
  #running: Promise<unknown> | undefined;
  #windowBytes = WINDOW_BYTES;
  #isClosed = false;

  private constructor(source: LogHistorySource, zxid: bigint) {
    this.#source = source;
    this.#releaseHold = source.retention.hold(() =>
      this.#position > zxid ? this.#position : zxid,
    );
    this.#position = source.floor;
  }

  /**
   * Opens the log at the newest transaction up to `zxid`; `read` continues after it. Returns null
   * when the log does not reach back that far.
   * @throws StorageError
   */
  static async open(source: LogHistorySource, zxid: bigint): Promise<LogHistory | null> {
    if (zxid < source.floor) return null;
    const history = new LogHistory(source, zxid);
    let isFound = false;
    try {
      isFound = await history.#run(() => history.#seek(zxid));
      return isFound ? history : null;
    } finally {
      if (!isFound) await history.close();
    }
  }

  /**
   * Zxid of the transaction after which `read` continues. After `open`, this is the newest one up
   * to the requested zxid.
   */
  get position(): bigint {
    return this.#position;
  }

  /** After `open`: the first zxid after `position`; undefined if there is none yet. */
  get next(): bigint | undefined {
    return this.#ahead[0]?.zxid;
  }

  /** Returns the approximate number of bytes in the log that are left to read. */
  async remainingBytes(): Promise<number> {
    const { folder, retention, endOf } = this.#source;
    let bytes = -this.#offset;
    for (const { name, zxid } of retention.files) {
      if (zxid < (this.#log?.zxid ?? 0n)) continue;
      const file = folder.fileOf(name);
      bytes += endOf(file) ?? (await readFile(folder.files, file, (opened) => opened.size()));
    }
    return Math.max(0, bytes);
  }

  /**
   * Returns the next transactions in order, or none when nothing more has been written yet. Those
   * after `upTo` are left for a later call. `bytes` asks for a larger batch than usual.
   * @throws StorageError `corrupt-log` when the log is corrupt or has a gap, `cancelled` when the
   * history was replaced meanwhile, `closed`, or `io`.
   */
  read(upTo?: bigint, bytes = 0): Promise<readonly LoggedTxn[]> {
    this.#windowBytes = Math.max(WINDOW_BYTES, bytes);
    return this.#run(async () => {
      let found: LoggedTxn[] | null = this.#ahead;
      this.#ahead = [];
      while (found?.length === 0) found = await this.#readNext(this.#position);
      if (found !== null && upTo !== undefined) {
        this.#ahead = found.splice(found.findLastIndex(({ zxid }) => zxid <= upTo) + 1);
      }
      this.#position = found?.at(-1)?.zxid ?? this.#position;
      return found ?? [];
    });
  }

  /** Cancels a read in flight, and then closes the file. Idempotent, and never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#releaseHold();
    await this.#running?.catch(() => undefined);
    // The file was only read, and its descriptor is gone even if this fails.
    await this.#log?.opened.close().catch(() => undefined);
  }

  #run<T>(operation: () => Promise<T>): Promise<T> {
    const result = operation()
      .catch((error: unknown) => {
        throw StorageError.from(error, "read", this.#source.folder.fileOf(this.#log?.name ?? ""));
      })
      .finally(() => this.#throwIfCancelled());
    if (!this.#isClosed) this.#running = result;
    return result;
  }

  #throwIfCancelled(): void {
    if (this.#isClosed) throw new StorageError("closed", "Log reader is closed");
    if (this.#source.isReplaced()) {
      throw new StorageError("cancelled", "Log read cancelled: the history is being replaced");
    }
  }

  /** Reads up to `zxid`. Returns false when the log begins after it. */
  async #seek(zxid: bigint): Promise<boolean> {
    const { folder, floor, retention } = this.#source;
    const from = indexOfFileWith(retention.files, zxid === floor ? zxid + 1n : zxid);
    const needed = retention.files.slice(from);
    const present = new Set(await folder.names());
    if (!needed.every(({ name }) => present.has(name))) return false;
    await this.#enter(needed[0]);
    for (;;) {
      const found = await this.#readNext(zxid);
      if (found === null) return true;
      const [first] = found;
      if (first === undefined) continue;
      this.#ahead = found;
      return isNextZxid(this.#position, first.zxid);
    }
  }

  /**
   * Reads the records in the window, or moves the window when it has no more. Returns the
   * transactions above `zxid` and skips the others. Returns null when nothing more has been written
   * yet.
   */
  async #readNext(zxid: bigint): Promise<LoggedTxn[] | null> {
    this.#throwIfCancelled();
    const log = this.#log;
    if (log === undefined) return (await this.#enter(this.#source.retention.files[0])) ? [] : null;
    const { window } = log;
    const file = this.#source.folder.fileOf(log.name);
    const found: LoggedTxn[] = [];
    for (;;) {
      const verdict = decodeRecord(window.bytes, this.#offset - window.start, window.bytes.length);
      if (verdict.kind !== "record") {
        if (found.length > 0) return found;
        const wanted = verdict.kind === "incomplete" ? verdict.bytes : 0;
        return (await this.#advance(log, wanted)) ? [] : null;
      }
      const payload = window.payloadOf(file, verdict.payload, this.#offset);
      this.#offset = window.start + verdict.end;
      this.#take({ zxid: payloadZxid(payload), payload }, zxid, found);
    }
  }

  #take({ zxid, payload }: LoggedTxn, above: bigint, found: LoggedTxn[]): void {
    // Up to the floor, the log may show another history. Repeated transactions were already read.
    if (zxid <= this.#source.floor || zxid <= (this.#newest ?? -1n)) return;
    if (this.#newest !== undefined && !isNextZxid(this.#newest, zxid)) {
      const file = this.#source.folder.fileOf(this.#log?.name ?? "");
      const between = `between ${formatHex(this.#newest)} and ${formatHex(zxid)}`;
      throw new StorageError("corrupt-log", `Transactions ${between} are missing in '${file}'`, {
        file,
      });
    }
    this.#newest = zxid;
    if (zxid > above) found.push({ zxid, payload: Buffer.from(payload) });
    else this.#position = zxid;
  }

  /** Loads more of the file, or opens the next one. Returns false when there is no more yet. */
  async #advance(log: OpenLog, wantedBytes: number): Promise<boolean> {
    const { window, opened } = log;
    const bytes = Math.max(this.#windowBytes, wantedBytes);
    if (wantedBytes > 0 && this.#offset + wantedBytes <= window.fileBytes) {
      await window.moveTo(this.#offset, bytes);
      return true;
    }
    // The file had no more records when its size was last read. If there is a next file, this one
    // has all its records by now.
    const later = this.#source.retention.files.find(({ zxid }) => zxid > log.zxid);
    const file = this.#source.folder.fileOf(log.name);
    const end = this.#source.endOf(file);
    window.fileBytes = await opened.size();
    await window.moveTo(this.#offset, bytes);
    const verdict = decodeRecord(window.bytes, this.#offset - window.start, window.bytes.length);
    if (verdict.kind === "record") return true;
    if (verdict.kind === "incomplete" && this.#offset + verdict.bytes <= window.fileBytes)
      return true;
    if (end !== null) {
      if (this.#offset < end) throw corruptLogError(file, this.#offset, reasonOf(verdict));
      return false;
    }
    // Padding is checked only once, when the file is left, because there may be a lot of it.
    const isEnd =
      (later === undefined && verdict.kind === "end") ||
      (await window.isZeroFrom(this.#offset)) ||
      (await window.isTornAt(this.#offset));
    if (!isEnd) throw corruptLogError(file, this.#offset, reasonOf(verdict));
    return this.#enter(later);
  }

  /** Moves to the first record of a file. Returns false if there is no such file yet. */
  async #enter(named: NamedFile | undefined): Promise<boolean> {
    if (named === undefined) return false;
    const { folder } = this.#source;
    const file = folder.fileOf(named.name);
    await this.#log?.opened.close();
    const opened = await folder.files.open(file, "read").catch((error: unknown) => {
      throw StorageError.from(error, "read", file);
    });
    const window = new FileWindow(opened, 0);
    this.#log = { ...named, opened, window };
    window.fileBytes = await opened.size();
    await window.moveTo(0, WINDOW_BYTES);
    window.layout = layoutOf(file, window.bytes, folder.keys);
    this.#offset = window.layout.headerBytes;
    return true;
  }
}
