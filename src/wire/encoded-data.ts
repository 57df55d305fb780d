/** A node's data as a buffer field inside other bytes, so that it needs no Buffer of its own. */
import { copyWords } from "./copy-words.ts";

export interface EncodedData {
  readonly view: DataView;
  /** Offset of the field, which begins with its length: -1 for null. */
  readonly dataAt: number;
}

/** Returns the length of the data; 0 for null. */
export function dataLengthOf({ view, dataAt }: EncodedData): number {
  return Math.max(0, view.getInt32(dataAt));
}

/** Returns a copy of `data` as a field. */
export function encodeData(data: Uint8Array | null): EncodedData {
  const bytes = Buffer.allocUnsafe(4 + (data?.length ?? 0));
  bytes.writeInt32BE(data?.length ?? -1);
  if (data !== null) bytes.set(data, 4);
  return { view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length), dataAt: 0 };
}

/** Copies the field to `at` in `target`, where it must not overlap with itself. */
export function copyData({ view, dataAt }: EncodedData, target: DataView, at: number): void {
  const count = 4 + Math.max(0, view.getInt32(dataAt));
  if (count > 512) {
    const source = new Uint8Array(view.buffer, view.byteOffset + dataAt, count);
    new Uint8Array(target.buffer, target.byteOffset + at, count).set(source);
  } else {
    copyWords(view, dataAt, target, at, count);
  }
}
