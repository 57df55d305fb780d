/**
 * The frame around a transaction in ZooKeeper's log (`src/storage/log/log-format.ts` has the
 * table). Runs consist of such records.
 */
import { signedAdler32 } from "./adler32.ts";
import { intAt, setIntAt } from "./big-endian.ts";
import { viewOf } from "./jute-writer.ts";

/** Bytes of a record before its payload. */
export const RECORD_HEAD_BYTES = 12;

/** Bytes of a record in addition to its payload. */
export const RECORD_OVERHEAD_BYTES = RECORD_HEAD_BYTES + 1;

/** Length of a TxnHeader, with which every payload starts: no payload is shorter. */
export const PAYLOAD_BYTES_MIN = 32;

export const END_OF_RECORD = 0x42;

/** Returns where the payload of the record at `offset` ends. The next one begins a byte later. */
export function payloadEnd(bytes: Buffer, offset: number): number {
  return offset + RECORD_HEAD_BYTES + intAt(bytes, offset + 8);
}

/**
 * Writes one record at `offset` of `target`, which must have room for the payload and
 * `RECORD_OVERHEAD_BYTES`. Returns the offset after the record.
 */
export function encodeRecord(target: Buffer, offset: number, payload: Buffer): number {
  setIntAt(target, offset + 8, payload.length);
  target.set(payload, offset + RECORD_HEAD_BYTES);
  return completeRecord(viewOf(target), offset);
}

/** Adds checksum and last byte to a record that has length and payload; returns its end. */
export function completeRecord(target: DataView, offset: number): number {
  const start = offset + RECORD_HEAD_BYTES;
  const end = start + target.getInt32(offset + 8);
  // The checksum is a long on disk and never exceeds 32 bits.
  target.setInt32(offset, 0);
  target.setInt32(offset + 4, signedAdler32(target, start, end));
  target.setUint8(end, END_OF_RECORD);
  return end + 1;
}
