/**
 * Inspects a log file that may be corrupt, and writes a readable copy of it. Recovery
 * (`log-file-reader.ts`) stops at the first corrupt record. This code continues if only the
 * checksum is wrong, because the end of such a record is known. If the end is unknown, it stops,
 * because anything that looks like a record later may do so by chance. The file itself is never
 * changed.
 */
import path from "node:path";
import { noKeys, type DiskKeys } from "../encryption/disk-keys.ts";
import { encryptedKind } from "../encryption/encrypted-header.ts";
import { beginLog } from "../encryption/log-cipher.ts";
import { readHead } from "../file-content.ts";
import type { OpenedFile } from "../folders/file-ops.ts";
import { Folder, readFile, syncFile, useFile, writeFully } from "../folders/folder.ts";
import { nodeFiles } from "../folders/node-files.ts";
import { readLogFile, reasonOf, WINDOW_BYTES, type FileWindow } from "./log-file-reader.ts";
import { decodeRecord } from "./log-format.ts";
import { encodeRecord, RECORD_OVERHEAD_BYTES } from "../../wire/index.ts";

/** A record that was found in the file. */
export interface InspectedRecord {
  /** Valid during the call only. */
  readonly payload: Buffer;
  /** Offset of the record in the file. */
  readonly offset: number;
  /** Whether the record matches its checksum, and its tag if it is encrypted. */
  readonly isProven: boolean;
}

/** The result of inspecting a log file. */
export interface LogInspection {
  readonly recordCount: number;
  /** Number of records with a wrong checksum. */
  readonly unprovenCount: number;
  /** Offset after the last record. */
  readonly endOffset: number;
  /**
   * The number of bytes from `endOffset` to the last one that is not zero, and the reason why they
   * are not records; null when there are none.
   */
  readonly unreadable: { readonly bytes: number; readonly reason: string } | null;
}

/**
 * Calls `visit` for every record that can be found in `file`.
 * @throws StorageError `corrupt-log` when the file is not a log, `io` when it cannot be read.
 */
export function inspectLogFile(
  file: string,
  keys: DiskKeys,
  visit: (record: InspectedRecord) => Promise<void> | void,
): Promise<LogInspection> {
  return readLogFile(nodeFiles, file, keys, async (view, isHeaderWhole) => {
    if (isHeaderWhole) return inspectRecords(view, visit);
    const { fileBytes: bytes } = view;
    const unreadable = bytes === 0 ? null : { bytes, reason: "incomplete file header" };
    return { recordCount: 0, unprovenCount: 0, endOffset: 0, unreadable };
  });
}

async function inspectRecords(
  view: FileWindow,
  visit: (record: InspectedRecord) => Promise<void> | void,
): Promise<LogInspection> {
  let offset = view.layout.headerBytes;
  let recordCount = 0;
  let unprovenCount = 0;
  for (;;) {
    const verdict = decodeRecord(view.bytes, offset - view.start, view.bytes.length);
    if (verdict.kind === "incomplete" && offset + verdict.bytes <= view.fileBytes) {
      await view.moveTo(offset, Math.max(WINDOW_BYTES, verdict.bytes));
      continue;
    }
    const found = verdict.kind === "bad" ? verdict.unproven : verdict;
    if (found !== undefined && "payload" in found) {
      const opened = view.layout.open?.(found.payload, offset);
      const isProven = verdict.kind === "record" && opened?.isAuthentic !== false;
      const end = view.start + found.end;
      await visit({ payload: opened?.content ?? found.payload, offset, isProven });
      recordCount += 1;
      if (!isProven) unprovenCount += 1;
      offset = end;
      continue;
    }
    const bytes = (await lastByte(view, offset)) - offset;
    const isEnd = bytes === 0 || (await view.hasRecordNow(offset));
    const unreadable = isEnd ? null : { bytes, reason: reasonOf(verdict) };
    return { recordCount, unprovenCount, endOffset: offset, unreadable };
  }
}

/** Returns the offset after the last byte that is not zero; at least `from`. */
async function lastByte(view: FileWindow, from: number): Promise<number> {
  let last = from;
  for (let at = from; at < view.fileBytes; at += WINDOW_BYTES) {
    await view.moveTo(at, WINDOW_BYTES);
    const index = view.bytes.findLastIndex((byte) => byte !== 0);
    if (index >= 0) last = at + index + 1;
  }
  return last;
}

/**
 * Writes all records that can be found in `file` to the new file `target`. Each gets a checksum
 * that matches its bytes. Unreadable bytes are left out. The copy of an encrypted file is
 * encrypted.
 * @throws StorageError, also when `target` already exists.
 */
export async function repairLogFile(
  file: string,
  target: string,
  keys = noKeys,
): Promise<LogInspection> {
  const isPlain = encryptedKind(await readFile(nodeFiles, file, readHead)) === null;
  return copyRecords(file, target, isPlain ? noKeys : keys, Infinity);
}

/**
 * Writes the records of `file` before `endOffset` to the new file `target`, with `keys.writing`.
 * @throws StorageError, also when `target` already exists.
 */
export function copyRecords(
  file: string,
  target: string,
  keys: DiskKeys,
  endOffset: number,
): Promise<LogInspection> {
  const how = { file: target, mode: "create-private", doing: "write" } as const;
  const folder = new Folder(nodeFiles, path.dirname(path.resolve(target)));
  const copyAll = async (opened: OpenedFile): Promise<LogInspection> => {
    const { header, encode } = beginLogCopy(keys);
    const pending = [header];
    let written = 0;
    let end = header.length;
    const flush = async (): Promise<void> => {
      written = await writeFully(opened, Buffer.concat(pending.splice(0)), written);
    };
    const copy = async ({ payload, offset }: InspectedRecord): Promise<void> => {
      if (offset >= endOffset) return;
      const record = encode(payload);
      end += record.length;
      pending.push(record);
      if (end - written >= WINDOW_BYTES) await flush();
    };
    const found = await inspectLogFile(file, keys, copy);
    await flush();
    await syncFile(opened, target);
    await folder.sync();
    return found;
  };
  return useFile(nodeFiles, how, (opened) =>
    copyAll(opened).catch(async (error: unknown) => {
      // A partial copy would pass for a whole log.
      await folder.remove(path.basename(target));
      throw error;
    }),
  );
}

/** Returns the header of a new log, and a function that returns its records one after the other. */
export function beginLogCopy(keys: DiskKeys): {
  readonly header: Buffer;
  readonly encode: (payload: Buffer) => Buffer;
} {
  const { header, seal } = beginLog(keys.writing);
  let end = header.length;
  const encode = (payload: Buffer): Buffer => {
    const stored = seal?.(payload, end) ?? payload;
    const record = Buffer.allocUnsafe(stored.length + RECORD_OVERHEAD_BYTES);
    end += encodeRecord(record, 0, stored);
    return record;
  };
  return { header, encode };
}
