/**
 * What a server has heard of the other voters' histories since its last role. It decides whose
 * votes count, who may be elected, and whether this server gives way to another branch.
 */
import {
  isLatecomer,
  isLater,
  isReplaced,
  mayFollow,
  mayVoteTogether,
  newOrigin,
  PeerState,
  type Notification,
  type Standing,
} from "../../wire/index.ts";
import type { PeerContext } from "../peer-context.ts";
import { yieldHistory, joinLate, standingOf } from "./naming.ts";

interface Heard {
  readonly standing: Standing;
  readonly state: PeerState;
  /** The server that it votes for, or follows. */
  readonly leader: bigint;
}

export class OtherVoters {
  readonly #context: PeerContext;
  readonly #heard = new Map<bigint, Heard>();
  /** When this server last stepped down because no quorum joined it in time. */
  #failedToLeadAtMs = -Infinity;

  constructor(context: PeerContext) {
    this.#context = context;
  }

  /** Begins again after a role. Call it while `hasServed` is still the role's. */
  clear(hasFailedToLead: boolean): void {
    if (hasFailedToLead) this.#failedToLeadAtMs = this.#context.nowMs;
    else if (this.#context.hasServed) this.#failedToLeadAtMs = -Infinity;
    this.#heard.clear();
  }

  /** Notes the sender of a vote, and returns whether its vote counts. */
  hear(from: bigint, { standing: told, state, leader, zxid, peerEpoch }: Notification): boolean {
    // If the sender reports no standing, only its candidate's history is known.
    const standing = told ?? { lastZxid: zxid, currentEpoch: Number(peerEpoch) };
    const heard = { standing, state, leader };
    if (this.#context.configs.isMember(from)) this.#heard.set(from, heard);
    return this.#isCompatible(heard);
  }

  /** A server that leads on another branch. */
  get otherLeader(): { readonly sid: bigint; readonly standing: Standing } | undefined {
    for (const [sid, heard] of this.#heard) {
      if (heard.state === PeerState.leading && !this.#isCompatible(heard)) return { sid, ...heard };
    }
    return undefined;
  }

  /** Whether another voter starts this server's new branch from a later recovery point. */
  get isOutranked(): boolean {
    if (newOrigin(this.#context.volume) === undefined) return false;
    const own = standingOf(this.#context);
    return [...this.#heard.values()].some(({ standing }) => isLater(standing, own));
  }

  /**
   * Whether this server may be a candidate. If no quorum has seen its history, it waits for a
   * quorum of compatible voters, because ZooKeeper servers would vote for any higher epoch.
   */
  get mayStand(): boolean {
    const { volume } = this.#context;
    if (this.#isWithdrawn()) return false;
    if (volume.branch?.isAlone !== true && newOrigin(volume) === undefined) return true;
    const isSupporter = (heard: Heard): boolean =>
      heard.standing.lastZxid >= 0n && this.#isCompatible(heard);
    return !this.isOutranked && this.#isQuorum(isSupporter, true);
  }

  /** Whether a vote for another server counts. An empty disk may pass on one from any branch. */
  mayElect(sid: bigint): boolean {
    const { refused, electionTimeout, nowMs } = this.#context;
    if (electionTimeout.isDeposed(sid, nowMs)) return false;
    if (refused?.leader === sid && nowMs < refused.untilMs) return false;
    const heard = this.#heard.get(sid);
    return heard === undefined || this.#isCompatible(heard);
  }

  /** Yields to another branch's leader if an administrator authorised it. True if it did. */
  yieldIfAuthorised(): boolean {
    const context = this.#context;
    const isAccepted = context.volume.givesWay === true;
    // A restore that has not served has nothing to lose, and could otherwise form a quorum.
    if (isAccepted && newOrigin(context.volume) !== undefined) {
      yieldHistory(context);
      return true;
    }
    const { sid, standing: leader } = this.otherLeader ?? {};
    if (leader === undefined) return false;
    const own = standingOf(context);
    // ZooKeeper followers name only their leader.
    const serves = ({ standing, state, leader: followed }: Heard): boolean =>
      standing.historyId === undefined
        ? state === PeerState.following && followed === sid
        : standing.historyId === leader.historyId && state !== PeerState.observing;
    const isServed = leader.branch?.isSettled === true && this.#isQuorum(serves, false);
    if (isServed && isLatecomer(own, leader)) joinLate(context, leader);
    else if (isServed && isReplaced(own, leader)) {
      yieldHistory(
        context,
        `A quorum replaced it through a ${leader.branch.origin?.cause ?? "branch"}`,
      );
    } else if (isAccepted) yieldHistory(context);
    else return false;
    return true;
  }

  /**
   * A leader that nobody could join would be re-elected. So it first waits for votes, then
   * withdraws for `initLimit` if the others form a quorum that has all its known commits.
   */
  #isWithdrawn(): boolean {
    const { nowMs, timing, committedZxid = 0n } = this.#context;
    const sinceMs = nowMs - this.#failedToLeadAtMs;
    if (sinceMs >= timing.initLimitTicks * timing.tickMs) return false;
    const isAble = (heard: Heard): boolean =>
      heard.standing.lastZxid >= committedZxid && this.#isCompatible(heard);
    return sinceMs < 2 * timing.rebroadcastMinMs || this.#isQuorum(isAble, false);
  }

  #isCompatible({ standing, state }: Heard): boolean {
    const own = standingOf(this.#context);
    return state === PeerState.looking ? mayVoteTogether(own, standing) : mayFollow(own, standing);
  }

  #isQuorum(counts: (heard: Heard) => boolean, withOwn: boolean): boolean {
    const { sid, configs } = this.#context;
    let mask = withOwn ? configs.electors.bit(sid) : 0;
    for (const [voter, heard] of this.#heard)
      if (counts(heard)) mask |= configs.electors.bit(voter);
    return configs.electors.isQuorum(mask, "election");
  }
}
