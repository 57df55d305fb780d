/**
 * Decodes UTF-8, and remembers short strings that come again and again, such as busy paths and
 * identities. A new string costs one call out of JavaScript, and another when a Map needs its hash.
 * A remembered one costs neither. Each hash has one slot, so no input can make a lookup slow.
 */

const SLOT_BITS = 13;
/** Longer strings are decoded faster than they are hashed and compared. */
const BYTES_MAX = 64;

const strings = new Array<string>(1 << SLOT_BITS).fill("");
/** The hash of the bytes that came to each slot last. */
const hashes = new Int32Array(1 << SLOT_BITS);

/** Returns the text of `bytes[from, to)`. */
export function decodeString(bytes: Buffer, from: number, to: number): string {
  if (to - from > BYTES_MAX) return bytes.utf8Slice(from, to);
  let hash = 0;
  let bits = 0;
  for (let at = from; at < to; at++) {
    const byte = bytes[at]!;
    hash = ((hash << 5) + hash) ^ byte;
    bits |= byte;
  }
  if (bits >= 0x80) return bytes.utf8Slice(from, to);
  const slot = Math.imul(hash, 0x9e3779b1) >>> (32 - SLOT_BITS);
  if (hashes[slot] !== hash) {
    // A string that comes only once is not kept, so that it dies young.
    hashes[slot] = hash;
    return bytes.latin1Slice(from, to);
  }
  const known = strings[slot]!;
  if (known.length === to - from && isAt(known, bytes, from)) return known;
  return (strings[slot] = bytes.latin1Slice(from, to));
}

function isAt(ascii: string, bytes: Buffer, from: number): boolean {
  for (let index = 0; index < ascii.length; index++) {
    if (ascii.charCodeAt(index) !== bytes[from + index]) return false;
  }
  return true;
}
