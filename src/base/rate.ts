/** The rate of a counter that is read now and then. */
export interface Rate {
  readonly count: number;
  readonly atMs: number;
  /** Rounded to tenths; null until there are two readings. */
  readonly perSecond: number | null;
}

/** Over a shorter interval, a rate is mostly noise. */
const SPAN_MS_MIN = 1000;

/** Returns the rate since the reading before, or that reading if it is too recent. */
export function nextRate(before: Rate | undefined, count: number, atMs: number): Rate {
  if (before === undefined || count < before.count) return { count, atMs, perSecond: null };
  const spanMs = atMs - before.atMs;
  if (spanMs < SPAN_MS_MIN) return before;
  return { count, atMs, perSecond: Math.round(((count - before.count) * 10_000) / spanMs) / 10 };
}
