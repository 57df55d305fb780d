/**
 * Reads the BER values of a PKCS12 store. Unlike DER, BER allows indefinite lengths and constructed
 * strings, which Bouncy Castle and Mozilla's tools write.
 */
import { readDer, type DerField } from "../../base/index.ts";
import { IS_CONSTRUCTED } from "./signed-fields.ts";

const INDEFINITE_LENGTH = 0x80;
const DEPTH_MAX = 32;

function corrupt(expected: string): Error {
  return new Error(`it is corrupt: expected ${expected}`);
}

/** Returns the first value in `bytes`. */
export function readBer(bytes: Buffer, depth = 0): DerField {
  const [tag = 0, length] = bytes;
  if (length !== INDEFINITE_LENGTH) return readDer(bytes, corrupt);
  if (depth === DEPTH_MAX) throw corrupt(`at most ${DEPTH_MAX} levels`);
  let end = 2;
  while (bytes[end] !== 0) end += readBer(bytes.subarray(end), depth + 1).encoded.length;
  return { tag, encoded: bytes.subarray(0, end + 2), body: bytes.subarray(2, end) };
}

/** Returns the values in a sequence, a set or a tagged field. */
export function itemsOf(field: DerField | undefined): DerField[] {
  if (field === undefined || (field.tag & IS_CONSTRUCTED) === 0) throw corrupt("a list");
  const items: DerField[] = [];
  for (let rest = field.body; rest.length > 0; rest = rest.subarray(items.at(-1)?.encoded.length)) {
    items.push(readBer(rest));
  }
  return items;
}

/** Returns the content of a string. Of a tagged field, it returns that of the string inside. */
export function bytesOf(field: DerField | undefined, depth = 0): Buffer {
  if (field === undefined || depth === DEPTH_MAX) throw corrupt("a string");
  if ((field.tag & IS_CONSTRUCTED) === 0) return field.body;
  return Buffer.concat(itemsOf(field).map((piece) => bytesOf(piece, depth + 1)));
}
