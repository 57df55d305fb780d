/**
 * Replays transactions up to a recovery target, from an archive or a server's files. The caller
 * decides only whether a transaction is contiguous with the tree.
 */
import { TreeRecovery } from "../../tree/index.ts";
import { formatHex } from "../../wire/index.ts";
import { BackupError } from "../backup-error.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";
import { isReached, type RecoveryTarget } from "../names/recovery-target.ts";

const latestOf = new WeakMap<object, TreeRecovery>();

export class PointInTimeRecovery extends TreeRecovery {
  /** The last transaction in the tree. */
  point: RecoveryPoint = { zxid: 0n, timeMs: 0 };
  /** Whether the time of the recovery point comes from a logged transaction. */
  isLeaderTime = false;
  /** Zxid of the first transaction after the recovery point; null if none was read. */
  nextZxid: bigint | null = null;

  /**
   * Frees the previous tree from the same open archive or files, so that only one is in memory. The
   * garbage collector would not: even the stack trace of a recorded error keeps a tree alive.
   */
  constructor(source: object) {
    super();
    latestOf.get(source)?.release();
    latestOf.set(source, this);
  }

  /** Applies a transaction, unless it is after the target. Returns whether it did. */
  take(payload: Buffer, point: RecoveryPoint, target: RecoveryTarget): boolean {
    const isWanted = isReached(target, { exactFrom: point.zxid, timeMs: point.timeMs });
    this.nextZxid = isWanted ? null : point.zxid;
    if (!isWanted) return false;
    this.replay(payload);
    this.date(point);
    return true;
  }

  /** Notes the tree's last transaction, as a log has it. */
  date({ zxid, timeMs }: RecoveryPoint): void {
    this.point = { zxid, timeMs };
    this.isLeaderTime = true;
  }

  /** @throws BackupError if the target names a transaction that the history never had. */
  requireTargetTxn(target: RecoveryTarget, source: string): void {
    const { point, nextZxid } = this;
    if (target.kind !== "zxid" && target.kind !== "before") return;
    if (target.zxid === (target.kind === "zxid" ? point.zxid : nextZxid)) return;
    const end = nextZxid === null ? "the last one is" : `${formatHex(nextZxid)} follows`;
    throw new BackupError(
      "not-found",
      `${source} has no transaction ${formatHex(target.zxid)}: ${end} ${formatHex(point.zxid)}`,
    );
  }
}
