/**
 * The interface to a server's two clocks. Deadlines use the monotonic clock, and timestamps in
 * records use the wall clock. Pure code gets times as arguments. Only drivers hold a `Clock`; the
 * simulator's drivers hold a simulated clock.
 */

/** Source of time. Both readings are in milliseconds. */
export interface Clock {
  /** Never goes back; its zero is arbitrary. */
  monotonicMs(): number;
  /** Milliseconds since 1970 UTC; may jump. */
  wallMs(): number;
}

/** Tolerated clock skew between machines. */
const SKEW_MS = 5 * 60_000;

/** True if a stored time can only come from a wrong clock, and so counts as unknown. */
export function isFuture(timeMs: number, nowMs: number): boolean {
  return timeMs > nowMs + SKEW_MS;
}
