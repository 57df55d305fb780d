/**
 * Copies `count` bytes, at least four, between ranges that do not overlap. For up to a few hundred,
 * this is faster than `Uint8Array.set`, which needs further views of them.
 */
// eslint-disable-next-line max-params -- an object for each call would cost more than the copy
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
  // Optimised code makes no bigints here.
  for (let done = 0; done < count - 8; done += 8) {
    target.setBigInt64(at + done, source.getBigInt64(from + done, true), true);
  }
  target.setBigInt64(at + count - 8, source.getBigInt64(from + count - 8, true), true);
}
