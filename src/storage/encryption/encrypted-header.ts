/**
 * The header of an encrypted log or snapshot (data format 2), and the key that follows from it.
 *
 * | offset | bytes | field |
 * |---|---|---|
 * | 0 | 4 | magic: "ENLG" for a log, "ENSN" for a snapshot |
 * | 4 | 4 | data format, 2 |
 * | 8 | 8 | id of the user's key |
 * | 16 | 32 | random bytes |
 * | 48 | 4 | Adler-32 of the bytes before |
 *
 * Each file has its own key, which HKDF derives from the user's key and the header. The checksum
 * distinguishes a corrupt id from the id of a missing key.
 */
import { createSecretKey, hkdfSync, randomFillSync, type KeyObject } from "node:crypto";
import { adler32 } from "../../wire/index.ts";
import { StorageError } from "../storage-error.ts";
import { KEY_BYTES, KEY_ID_BYTES, findKey, missingKey } from "./disk-keys.ts";
import type { DiskKey, DiskKeys } from "./disk-keys.ts";

export const ENCRYPTED_HEADER_BYTES = 52;
export const ENCRYPTED_MAGIC = { log: "ENLG", snapshot: "ENSN" } as const;

type Kind = keyof typeof ENCRYPTED_MAGIC;

const DATA_FORMAT = 2;
const FORMAT_AT = 4;
const KEY_ID_AT = 8;
const RANDOM_AT = KEY_ID_AT + KEY_ID_BYTES;
const CHECKSUM_AT = 48;

/** Returns the header and the key of a new file. No two calls return the same. */
export function beginEncrypted(kind: Kind, key: DiskKey): { header: Buffer; fileKey: KeyObject } {
  const header = Buffer.alloc(ENCRYPTED_HEADER_BYTES);
  header.write(ENCRYPTED_MAGIC[kind], "latin1");
  header.writeUInt32BE(DATA_FORMAT, FORMAT_AT);
  header.write(key.id, KEY_ID_AT, "hex");
  randomFillSync(header, RANDOM_AT, CHECKSUM_AT - RANDOM_AT);
  header.writeUInt32BE(adler32(header, 0, CHECKSUM_AT), CHECKSUM_AT);
  return { header, fileKey: deriveFileKey(key, header) };
}

/** Returns the kind of an encrypted file that begins with `head`; null for any other file. */
export function encryptedKind(head: Buffer): Kind | null {
  const magic = head.toString("latin1", 0, FORMAT_AT);
  if (magic === ENCRYPTED_MAGIC.log) return "log";
  return magic === ENCRYPTED_MAGIC.snapshot ? "snapshot" : null;
}

/** Returns the id of the key that a file needs; null unless `head` begins with a whole header. */
export function keyIdOf(head: Buffer): string | null {
  if (encryptedKind(head) === null || head.length < ENCRYPTED_HEADER_BYTES) return null;
  if (head.readUInt32BE(CHECKSUM_AT) !== adler32(head, 0, CHECKSUM_AT)) return null;
  return head.toString("hex", KEY_ID_AT, RANDOM_AT);
}

/**
 * Returns the key of `file`; null unless `head` begins with a whole header.
 * @throws StorageError `missing-key` or `unknown-format`.
 */
export function fileKeyOf(file: string, head: Buffer, keys: DiskKeys): KeyObject | null {
  const id = keyIdOf(head);
  if (id === null) return null;
  const format = head.readUInt32BE(FORMAT_AT);
  if (format !== DATA_FORMAT) {
    const reason = `it has data format ${format}, but this version supports 1 and ${DATA_FORMAT}`;
    throw new StorageError("unknown-format", `Cannot read '${file}': ${reason}`, { file });
  }
  const key = findKey(keys, id);
  if (key === undefined) throw missingKey(file, id, keys);
  return deriveFileKey(key, head);
}

function deriveFileKey({ secret }: DiskKey, head: Buffer): KeyObject {
  const salt = head.subarray(0, CHECKSUM_AT);
  const bytes = hkdfSync("sha256", secret, salt, "ensemble file key", KEY_BYTES);
  return createSecretKey(Buffer.from(bytes));
}
