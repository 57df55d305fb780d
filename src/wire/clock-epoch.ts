/**
 * The clock-derived epoch of a restore. It grows faster than elections consume epochs, so each
 * restore gets a higher one than all earlier ones, without stored state.
 */

const BEGIN_MS = Date.UTC(2026, 0, 1);

/** Reached in 2085. A later clock is wrong, and would leave too few epochs for elections. */
const CLOCK_EPOCH_MAX = 0x70000000;

/** Returns the seconds since 2026-01-01T00:00Z; null for a time that cannot be right. */
export function clockEpoch(nowMs: number): number | null {
  const seconds = Math.floor((nowMs - BEGIN_MS) / 1000);
  return seconds > 0 && seconds <= CLOCK_EPOCH_MAX ? seconds : null;
}
