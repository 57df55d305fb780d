/** Parses the retention policy options. */
import { folderOf, type Retention } from "../../backup/index.ts";
import { EnsembleError, findAmbiguousUnit, parseRetention, wrongValue } from "../../base/index.ts";
import { readCount } from "../shared/option-values.ts";

export interface RetentionFlags {
  readonly keep?: string;
  readonly keepDaily?: string;
  readonly keepWeekly?: string;
  readonly keepMonthly?: string;
  readonly former?: readonly string[];
  readonly pinFile?: string;
}

/** Returns null if no option is given. @throws EnsembleError `usage` */
export function readRetention(flags: RetentionFlags): Retention | null {
  const { keep, keepDaily, keepWeekly, keepMonthly, former = [] } = flags;
  if (former.length > 0 && keep === undefined) {
    throw new EnsembleError("usage", "--former needs --keep, which says when a history expires");
  }
  if ([keep, keepDaily, keepWeekly, keepMonthly].every((flag) => flag === undefined)) return null;
  const keepMs = keep === undefined ? null : readPeriod("--keep", keep);
  return {
    keepMs,
    daily: readCount("--keep-daily", keepDaily ?? "0"),
    weekly: readCount("--keep-weekly", keepWeekly ?? "0"),
    monthly: readCount("--keep-monthly", keepMonthly ?? "0"),
    former: former.map(folderOf),
    pinFile: flags.pinFile,
  };
}

/** Returns a period after which something is deleted, in ms. @throws EnsembleError `usage` */
export function readPeriod(option: string, text: string): number {
  const ambiguity = findAmbiguousUnit(option, text);
  if (ambiguity !== null) throw new EnsembleError("usage", ambiguity);
  const periodMs = parseRetention(text);
  if (periodMs === undefined) throw wrongValue(option, text, "a duration such as 7d or 6mo");
  return periodMs;
}
