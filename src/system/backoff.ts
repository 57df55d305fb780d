/**
 * Computes how long to wait after the n-th failure in a row. The wait doubles from a minimum to a
 * maximum. A random part of up to half the wait is added, so that the clients of one failing server
 * do not all return at the same moment.
 */

import type { Random } from "../base/index.ts";

/** The bounds of a back-off, in milliseconds, before the random part. */
export interface BackoffRange {
  readonly minMs: number;
  readonly maxMs: number;
}

/**
 * Returns the wait in milliseconds after `failures` failures in a row, at least one.
 *
 * @param random - null for a wait without a random part.
 */
export function backoffMs(random: Random | null, range: BackoffRange, failures: number): number {
  // 2 ** 1024 is Infinity, which Math.min() accepts.
  const baseMs = Math.min(range.maxMs, range.minMs * 2 ** (failures - 1));
  return baseMs * (1 + (random?.next() ?? 0) / 2);
}
