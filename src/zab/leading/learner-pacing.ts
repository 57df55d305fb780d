/**
 * How a leader treats slow learners. It drops a learner that reads too slowly. Two kinds of
 * learners have to wait before they get a snapshot or missing transactions:
 * - Observers wait while too many other learners are getting theirs. The limits are ZooKeeper's by
 *   default. Voters never wait for others.
 * - Learners that were dropped for reading too slowly wait longer each time.
 *
 * A waiting learner is not refused: it stays connected for as long as it is willing to wait.
 */
import type { PeerContext } from "../peer-context.ts";
import type { Learner, LearnerTable } from "./learner-table.ts";

interface Pause {
  readonly untilMs: number;
  readonly lengthMs: number;
}

export class LearnerPacing {
  readonly #context: PeerContext;
  readonly #learners: LearnerTable;
  /** Pauses by server id; a pause is deleted when the server has caught up. */
  readonly #pauses = new Map<bigint, Pause>();

  constructor(context: PeerContext, learners: LearnerTable) {
    this.#context = context;
    this.#learners = learners;
  }

  mustWait(learner: Learner, method: Learner["method"]): boolean {
    const { nowMs, learnerLimits } = this.#context;
    if (nowMs < (this.#pauses.get(learner.sid)?.untilMs ?? 0)) return true;
    if (learner.isFollower) return false;
    const max = method === "snap" ? learnerLimits.snapshotsMax : learnerLimits.diffsMax;
    let count = 0;
    for (const other of this.#learners.all()) {
      if (other.stage === "syncing" && other.method === method) count += 1;
    }
    return count >= max;
  }

  /**
   * Drops a learner if too many bytes wait for it. The limit is higher if the leader would lose its
   * quorum without the learner.
   */
  evaluate(learner: Learner, queuedBytes: number, detail = `${queuedBytes} bytes queued`): void {
    const { queuedBytesMax } = this.#context.learnerLimits;
    const max = this.#learners.isNeeded(learner) ? 4 * queuedBytesMax : queuedBytesMax;
    if (queuedBytes <= max) return;
    this.#pause(learner.sid);
    this.#learners.drop(learner, `Too slow: ${detail}`, "overfull");
  }

  hasCaughtUp(sid: bigint): void {
    this.#pauses.delete(sid);
  }

  /** Makes a server that read too slowly wait for a tick, and longer each time. */
  #pause(sid: bigint): void {
    const { nowMs, timing } = this.#context;
    const before = this.#pauses.get(sid)?.lengthMs;
    const longest = (timing.initLimitTicks * timing.tickMs) / 2;
    const lengthMs = Math.min(before === undefined ? timing.tickMs : 2 * before, longest);
    this.#pauses.set(sid, { untilMs: nowMs + lengthMs, lengthMs });
  }
}
