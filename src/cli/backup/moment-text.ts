/** Formats recovery points for command output. */
import type { Moment } from "../../backup/index.ts";
import { formatHex } from "../../wire/index.ts";
import { timeText } from "../shared/history/format-txn.ts";

export interface ShownMoment {
  readonly zxid: bigint;
  /** In ISO 8601. */
  readonly time: string;
}

export function momentOf({ zxid, timeMs }: Moment): ShownMoment {
  return { zxid, time: timeText(timeMs) };
}

export function describeMoment({ zxid, time }: ShownMoment): string {
  return `${time} (${formatHex(zxid)})`;
}
