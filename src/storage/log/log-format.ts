/**
 * The bytes of a transaction log (ZooKeeper 3.9 `FileTxnLog`). No I/O here.
 *
 * | offset | type | field |
 * |---|---|---|
 * | 0 | int | magic "ZKLG" |
 * | 4 | int | version, 2 |
 * | 8 | long | database id, 0 |
 * | 16 | | records, then zeros up to the file's end |
 *
 * | offset | type | field of a record |
 * |---|---|---|
 * | 0 | long | Adler-32 of the payload |
 * | 8 | int | n, the payload's length; 0 ends the log |
 * | 12 | n bytes | payload: TxnHeader, transaction, optional digest |
 * | 12 + n | byte | 0x42 |
 *
 * The checksum covers only the payload. The format does not mark where a group of records was
 * fsynced, so a reader must decide from the bytes whether a bad record is a torn tail:
 * `torn-tail-format.ts`.
 */
import {
  END_OF_RECORD,
  PAYLOAD_BYTES_MIN,
  RECORD_HEAD_BYTES,
  RECORD_OVERHEAD_BYTES,
  TXN_BYTES_MAX,
  WireError,
  adler32,
  intAt,
} from "../../wire/index.ts";
import { describeHeader } from "../describe-header.ts";

export const LOG_HEADER_BYTES = 16;

/** Length of the longest payload, far above any limit for requests. */
export const PAYLOAD_BYTES_MAX = TXN_BYTES_MAX;

const LOG_MAGIC = 0x5a4b4c47;
const LOG_VERSION = 2;

/** Returns the header that every log file starts with. */
export function encodeLogHeader(): Buffer {
  const header = Buffer.alloc(LOG_HEADER_BYTES);
  header.writeInt32BE(LOG_MAGIC, 0);
  header.writeInt32BE(LOG_VERSION, 4);
  return header;
}

/** @throws WireError when `bytes` do not start with the header of a readable log. */
export function checkLogHeader(bytes: Buffer): void {
  if (bytes.length < LOG_HEADER_BYTES) {
    throw new WireError("truncated", `Cannot read log header: ${bytes.length} bytes instead of 16`);
  }
  const magic = bytes.readInt32BE(0);
  const version = bytes.readInt32BE(4);
  if (magic !== LOG_MAGIC || version !== LOG_VERSION) {
    const found = describeHeader(bytes);
    throw new WireError("bad-value", `Cannot read log header: ${found} instead of "ZKLG", 2`);
  }
}

/** The result of decoding a record at some offset of a log. */
export type RecordVerdict =
  /** A whole record: `payload` is a view, `end` the offset after the record. */
  | { readonly kind: "record"; readonly payload: Buffer; readonly end: number }
  /** Zeros where a record would be: the log ends here. */
  | { readonly kind: "end" }
  /** The range ends inside the record, which needs at least `bytes` in all. */
  | { readonly kind: "incomplete"; readonly bytes: number }
  /** Not a valid record. If only its checksum is wrong, `unproven` holds it. */
  | {
      readonly kind: "bad";
      readonly reason: string;
      readonly unproven?: { readonly payload: Buffer; readonly end: number };
    };

/** Decodes the record at `offset` of `bytes[0, limit)`. Reads no byte past `limit`. */
export function decodeRecord(bytes: Buffer, offset: number, limit: number): RecordVerdict {
  if (limit - offset < RECORD_HEAD_BYTES)
    return { kind: "incomplete", bytes: RECORD_OVERHEAD_BYTES };
  const sumHigh = intAt(bytes, offset);
  const sum = intAt(bytes, offset + 4) >>> 0;
  const length = intAt(bytes, offset + 8);
  if (length === 0 && sum === 0 && sumHigh === 0) return { kind: "end" };
  if (length < PAYLOAD_BYTES_MIN || length > PAYLOAD_BYTES_MAX) {
    return { kind: "bad", reason: `length ${length}` };
  }
  if (sumHigh !== 0) return { kind: "bad", reason: "checksum of more than 32 bits" };
  const payloadEnd = offset + RECORD_HEAD_BYTES + length;
  if (payloadEnd >= limit) return { kind: "incomplete", bytes: length + RECORD_OVERHEAD_BYTES };
  if (bytes[payloadEnd] !== END_OF_RECORD) return { kind: "bad", reason: "no end mark 0x42" };
  const payload = bytes.subarray(offset + RECORD_HEAD_BYTES, payloadEnd);
  const end = payloadEnd + 1;
  if (adler32(payload) !== sum) {
    return { kind: "bad", reason: "checksum does not match", unproven: { payload, end } };
  }
  return { kind: "record", payload, end };
}

/**
 * Returns the size that a file must have before bytes up to `neededBytes` are written. The file
 * grows in steps of `preAllocBytes`, as soon as fewer than 4096 bytes would remain; 0 turns this
 * off. A file whose size does not change with every write is cheaper to fsync.
 */
export function paddedSize(fileBytes: number, neededBytes: number, preAllocBytes: number): number {
  if (preAllocBytes <= 0) return fileBytes;
  const reserveBytes = 4096;
  if (neededBytes + reserveBytes < fileBytes) return fileBytes;
  const missing = neededBytes + reserveBytes + 1 - fileBytes;
  return fileBytes + Math.ceil(missing / preAllocBytes) * preAllocBytes;
}
