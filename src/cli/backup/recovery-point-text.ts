/** Formats recovery points for command output. */
import type { RecoveryPoint } from "../../backup/index.ts";
import { formatHex } from "../../wire/index.ts";
import { timeText } from "../shared/history/format-txn.ts";

export interface ShownRecoveryPoint {
  readonly zxid: bigint;
  /** In ISO 8601. */
  readonly time: string;
}

export function toShownPoint({ zxid, timeMs }: RecoveryPoint): ShownRecoveryPoint {
  return { zxid, time: timeText(timeMs) };
}

export function describeRecoveryPoint({ zxid, time }: ShownRecoveryPoint): string {
  return `${time} (${formatHex(zxid)})`;
}
