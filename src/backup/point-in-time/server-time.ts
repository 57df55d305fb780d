/** Finds the transactions before and after a time in a server's logs. */
import { BackupError } from "../backup-error.ts";
import { formatPoint, type RecoveryPoint } from "../names/recovery-point.ts";
import type { Bound } from "./bounded-recovery.ts";
import { walkLogs, type ServerFiles } from "./server-files.ts";

export interface TimeBound extends Bound {
  /** Why the recovery point may be earlier than the time, as a clause; null if it is proven. */
  readonly doubt: string | null;
}

/**
 * Reads all logs, because a clock may have gone back anywhere in them.
 *
 * @throws BackupError `not-found` when the logs begin later, or have the time more than once.
 */
export async function boundOfTime(files: ServerFiles, wantedMs: number): Promise<TimeBound> {
  const found: Record<"last" | "beforeLater" | "later", RecoveryPoint | null> = {
    last: null,
    beforeLater: null,
    later: null,
  };
  await walkLogs(files, 0n, ({ zxid, timeMs }) => {
    if (timeMs <= wantedMs) found.last = { zxid, timeMs };
    else if (found.later === null) {
      Object.assign(found, { beforeLater: found.last, later: { zxid, timeMs } });
    }
    return true;
  });
  const { last, beforeLater, later } = found;
  const logs = `The logs in '${files.logHome.path}'`;
  if (last === null) {
    const begin = later === null ? "have no transaction" : `begin at ${formatPoint(later)}`;
    throw new BackupError("not-found", `${logs} do not cover this time: they ${begin}`);
  }
  if (later !== null && later.zxid < last.zxid) {
    const first = beforeLater === null ? `before ${formatPoint(later)}` : formatPoint(beforeLater);
    throw new BackupError(
      "not-found",
      `${logs} contain this time more than once, because a clock went back: first ${first}, ` +
        `last ${formatPoint(last)}. Choose one with --zxid or --before`,
    );
  }
  if (last.timeMs === wantedMs) return { upTo: last.zxid, next: null, doubt: null };
  if (later !== null) return { upTo: last.zxid, next: later.zxid, doubt: null };
  const doubt = `the logs end at ${formatPoint(last)}, before this time`;
  return { upTo: last.zxid, next: null, doubt };
}
