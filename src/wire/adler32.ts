/**
 * Adler-32 (RFC 1950), the checksum of ZooKeeper's logs and snapshots. It consists of two sums
 * modulo 65521. The modulo is taken only once per block. Blocks are as long as possible while both
 * sums surely stay within 31 bits, where the engine uses plain integers. The checksum detects
 * accidents, not forgeries.
 */

const MODULUS = 65521;

/** Whole steps. 3800 bytes of 255 on top of two sums of 65520 stay below 2^31. */
const BLOCK_BYTES = 3780;

/** Most bytes of one step. With more, a sum would not fit into 16 bits. */
const STEP_BYTES = 60;

/** The checksum of no bytes, and the initial value of every checksum. */
const ADLER32_INITIAL = 1;

/**
 * Continues the checksum `sum` over `bytes[from, to)`; the result is an unsigned 32-bit number.
 */
export function adler32(
  bytes: Uint8Array,
  from: number = 0,
  to: number = bytes.length,
  sum: number = ADLER32_INITIAL,
): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return signedAdler32(view, from, to, sum | 0) >>> 0;
}

/**
 * Like `adler32`, for many records in one view. It reads three words at a time. Each half of a
 * 32-bit number adds up two bytes of every word.
 */
export function signedAdler32(
  view: DataView,
  from: number,
  to: number,
  sum: number = ADLER32_INITIAL,
): number {
  const wordsEnd = to - ((to - from) % 12);
  let low = sum & 0xffff;
  let high = sum >>> 16;
  let at = from;
  while (at < wordsEnd) {
    const blockEnd = Math.min(wordsEnd, at + BLOCK_BYTES);
    while (at < blockEnd) {
      const stepBytes = Math.min(STEP_BYTES, blockEnd - at);
      let all = 0;
      let odd = 0;
      let running = 0;
      for (const stepEnd = (at + stepBytes) | 0; at < stepEnd; at = (at + 12) | 0) {
        const first = view.getInt32(at, true);
        const second = view.getInt32(at + 4, true);
        const third = view.getInt32(at + 8, true);
        const firstOdd = (first >> 8) & 0xff00ff;
        const secondOdd = (second >> 8) & 0xff00ff;
        const thirdOdd = (third >> 8) & 0xff00ff;
        const afterFirst = (all + (first & 0xff00ff) + firstOdd) | 0;
        const afterSecond = (afterFirst + (second & 0xff00ff) + secondOdd) | 0;
        all = (afterSecond + (third & 0xff00ff) + thirdOdd) | 0;
        running = (running + afterFirst + afterSecond + all) | 0;
        odd = (odd + firstOdd + secondOdd + thirdOdd) | 0;
      }
      // `running` counts each byte as the first of its word; byte n of a word counts n times less.
      const excess = addHalves(odd) + ((all >>> 16) << 1);
      high = (high + Math.imul(low, stepBytes) + (addHalves(running) << 2) - excess) | 0;
      low = (low + addHalves(all)) | 0;
    }
    low %= MODULUS;
    high %= MODULUS;
  }
  for (; at < to; at++) {
    low += view.getUint8(at);
    high += low;
  }
  return ((high % MODULUS) << 16) | (low % MODULUS);
}

function addHalves(pair: number): number {
  return (pair & 0xffff) + (pair >>> 16);
}
