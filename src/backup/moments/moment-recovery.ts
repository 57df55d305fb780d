/**
 * Replays transactions up to a recovery target, from an archive or a server's files. The caller
 * decides only whether a transaction is contiguous with the tree.
 */
import { TreeRecovery } from "../../tree/index.ts";
import { formatHex } from "../../wire/index.ts";
import { BackupError } from "../backup-error.ts";
import type { Moment } from "../names/moment.ts";
import { isReached, type WantedMoment } from "../names/wanted-moment.ts";

export class MomentRecovery extends TreeRecovery {
  /** The last transaction in the tree. */
  moment: Moment = { zxid: 0n, timeMs: 0 };
  /** Whether the time of the recovery point comes from a logged transaction. */
  isLeaderTime = false;
  /** Zxid of the first transaction after the recovery point; null if none was read. */
  nextZxid: bigint | null = null;

  /** Applies a transaction, unless it is after the target. Returns whether it did. */
  take(payload: Buffer, moment: Moment, target: WantedMoment): boolean {
    const isWanted = isReached(target, { exactFrom: moment.zxid, timeMs: moment.timeMs });
    this.nextZxid = isWanted ? null : moment.zxid;
    if (!isWanted) return false;
    this.replay(payload);
    this.date(moment);
    return true;
  }

  /** Notes the tree's last transaction, as a log has it. */
  date({ zxid, timeMs }: Moment): void {
    this.moment = { zxid, timeMs };
    this.isLeaderTime = true;
  }

  /** @throws BackupError if the target names a transaction that the history never had. */
  refuseOther(target: WantedMoment, source: string): void {
    const { moment, nextZxid } = this;
    if (target.kind !== "zxid" && target.kind !== "before") return;
    if (target.zxid === (target.kind === "zxid" ? moment.zxid : nextZxid)) return;
    const end = nextZxid === null ? "the last one is" : `${formatHex(nextZxid)} follows`;
    throw new BackupError(
      "not-found",
      `${source} has no transaction ${formatHex(target.zxid)}: ${end} ${formatHex(moment.zxid)}`,
    );
  }
}
