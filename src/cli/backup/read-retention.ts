/** Reads the options that say what stays in an archive. */
import type { Retention } from "../../backup/index.ts";
import { readCount, readDuration } from "../option-values.ts";

export interface RetentionFlags {
  readonly keep?: string;
  readonly keepDaily?: string;
  readonly keepWeekly?: string;
  readonly keepMonthly?: string;
}

/** Returns null if no option is given. @throws CommandError `usage` */
export function readRetention(flags: RetentionFlags): Retention | null {
  const { keep, keepDaily, keepWeekly, keepMonthly } = flags;
  if ([keep, keepDaily, keepWeekly, keepMonthly].every((flag) => flag === undefined)) return null;
  return {
    keepMs: keep === undefined ? null : readDuration("--keep", keep),
    daily: readCount("--keep-daily", keepDaily ?? "0"),
    weekly: readCount("--keep-weekly", keepWeekly ?? "0"),
    monthly: readCount("--keep-monthly", keepMonthly ?? "0"),
  };
}
