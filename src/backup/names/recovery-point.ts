/** A recovery point: the state after one transaction. */
import { formatHex } from "../../wire/index.ts";

export interface RecoveryPoint {
  readonly zxid: bigint;
  /** By the leader's clock. */
  readonly timeMs: number;
}

export function compareZxids(left: bigint, right: bigint): number {
  return left === right ? 0 : left < right ? -1 : 1;
}

export function formatPoint({ zxid, timeMs }: RecoveryPoint): string {
  return `${formatHex(zxid)} (${new Date(timeMs).toISOString()})`;
}

/** Tolerated clock skew between machines. */
const SKEW_MS = 5 * 60_000;

/** True if a stored time can only come from a wrong clock, and so counts as unknown. */
export function isFuture(timeMs: number, nowMs: number): boolean {
  return timeMs > nowMs + SKEW_MS;
}
