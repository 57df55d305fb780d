/**
 * Writes the transaction log. `append` buffers records in memory, and `sync` writes all of them
 * with one write and one fsync. Meanwhile a second buffer takes the next batch. Single files:
 * `log-file-writer.ts`. Format: `log-format.ts`.
 *
 * A file is named after its first record, so it is created together with that record. Every start
 * of the server, every `roll` and the size limit begin a new file.
 *
 * A write that fails because the disk is full (`no-space`) loses nothing. The batch stays in
 * memory, and the next `sync` writes it again from the end of the last durable part, over whatever
 * the failed write left there. After any other failed write or fsync, the log accepts nothing more.
 * The system may have dropped the data of a failed fsync from memory, and only a restart reads what
 * is really on the disk.
 */
import { assert, Summary, type Logger } from "../../base/index.ts";
import {
  encodeRecord,
  RECORD_OVERHEAD_BYTES,
  payloadZxid,
  payloadsOf,
  type Run,
} from "../../wire/index.ts";
import { beginLog } from "../encryption/log-cipher.ts";
import type { Folder } from "../folders/folder.ts";
import { isMissing } from "../protection/protected-file.ts";
import { StorageError, isOutOfSpace } from "../storage-error.ts";
import { UNSYNCED_BYTES_MAX } from "./torn-tail-format.ts";
import { LogFileWriter } from "./log-file-writer.ts";
import { PAYLOAD_BYTES_MAX } from "./log-format.ts";

/** Settings of the transaction log. */
export interface TxnLogOptions {
  /** Directory of the log files. Must exist. */
  readonly folder: Folder;
  readonly logger: Logger;
  /** Bytes by which files are extended at a time; 0 to turn this off. */
  readonly preAllocBytes: number;
  /** Whether `sync` makes records durable. If not, a power failure loses acknowledged writes. */
  readonly forceSync: boolean;
  /** Size in bytes at which a file is followed by a new one; 0 for no limit. */
  readonly sizeLimitBytes: number;
  /** Milliseconds after which an fsync is logged as slow. */
  readonly syncWarningMs: number;
  /** Called when a new file is in the directory. */
  readonly created: (zxid: bigint, writer: LogFileWriter) => void;
  /** Creates the directory again after somebody has deleted it. */
  readonly reclaim: () => Promise<void>;
}

/** Counters since the start, for metrics. */
export interface TxnLogStats {
  /** Number of fsyncs that were logged as slow. */
  slowSyncCount: number;
  /** Durations of all writes with their fsyncs, in ms. */
  readonly syncMs: Summary;
}

/** A place in the buffered bytes where a new file begins. */
interface FileStart {
  readonly at: number;
  readonly zxid: bigint;
  readonly header: Buffer;
}

/** Buffered bytes on their way to the disk. */
interface Batch {
  readonly bytes: Buffer;
  /** All bytes before this offset are durable. Invariant: it passes no entry of `fileStarts`. */
  from: number;
  readonly end: number;
  /** Files that must still be created, in order. */
  readonly fileStarts: FileStart[];
}

const BUFFER_BYTES = 256 * 1024;

/** Largest buffer that is reused. A buffer that one large batch made larger is dropped. */
const KEPT_BUFFER_BYTES_MAX = 4 * 1024 * 1024;

/** Appends records to the newest log file. */
export class TxnLog {
  readonly stats: TxnLogStats = {
    slowSyncCount: 0,
    syncMs: new Summary(),
  };
  readonly #options: TxnLogOptions;
  /** Files without records whose removal failed, as it can on a full copy-on-write filesystem. */
  readonly #leftovers = new Set<string>();
  #current: LogFileWriter | null = null;
  #buffer: Buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  #bufferedBytes = 0;
  #fileStarts: FileStart[] = [];
  #spare: Buffer | null = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  /** The file of the last appended record. */
  #lastFile = beginLog(null);
  /**
   * Size that the file of the last appended record will have. Invariant: it is the offset at which
   * the next record is written. An encrypted record can be read only at that offset.
   */
  #lastFileBytes = 0;
  #startsNewFile = true;
  /** The batch that is being written, or that the full disk did not take. */
  #unwritten: Batch | null = null;
  #syncing: Promise<void> | null = null;
  #failure: StorageError | null = null;

  constructor(options: TxnLogOptions) {
    this.#options = options;
  }

  /** Bytes that are not durable. */
  get pendingBytes(): number {
    const batch = this.#unwritten;
    return this.#bufferedBytes + (batch === null ? 0 : batch.end - batch.from);
  }

  /** Returns the offset after the last record in `file` while it is being written, else null. */
  endOf(file: string): number | null {
    return this.#current?.file === file ? this.#current.endOffset : null;
  }

  /** The error that made this log unusable, or null. */
  get failure(): StorageError | null {
    return this.#failure;
  }

  /** Buffers a copy of a run's records. @throws StorageError when the log has failed. */
  append(run: Run): void {
    if (this.#failure !== null) throw this.#failure;
    const { bytes } = run;
    this.#beginFileIfDue(run.first);
    const isVerbatim = this.#lastFile.seal === null && bytes.length <= PAYLOAD_BYTES_MAX;
    if (isVerbatim && !this.#isFullAfter(bytes.length)) {
      this.#reserve(bytes.length);
      this.#buffer.set(bytes, this.#bufferedBytes);
      this.#bufferedBytes += bytes.length;
      this.#lastFileBytes += bytes.length;
    } else for (const payload of payloadsOf(run)) this.#appendRecord(payload);
  }

  #appendRecord(payload: Buffer): void {
    this.#beginFileIfDue(payloadZxid(payload));
    // Encrypted here and only here, so that a retry after a full disk writes the same bytes.
    const stored = this.#lastFile.seal?.(payload, this.#lastFileBytes) ?? payload;
    assert(stored.length <= PAYLOAD_BYTES_MAX, "A payload fits in a log record");
    const recordBytes = stored.length + RECORD_OVERHEAD_BYTES;
    this.#reserve(recordBytes);
    this.#bufferedBytes = encodeRecord(this.#buffer, this.#bufferedBytes, stored);
    this.#startsNewFile = this.#isFullAfter(recordBytes);
    this.#lastFileBytes += recordBytes;
  }

  #beginFileIfDue(zxid: bigint): void {
    if (!this.#startsNewFile) return;
    this.#lastFile = beginLog(this.#options.folder.keys.writing);
    const { header } = this.#lastFile;
    this.#fileStarts.push({ at: this.#bufferedBytes, zxid, header });
    this.#lastFileBytes = header.length;
    this.#startsNewFile = false;
  }

  #isFullAfter(bytes: number): boolean {
    const limit = this.#options.sizeLimitBytes;
    return limit > 0 && this.#lastFileBytes + bytes >= limit;
  }

  /** Begins a new file with the next record. */
  roll(): void {
    this.#startsNewFile = true;
  }

  /**
   * Makes every record buffered so far durable. Records appended meanwhile wait for the next fsync.
   * @throws StorageError `no-space`: call again later, nothing is lost. Other errors are final.
   */
  sync(): Promise<void> {
    if (this.#failure !== null) return Promise.reject(this.#failure);
    if (this.#syncing !== null) return this.#syncing.then(() => this.sync());
    // A batch that the full disk did not take comes first.
    if (this.#unwritten !== null) return this.#write(this.#unwritten).then(() => this.sync());
    if (this.#bufferedBytes === 0) return Promise.resolve();
    return this.#write(this.#takeBatch());
  }

  #takeBatch(): Batch {
    assert(this.#unwritten === null, "A batch is written before the next one");
    const bytes = this.#buffer;
    const fileStarts = this.#fileStarts;
    const batch = { bytes, from: 0, end: this.#bufferedBytes, fileStarts };
    this.#buffer = this.#spare ?? Buffer.allocUnsafeSlow(BUFFER_BYTES);
    this.#spare = null;
    this.#bufferedBytes = 0;
    this.#fileStarts = [];
    return batch;
  }

  #write(batch: Batch): Promise<void> {
    assert(this.#syncing === null, "One write is under way at a time");
    this.#unwritten = batch;
    this.#syncing = this.#writeFiles(batch).then(
      () => {
        this.#syncing = null;
        this.#unwritten = null;
        this.#assertWritten(batch);
        if (batch.bytes.length <= KEPT_BUFFER_BYTES_MAX) this.#spare = batch.bytes;
      },
      (error: unknown) => {
        this.#syncing = null;
        if (isOutOfSpace(error)) throw error;
        throw this.#fail(error);
      },
    );
    return this.#syncing;
  }

  #assertWritten({ from, end, fileStarts }: Batch): void {
    assert(from === end && fileStarts.length === 0, "A batch is written completely");
    if (this.#bufferedBytes > 0 || this.#current === null) return;
    assert(this.#current.endOffset === this.#lastFileBytes, "Records are written where planned");
  }

  /**
   * Fsyncs all buffered records, cuts the padding off the newest file and closes it. The next
   * record begins a new file.
   */
  async finishFile(): Promise<void> {
    await this.sync();
    this.#startsNewFile = true;
    await this.#closeCurrent();
  }

  /** Like `finishFile`, but may overlap with `append`. The next write may then close the file. */
  async seal(): Promise<void> {
    this.roll();
    await this.sync();
    if (this.#startsNewFile && this.pendingBytes === 0) await this.#closeCurrent();
  }

  /** Closes the newest file as it is, after a failure. */
  async abandon(): Promise<void> {
    const current = this.#current;
    this.#current = null;
    await current?.abandon();
  }

  #reserve(bytes: number): void {
    const needed = this.#bufferedBytes + bytes;
    if (needed <= this.#buffer.length) return;
    const larger = Buffer.allocUnsafeSlow(Math.max(needed, this.#buffer.length * 2));
    this.#buffer.copy(larger, 0, 0, this.#bufferedBytes);
    this.#buffer = larger;
  }

  async #writeFiles(batch: Batch): Promise<void> {
    const { fileStarts } = batch;
    for (let next = fileStarts[0]; next !== undefined; next = fileStarts[0]) {
      await this.#writeUpTo(batch, next.at);
      await this.#closeCurrent();
      this.#current = await this.#createFile(next);
      this.#options.created(next.zxid, this.#current);
      fileStarts.shift();
    }
    await this.#writeUpTo(batch, batch.end);
  }

  /** Writes and fsyncs `[batch.from, to)`, in parts if it is longer than recovery expects. */
  async #writeUpTo(batch: Batch, to: number): Promise<void> {
    const file = this.#current;
    assert(batch.from <= to && to <= batch.end, "A file begins within the rest of its batch");
    while (batch.from < to) {
      assert(file !== null, "The first record of a file creates it");
      const partEnd = Math.min(to, batch.from + UNSYNCED_BYTES_MAX);
      const startMs = performance.now();
      await file.write(batch.bytes.subarray(batch.from, partEnd));
      this.#countSync(file, startMs);
      batch.from = partEnd;
    }
  }

  #countSync({ file }: LogFileWriter, startMs: number): void {
    if (!this.#options.forceSync) return;
    const durationMs = performance.now() - startMs;
    this.stats.syncMs.add(durationMs);
    if (durationMs <= this.#options.syncWarningMs) return;
    this.stats.slowSyncCount += 1;
    this.#options.logger.warn("Fsync of the transaction log was slow", {
      file,
      durationMs: Math.round(durationMs),
    });
  }

  async #createFile({ zxid, header }: FileStart): Promise<LogFileWriter> {
    const create = (): Promise<LogFileWriter> =>
      LogFileWriter.create(zxid, header, this.#options, this.#leftovers);
    const created = await create().catch((error: unknown) => {
      if (!isMissing(error)) throw error;
      return this.#options.reclaim().then(create);
    });
    this.#options.logger.debug("Transaction log file created", { file: created.file });
    return created;
  }

  async #closeCurrent(): Promise<void> {
    const current = this.#current;
    if (current === null) return;
    this.#current = null;
    try {
      await current.finish();
    } catch (error) {
      throw this.#fail(error);
    }
  }

  #fail(error: unknown): StorageError {
    if (this.#failure !== null) return this.#failure;
    const folder = this.#options.folder.path;
    this.#failure = StorageError.from(error, "write to the transaction log in", folder);
    return this.#failure;
  }
}
