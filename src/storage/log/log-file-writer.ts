/**
 * Writes one log file. The file begins with a header and is extended in large steps ahead of its
 * records, so that an fsync seldom has to store a new file size. When the file is closed, the
 * unused rest of the last step is cut off. `txn-log.ts` decides which records go into which file.
 * Format: `log-format.ts`.
 */
import { assert } from "../../base/index.ts";
import { logFileName } from "../folders/file-names.ts";
import type { OpenedFile } from "../folders/file-ops.ts";
import { writeFully, type Folder } from "../folders/folder.ts";
import { END_BYTES, type FileEnd, type HeldFile } from "../protection/protected-file.ts";
import { StorageError, isOutOfSpace } from "../storage-error.ts";
import { paddedSize } from "./log-format.ts";
import { UNSYNCED_BYTES_MAX } from "./torn-tail-format.ts";

export interface LogFileOptions {
  readonly folder: Folder;
  /** Bytes by which the file is extended at a time; 0 to turn this off. */
  readonly preAllocBytes: number;
  /** Whether written bytes are durable when `write` resolves. */
  readonly forceSync: boolean;
}

export class LogFileWriter {
  /** Absolute path. */
  readonly file: string;
  readonly #options: LogFileOptions;
  readonly #opened: OpenedFile;
  /** Offset at which the next record is written. */
  #position = 0;
  /** Size including padding. */
  #fileBytes = 0;
  /** Begins with the last `#endBytes` bytes that were written. */
  readonly #end = Buffer.alloc(END_BYTES);
  #endBytes = 0;
  /** The file is closed when the writer and all borrowers are done. */
  #users = 1;

  private constructor(file: string, opened: OpenedFile, options: LogFileOptions) {
    this.file = file;
    this.#opened = opened;
    this.#options = options;
  }

  /**
   * Creates the file whose first record will have `zxid`. Its header and its name are durable,
   * unless `forceSync` is off.
   * @throws StorageError; no unfinished file remains.
   */
  static async create(
    zxid: bigint,
    header: Buffer,
    options: LogFileOptions,
    leftovers: Set<string>,
  ): Promise<LogFileWriter> {
    const { folder, forceSync } = options;
    for (const leftover of leftovers) await folder.remove(leftover);
    leftovers.clear();
    const name = logFileName(zxid);
    const file = folder.fileOf(name);
    let opened: OpenedFile;
    try {
      // Exclusive, because recovery and truncation leave no file that could have the same name.
      opened = await folder.files.open(file, forceSync ? "create-synced" : "create");
    } catch (error) {
      throw StorageError.from(error, "create", file);
    }
    const writer = new LogFileWriter(file, opened, options);
    try {
      await writer.#begin(header);
      return writer;
    } catch (error) {
      // The file has no records yet. It is removed so that the next attempt can create it again.
      const [, removal] = await Promise.allSettled([opened.close(), folder.remove(name)]);
      if (removal.status === "rejected") leftovers.add(name);
      throw StorageError.from(error, "initialize", file);
    }
  }

  /** Offset after the last record that was written, and fsynced if `forceSync` is on. */
  get endOffset(): number {
    return this.#position;
  }

  /** Returns the file for reading, also after `finish` and after it has lost its name. */
  lend(): HeldFile {
    this.#users += 1;
    return { read: (target, at) => this.#opened.read(target, at), close: () => this.abandon() };
  }

  end(): FileEnd {
    return { offset: this.#position, bytes: Buffer.from(this.#end.subarray(0, this.#endBytes)) };
  }

  /**
   * Writes `bytes` after those written before. They are durable when the promise resolves, unless
   * `forceSync` is off. After a failure the caller may write the same bytes again, over whatever
   * the failed call left.
   * @throws StorageError `no-space`; any other error is final.
   */
  async write(bytes: Buffer): Promise<void> {
    assert(bytes.length <= UNSYNCED_BYTES_MAX, "Recovery can tell a torn write from corruption");
    const end = this.#position + bytes.length;
    const size = paddedSize(this.#fileBytes, end, this.#options.preAllocBytes);
    try {
      if (size !== this.#fileBytes) await this.#opened.truncate(size);
      this.#fileBytes = size;
      let from = 0;
      while (from < bytes.length) {
        const rest = from === 0 ? bytes : bytes.subarray(from);
        from += await this.#opened.write(rest, this.#position + from);
      }
    } catch (error) {
      const failure = StorageError.from(error, "write to", this.file);
      if (isOutOfSpace(failure) || !this.#opened.isSyncedByWrite) throw failure;
      throw StorageError.ofSync(error, this.file);
    }
    if (this.#options.forceSync && !this.#opened.isSyncedByWrite) await this.#syncData();
    this.#advance(bytes);
  }

  #advance(bytes: Buffer): void {
    this.#position += bytes.length;
    this.#endBytes = bytes.copy(this.#end, 0, Math.max(0, bytes.length - END_BYTES));
  }

  /** Cuts off the padding if the disk allows it, and closes the file. @throws StorageError */
  async finish(): Promise<void> {
    try {
      await this.#opened.truncate(this.#position).finally(() => this.abandon());
    } catch (error) {
      const failure = StorageError.from(error, "close", this.file);
      // A copy-on-write file system needs space even to shorten a file. The records are written.
      if (!isOutOfSpace(failure)) throw failure;
    }
  }

  /** Closes the file as it is. */
  async abandon(): Promise<void> {
    this.#users -= 1;
    if (this.#users === 0) await this.#opened.close();
  }

  async #begin(header: Buffer): Promise<void> {
    const { preAllocBytes, forceSync, folder } = this.#options;
    await writeFully(this.#opened, header, 0);
    this.#advance(header);
    this.#fileBytes = paddedSize(header.length, header.length, preAllocBytes);
    await this.#opened.truncate(this.#fileBytes);
    if (!forceSync) return;
    try {
      await this.#opened.sync();
    } catch (error) {
      throw StorageError.ofSync(error, this.file);
    }
    await folder.sync();
  }

  async #syncData(): Promise<void> {
    try {
      await this.#opened.syncData();
    } catch (error) {
      throw StorageError.ofSync(error, this.file);
    }
  }
}
