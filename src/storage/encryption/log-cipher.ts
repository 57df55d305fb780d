/**
 * Encrypts the records of one log file. An encrypted log has the records of `log-format.ts`, but
 * each payload is a ciphertext with its tag. So the file is padded, cut and checked for a torn tail
 * like a plain one.
 *
 * The nonce is the record's offset in the file. No offset gets two different records: a record is
 * encrypted once, a retry writes the same bytes, and nobody appends to a file that was truncated or
 * that another process began.
 */
import { NONCE_BYTES, openBytes, sealBytes, type OpenedBytes } from "../../system/files/index.ts";
import { LOG_HEADER_BYTES, encodeLogHeader } from "../log/log-format.ts";
import type { DiskKey, DiskKeys } from "./disk-keys.ts";
import {
  ENCRYPTED_HEADER_BYTES,
  beginEncrypted,
  encryptedKind,
  fileKeyOf,
} from "./encrypted-header.ts";

/** Bytes at the end of a nonce that hold the offset. */
const OFFSET_BYTES = 6;

/** A log file that is about to be written. */
export interface NewLog {
  readonly header: Buffer;
  /**
   * Returns the payload to store in the record at `offset`. Call it once for each offset. Null for
   * a plain file.
   */
  readonly seal: ((payload: Buffer, offset: number) => Buffer) | null;
}

/** Decrypts the stored payload of the record at `offset`. */
export type OpenRecord = (stored: Buffer, offset: number) => OpenedBytes;

/** How the records of an existing log file are read. */
export interface LogLayout {
  /** Offset of the first record. */
  readonly headerBytes: number;
  /** Null for a plain file. */
  readonly open: OpenRecord | null;
}

export const plainLayout: LogLayout = { headerBytes: LOG_HEADER_BYTES, open: null };

/** Begins a log file, which is plain without a key. */
export function beginLog(key: DiskKey | null): NewLog {
  if (key === null) return { header: encodeLogHeader(), seal: null };
  const { header, fileKey } = beginEncrypted("log", key);
  return { header, seal: (payload, offset) => sealBytes(fileKey, nonceOf(offset), payload) };
}

/**
 * Returns the layout of `file`. It is plain unless `head` has the whole header of an encrypted log.
 * @throws StorageError `missing-key` or `unknown-format`.
 */
export function layoutOf(file: string, head: Buffer, keys: DiskKeys): LogLayout {
  const key = encryptedKind(head) === "log" ? fileKeyOf(file, head, keys) : null;
  if (key === null) return plainLayout;
  return {
    headerBytes: ENCRYPTED_HEADER_BYTES,
    open: (stored, offset) => openBytes(key, nonceOf(offset), stored),
  };
}

function nonceOf(offset: number): Buffer {
  const nonce = Buffer.allocUnsafe(NONCE_BYTES).fill(0);
  nonce.writeUIntBE(offset, NONCE_BYTES - OFFSET_BYTES, OFFSET_BYTES);
  return nonce;
}
