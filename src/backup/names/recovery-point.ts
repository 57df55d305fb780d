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
