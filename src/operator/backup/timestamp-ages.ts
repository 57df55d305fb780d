/** Measures the age of stored timestamps, which a wrong clock may have written. */
import { isFuture, type Clock } from "../../base/index.ts";

/** Beyond this, all future timestamps start to age again. */
const TRACKED_MAX = 10_000;

/** A future timestamp ages from its first use, so a wait neither stalls nor ends at once. */
export function trackAges(clock: Clock): (timeMs: number) => number {
  const firstUses = new Map<number, number>();
  return (timeMs) => {
    if (!isFuture(timeMs, clock.wallMs())) return clock.wallMs() - timeMs;
    const sinceMs = firstUses.get(timeMs) ?? clock.monotonicMs();
    if (firstUses.size >= TRACKED_MAX) firstUses.clear();
    firstUses.set(timeMs, sinceMs);
    return clock.monotonicMs() - sinceMs;
  };
}
