/**
 * Copies `count` bytes, at least four, between ranges that do not overlap. For up to a few hundred,
 * this is faster than `Uint8Array.set`, which needs further views of them.
 */
// oxlint-disable-next-line max-params -- an object for each call would cost more than the copy
export function copyWords(
  source: DataView,
  from: number,
  target: DataView,
  at: number,
  count: number,
): void {
  // The last word overlaps the one before it.
  if (count <= 8) {
    target.setInt32(at, source.getInt32(from, true), true);
    target.setInt32(at + count - 4, source.getInt32(from + count - 4, true), true);
    return;
  }
  const shift = (at - from) | 0;
  const last = (from + count - 8) | 0;
  // Optimised code makes no bigints here, and `| 0` saves it the checks for an overflow.
  for (let next = from | 0; next < last; next = (next + 8) | 0) {
    target.setBigInt64((next + shift) | 0, source.getBigInt64(next, true), true);
  }
  target.setBigInt64((last + shift) | 0, source.getBigInt64(last, true), true);
}
