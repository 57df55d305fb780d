/**
 * A short hash (64-bit FNV-1a) that distinguishes two versions of an ensemble's own settings. It is
 * not cryptographic and gives no protection against tampering.
 */

const OFFSET_BASIS = 0xcbf29ce484222325n;
const PRIME = 0x100000001b3n;

/**
 * Returns the hash of `text` as 16 hexadecimal digits.
 *
 * @param ofStart the hash of a text that `text` continues.
 */
export function hashText(text: string, ofStart?: string): string {
  let hash = ofStart === undefined ? OFFSET_BASIS : BigInt(`0x${ofStart}`);
  for (const byte of Buffer.from(text, "utf8")) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * PRIME);
  }
  return hash.toString(16).padStart(16, "0");
}
