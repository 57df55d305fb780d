/**
 * Reads one log file from its start to its last whole record, and reports how it ends. Memory use
 * is bounded: the file is read through a window that grows only for a larger record. The caller
 * decides what to do about a torn tail. Any other corruption is an error here.
 */
import { WireError, payloadZxid } from "../../wire/index.ts";
import { noKeys, type DiskKeys } from "../encryption/disk-keys.ts";
import {
  ENCRYPTED_HEADER_BYTES,
  ENCRYPTED_MAGIC,
  encryptedKind,
} from "../encryption/encrypted-header.ts";
import { layoutOf, plainLayout } from "../encryption/log-cipher.ts";
import type { FileOps, OpenedFile } from "../folders/file-ops.ts";
import { readFile } from "../folders/folder.ts";
import { StorageError } from "../storage-error.ts";
import { isOnlyLengthWrong, isTornTail, UNSYNCED_BYTES_MAX } from "./torn-tail-format.ts";
import { checkLogHeader, decodeRecord, encodeLogHeader, LOG_HEADER_BYTES } from "./log-format.ts";

/** The result of reading a log file. */
export interface LogScan {
  readonly recordCount: number;
  /** Zxid of the last record; null when there is none. */
  readonly lastZxid: bigint | null;
  /** Offset after the last whole record; 0 when not even the file's header is whole. */
  readonly endOffset: number;
  /** Reason why the bytes after `endOffset` are a torn tail; null when they are not. */
  readonly torn: string | null;
}

/**
 * Receives one record. `payload` is a view of a window, which does not change later. `end` is the
 * offset after the record. Returning false stops the reading before this record.
 */
export type RecordVisitor = (zxid: bigint, payload: Buffer, end: number) => boolean;

/** Bytes that are read at a time, unless a record is larger. */
export const WINDOW_BYTES = 256 * 1024;

/** Enough for the header of a file and a usual record. */
const HEAD_BYTES = 4096;

const zeros = Buffer.alloc(WINDOW_BYTES);

/**
 * Reads `file` and passes its records to `visit`.
 * @throws StorageError `corrupt-log` with the offset of the corruption, `missing-key` or `io`.
 */
export function scanLogFile(
  files: FileOps,
  file: string,
  visit: RecordVisitor,
  keys = noKeys,
): Promise<LogScan> {
  return readLogFile(files, file, keys, async (view, isHeaderWhole) =>
    isHeaderWhole ? scanRecords(file, view, visit) : headless(view.fileBytes),
  );
}

/**
 * Returns the first record of `file`, and reads little else; null if it has none.
 * @throws as `scanLogFile`.
 */
export async function readFirstRecord(
  files: FileOps,
  file: string,
  keys: DiskKeys,
): Promise<Buffer | null> {
  let first: Buffer | null = null;
  const take: RecordVisitor = (_, payload) => {
    first = payload;
    return false;
  };
  await withWindow(files, file, async (view) => {
    if (await view.isHeaderWhole(file, keys, HEAD_BYTES)) await scanRecords(file, view, take);
  });
  return first;
}

/**
 * Opens `file` and calls `use` with a window at the beginning of the file.
 * @throws StorageError `corrupt-log` when the file is not a log, `io`, or any error that `use`
 * throws.
 */
export function readLogFile<T>(
  files: FileOps,
  file: string,
  keys: DiskKeys,
  use: (view: FileWindow, isHeaderWhole: boolean) => Promise<T>,
): Promise<T> {
  return withWindow(files, file, async (view) => {
    return use(view, await view.isHeaderWhole(file, keys, WINDOW_BYTES));
  });
}

async function withWindow<T>(
  files: FileOps,
  file: string,
  use: (view: FileWindow) => Promise<T>,
): Promise<T> {
  try {
    return await readFile(files, file, async (opened) => {
      return use(new FileWindow(opened, await opened.size()));
    });
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const message = `${error.message} in '${file}'`;
    throw new StorageError("corrupt-log", message, { file, offset: 0, cause: error });
  }
}

function headless(size: number): LogScan {
  const torn = size === 0 ? null : "incomplete file header";
  return { recordCount: 0, lastZxid: null, endOffset: 0, torn };
}

async function scanRecords(file: string, view: FileWindow, visit: RecordVisitor): Promise<LogScan> {
  let offset = view.layout.headerBytes;
  let recordCount = 0;
  let lastZxid: bigint | null = null;
  const scan = (torn: string | null): LogScan => ({
    recordCount,
    lastZxid,
    endOffset: offset,
    torn,
  });
  for (;;) {
    const verdict = decodeRecord(view.bytes, offset - view.start, view.bytes.length);
    if (verdict.kind === "record") {
      const payload = view.payloadOf(file, verdict.payload, offset);
      const zxid = payloadZxid(payload);
      const end = view.start + verdict.end;
      if (!visit(zxid, payload, end)) return scan(null);
      recordCount += 1;
      lastZxid = zxid;
      offset = end;
      continue;
    }
    if (verdict.kind === "incomplete" && offset + verdict.bytes <= view.fileBytes) {
      await view.moveTo(offset, Math.max(WINDOW_BYTES, verdict.bytes));
      continue;
    }
    if (await view.isZeroFrom(offset)) return scan(null);
    const reason = reasonOf(verdict);
    const isTorn = await view.isTornAt(offset);
    if (await view.hasRecordNow(offset)) continue;
    if (isTorn) return scan(reason);
    throw corruptLogError(file, offset, reason);
  }
}

/** Returns the error for bytes at `offset` that are no record, no padding and no torn tail. */
export function corruptLogError(file: string, offset: number, reason: string): StorageError {
  return new StorageError(
    "corrupt-log",
    `Cannot read transaction log '${file}': corrupt record at offset ${offset} (${reason}), ` +
      "which is not a torn write",
    { file, offset },
  );
}

/** Returns the reason why there is no record. */
export function reasonOf(verdict: { readonly kind: string; readonly reason?: string }): string {
  if (verdict.reason !== undefined) return verdict.reason;
  return verdict.kind === "end" ? "zeros followed by data" : "record extends past end of file";
}

/** A part of a file in memory that moves along while the file is read. */
export class FileWindow {
  /** File offset of `bytes[0]`. */
  start = 0;
  bytes: Buffer = Buffer.alloc(0);
  /** The file's length. */
  fileBytes: number;
  /** Plain until the header of an encrypted file was read. */
  layout = plainLayout;
  readonly #opened: OpenedFile;

  constructor(opened: OpenedFile, fileBytes: number) {
    this.#opened = opened;
    this.fileBytes = fileBytes;
  }

  /** Loads `[offset, offset + count)`, or as much of it as the file has. */
  async moveTo(offset: number, count: number): Promise<void> {
    const wanted = Math.max(0, Math.min(count, this.fileBytes - offset));
    const target = Buffer.allocUnsafeSlow(wanted);
    let filled = 0;
    while (filled < wanted) {
      const rest = filled === 0 ? target : target.subarray(filled);
      const bytesRead = await this.#opened.read(rest, offset + filled);
      if (bytesRead === 0) {
        // The file was truncated while it was being read, so it ends here.
        this.fileBytes = offset + filled;
        break;
      }
      filled += bytesRead;
    }
    this.start = offset;
    this.bytes = target.subarray(0, filled);
  }

  /**
   * Returns the transaction in the whole record at `offset`. Its checksum proves that the record is
   * not torn, so a wrong tag is always corruption.
   * @throws StorageError `corrupt-log`
   */
  payloadOf(file: string, stored: Buffer, offset: number): Buffer {
    if (this.layout.open === null) return stored;
    const { content, isAuthentic } = this.layout.open(stored, offset);
    if (isAuthentic) return content;
    throw corruptLogError(file, offset, "modified or moved after encryption");
  }

  /**
   * Loads the beginning of the file. Returns false when its header is cut off or was never written.
   * @throws WireError when the file has the header of another format.
   */
  async isHeaderWhole(file: string, keys: DiskKeys, firstBytes: number): Promise<boolean> {
    await this.moveTo(0, firstBytes);
    const head = this.bytes.subarray(0, LOG_HEADER_BYTES);
    const proper = encodeLogHeader();
    if (head.equals(proper)) return true;
    this.layout = layoutOf(file, this.bytes, keys);
    if (this.layout.open !== null) return true;
    const written = head.findLastIndex((byte) => byte !== 0) + 1;
    if (await this.#isEncryptedHeaderTorn(head.subarray(0, written))) return false;
    const isBegun = head.subarray(0, written).equals(proper.subarray(0, written));
    if (isBegun && (await this.isZeroFrom(written))) return false;
    if (written > 0) {
      checkLogHeader(head);
      await this.moveTo(0, WINDOW_BYTES);
      return true;
    }
    if (await this.isTornAt(0)) return false;
    throw new StorageError("corrupt-log", `Cannot read '${file}': zeros instead of the header`, {
      file,
      offset: 0,
    });
  }

  /**
   * Whether the file has a part of an encrypted log's header, and no record.
   * @throws WireError when records follow, because the header was fsynced before them.
   */
  async #isEncryptedHeaderTorn(written: Buffer): Promise<boolean> {
    if (encryptedKind(written) === "log") {
      if (await this.isZeroFrom(ENCRYPTED_HEADER_BYTES)) return true;
      throw new WireError("bad-value", "Cannot read log header: checksum does not match");
    }
    const isBegun =
      written.length > 0 && ENCRYPTED_MAGIC.log.startsWith(written.toString("latin1"));
    return isBegun && this.isZeroFrom(written.length);
  }

  /** Whether a running server has written a record at `offset` since it was read. */
  async hasRecordNow(offset: number): Promise<boolean> {
    await this.moveTo(offset, WINDOW_BYTES);
    const verdict = decodeRecord(this.bytes, 0, this.bytes.length);
    if (verdict.kind !== "incomplete") return verdict.kind === "record";
    if (offset + verdict.bytes > this.fileBytes) return false;
    await this.moveTo(offset, verdict.bytes);
    return decodeRecord(this.bytes, 0, this.bytes.length).kind === "record";
  }

  /** Whether the file has only zeros from `offset` to its end. */
  async isZeroFrom(offset: number): Promise<boolean> {
    for (let from = offset; from < this.fileBytes; from += WINDOW_BYTES) {
      await this.moveTo(from, WINDOW_BYTES);
      // Comparing buffers is much faster than a loop, and padding may be long.
      if (!this.bytes.equals(zeros.subarray(0, this.bytes.length))) return false;
    }
    return true;
  }

  /** Whether the bytes at `offset`, which are not a record, are a torn tail: see `isTornTail`. */
  async isTornAt(offset: number): Promise<boolean> {
    const moreFollows = !(await this.isZeroFrom(offset + UNSYNCED_BYTES_MAX));
    await this.moveTo(offset, UNSYNCED_BYTES_MAX);
    if (this.layout.open !== null && isOnlyLengthWrong(this.bytes)) return false;
    return isTornTail(this.bytes, offset, moreFollows);
  }
}
