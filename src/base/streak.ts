/** Consecutive failures of a retried operation. Times are monotonic. */
import { formatDuration } from "./units.ts";

export interface Streak {
  readonly count: number;
  readonly sinceMs: number;
  readonly lastMs: number;
  /** Of the last attempt. */
  readonly error: string;
}

/** A process that has never succeeded exits after this time, so that its supervisor notices. */
const FIRST_SUCCESS_MS_MAX = 120_000;

/** @param beganMs when the failed attempt began. */
export function extendStreak(
  before: Streak | undefined,
  error: string,
  nowMs: number,
  beganMs = nowMs,
): Streak {
  const { count = 0, sinceMs = beganMs } = before ?? {};
  return { count: count + 1, sinceMs, lastMs: nowMs, error };
}

/** Returns a clause such as "6 attempts have failed in the last 2 min; last error: …". */
export function describeStreak({ count, sinceMs, error }: Streak, nowMs: number): string {
  const attempts = count === 1 ? "1 attempt has" : `${count} attempts have`;
  const time = formatDuration(Math.max(1000, nowMs - sinceMs));
  return `${attempts} failed in the last ${time}; last error: ${error}`;
}

/** Rate-limits logging: true at the 8th failure, the 16th, the 32nd, and so on. */
export function isWorthLogging({ count }: Streak): boolean {
  return count >= 8 && (count & (count - 1)) === 0;
}

export function hasTimedOut({ sinceMs, lastMs }: Streak): boolean {
  return lastMs - sinceMs >= FIRST_SUCCESS_MS_MAX;
}
