/**
 * Distinguishes a torn tail from corruption, by the bytes alone.
 *
 * When a machine loses power, any part of what was written after the last fsync may be missing.
 * Sectors that did not reach the disk read as zeros, because a log grows into zeros. This is a torn
 * tail: nothing in it was acknowledged, and it is cut off. All other bytes that are not a record
 * are corruption of fsynced data. A log with such corruption must be refused, because everything
 * after the corruption would be lost silently. The rules for a bad record at offset p are:
 *
 * 1. There are bytes other than zeros more than `UNSYNCED_BYTES_MAX` after p: corrupt, because no
 *    write between two fsyncs is that long.
 * 2. There is a whole record between p and the first missing (all-zero) sector after p: corrupt,
 *    because sectors before the missing one are as they were written.
 * 3. The byte in place of the end mark of the record at p is not zero, and lies before the first
 *    missing sector: corrupt, because all of the record was written. The same applies if the record
 *    is valid after one bit of its length is flipped.
 * 4. The checksum or the length at p is larger than in any record: corrupt, because missing bytes
 *    read as zeros, which make a number smaller and never larger.
 * 5. Otherwise: torn.
 */
import { RECORD_HEAD_BYTES, RECORD_OVERHEAD_BYTES, adler32 } from "../../wire/index.ts";
import { decodeRecord, PAYLOAD_BYTES_MAX } from "./log-format.ts";

/** The longest write between two fsyncs. Longer batches are written and fsynced in parts. */
export const UNSYNCED_BYTES_MAX = 8 * 1024 * 1024;

/** Bytes that a disk writes as a unit. */
const SECTOR_BYTES = 512;

/** Length of a checksum. A checksum is never 0, so no record starts with this many zeros. */
const CHECKSUM_BYTES = 8;

/** Offset of the payload's length in a record, after the checksum. */
const LENGTH_AT = CHECKSUM_BYTES;

/**
 * Whether `bytes`, which do not begin with a valid record, are a torn tail. They are the rest of
 * the file, or its first `UNSYNCED_BYTES_MAX` bytes. `fileOffset` is the offset of `bytes[0]` in
 * the file. `moreFollows` is true when there are bytes other than zeros after `bytes`.
 */
export function isTornTail(bytes: Buffer, fileOffset: number, moreFollows: boolean): boolean {
  if (moreFollows || hasImpossibleHead(bytes)) return false;
  const missingAt = firstMissingSector(bytes, fileOffset);
  if (isWrittenToItsEnd(bytes.subarray(0, missingAt))) return false;
  for (let offset = 1; offset < missingAt; offset++) {
    if (bytes.length - offset < RECORD_OVERHEAD_BYTES) break;
    // Every checksum starts with four zeros, so this check skips nearly all offsets at little cost.
    if (bytes[offset] !== 0 || bytes[offset + 1] !== 0) continue;
    if (decodeRecord(bytes, offset, bytes.length).kind === "record") return false;
  }
  return true;
}

/**
 * Whether `bytes` are a last record of which only the length is wrong, by any number of bits. This
 * rule applies to encrypted logs in addition to the others.
 */
export function isOnlyLengthWrong(bytes: Buffer): boolean {
  const end = bytes.findLastIndex((byte) => byte !== 0) + 1;
  if (end < RECORD_OVERHEAD_BYTES) return false;
  const copy = Buffer.from(bytes.subarray(0, end));
  copy.writeInt32BE(end - RECORD_OVERHEAD_BYTES, LENGTH_AT);
  return decodeRecord(copy, 0, end).kind === "record";
}

/** Whether `bytes` begin with a checksum or a length that is larger than in any record. */
function hasImpossibleHead(bytes: Buffer): boolean {
  if (bytes.length < RECORD_HEAD_BYTES) return false;
  return bytes.readUInt32BE(0) !== 0 || bytes.readUInt32BE(LENGTH_AT) > PAYLOAD_BYTES_MAX;
}

/** Whether the record at the start of `bytes` was written to its end, even if corrupt since. */
function isWrittenToItsEnd(bytes: Buffer): boolean {
  if (bytes.length < RECORD_OVERHEAD_BYTES) return false;
  const length = bytes.readInt32BE(LENGTH_AT);
  if (length > 0 && (bytes[RECORD_HEAD_BYTES + length] ?? 0) !== 0) return true;
  const copy = Buffer.from(bytes);
  for (let bit = 0; bit < 32; bit++) {
    copy.writeInt32BE(length ^ (1 << bit), LENGTH_AT);
    if (decodeRecord(copy, 0, copy.length).kind === "record") return true;
  }
  return false;
}

/** Returns the index at which the first missing sector begins, or the length of `bytes`. */
function firstMissingSector(bytes: Buffer, fileOffset: number): number {
  const headBytes = SECTOR_BYTES - (fileOffset % SECTOR_BYTES);
  if (headBytes < CHECKSUM_BYTES && isHeadMissing(bytes, headBytes)) return 0;
  let from = 0;
  while (from < bytes.length) {
    const sectorEnd = from + SECTOR_BYTES - ((fileOffset + from) % SECTOR_BYTES);
    const to = Math.min(sectorEnd, bytes.length);
    if (to - from >= CHECKSUM_BYTES && isZero(bytes, from, to)) return from;
    from = to;
  }
  return bytes.length;
}

/**
 * Whether `bytes` begin with a record whose first `headBytes`, a part of its checksum, did not
 * reach the disk. These bytes are then zeros, and the rest of the checksum matches the payload.
 */
function isHeadMissing(bytes: Buffer, headBytes: number): boolean {
  if (!isZero(bytes, 0, Math.min(headBytes, bytes.length))) return false;
  const verdict = decodeRecord(bytes, 0, bytes.length);
  if (verdict.kind !== "bad" || verdict.unproven === undefined) return false;
  const rest = 2 ** (8 * (CHECKSUM_BYTES - headBytes));
  return adler32(verdict.unproven.payload) % rest === bytes.readUInt32BE(4) % rest;
}

function isZero(bytes: Uint8Array, from: number, to: number): boolean {
  for (let at = from; at < to; at++) if (bytes[at] !== 0) return false;
  return true;
}
