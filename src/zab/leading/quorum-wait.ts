/**
 * Decides how long a leader waits for its quorum.
 *
 * Before service, it waits while voters that could still complete the quorum make progress. In
 * service, it waits up to a tick if voters that are joining would restore the quorum, or if the
 * leader is new and voters may be about to join. Such a voter is often a moment away when another
 * one leaves, as the former leader does after a leadership transfer. An election would take longer.
 */
import type { PeerContext } from "../peer-context.ts";
import type { Learner, LearnerTable } from "./learner-table.ts";

export class QuorumWait {
  readonly #context: PeerContext;
  readonly #learners: LearnerTable;
  /** When a voter that may complete the quorum last made progress in its synchronisation. */
  #progressAtMs: number;
  /** When the leader went into service. */
  #servingSinceMs: number | undefined;
  /** When the quorum was lost in service; undefined while there is one. */
  #lostAtMs: number | undefined;

  constructor(context: PeerContext, learners: LearnerTable) {
    this.#context = context;
    this.#learners = learners;
    this.#progressAtMs = context.nowMs;
  }

  /** @param isEpochOpen whether the leader does not know its epoch yet. */
  isOver(isEpochOpen: boolean): boolean {
    const { nowMs, timing } = this.#context;
    const initLimitMs = timing.initLimitTicks * timing.tickMs;
    const epochWaitMs = isEpochOpen ? (timing.epochWaitMs ?? Infinity) : Infinity;
    return nowMs - this.#progressAtMs > Math.min(epochWaitMs, initLimitMs);
  }

  /** Whether the leader must step down; call at each tick in service. */
  isLost(): boolean {
    const { nowMs, timing, voters } = this.#context;
    this.#servingSinceMs ??= nowMs;
    if (voters.isQuorum(this.#learners.liveVoters(), "liveness")) {
      this.#lostAtMs = undefined;
      return false;
    }
    this.#lostAtMs ??= nowMs;
    const isNew = nowMs - this.#servingSinceMs < timing.tickMs;
    const mayComeBack = isNew || voters.isQuorum(this.#learners.presentVoters(), "liveness");
    return !mayComeBack || nowMs - this.#lostAtMs > timing.tickMs;
  }

  /** Notes that a learner has made progress in its synchronisation. */
  note(learner: Learner): void {
    if (learner.stage !== "syncing" || !this.#learners.hasVote(learner)) return;
    const { nowMs, voters } = this.#context;
    // If too few voters are left, the progress of one of them brings no quorum.
    if (voters.isQuorum(this.#learners.joinedVoters(), "new-leader")) this.#progressAtMs = nowMs;
  }
}
