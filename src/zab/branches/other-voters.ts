/**
 * What a server has heard of the other voters' histories since its last role. It decides whose
 * votes count, who may be elected, and whether this server gives way to another branch.
 */
import {
  isLatecomer,
  isLater,
  isReplaced,
  losesWrites,
  mayFollow,
  mayVoteTogether,
  newOrigin,
  outranks,
  PeerState,
  type Notification,
  type Standing,
} from "../../wire/index.ts";
import type { PeerContext } from "../peer-context.ts";
import { acceptShortLog, yieldHistory, joinLate, standingOf, voteForHolder } from "./naming.ts";

/** How long after startup a recovered sole voter may take to answer. */
const SURVIVOR_WAIT_MS = 3000;

interface Heard {
  readonly standing: Standing;
  readonly state: PeerState;
  /** The server that it votes for, or follows. */
  readonly leader: bigint;
  readonly isIncomplete: boolean;
  /** A retired machine may have sent it. The entry can still veto, but not support. */
  readonly isDoubtful?: true;
}

export class OtherVoters {
  readonly #context: PeerContext;
  readonly #heard = new Map<bigint, Heard>();
  /** When this server last stepped down because no quorum joined it in time. */
  #failedToLeadAtMs = -Infinity;
  #startedAtMs: number | undefined;

  constructor(context: PeerContext) {
    this.#context = context;
  }

  /** Begins again after a role. Call it while `hasServed` is still the role's. */
  clear(hasFailedToLead: boolean): void {
    if (hasFailedToLead) this.#failedToLeadAtMs = this.#context.nowMs;
    else if (this.#context.hasServed) this.#failedToLeadAtMs = -Infinity;
    this.#heard.clear();
  }

  doubt(sid: bigint): void {
    const heard = this.#heard.get(sid);
    if (heard !== undefined) this.#heard.set(sid, { ...heard, isDoubtful: true });
  }

  /** Notes the sender of a vote, and returns whether its vote counts. */
  hear(from: bigint, vote: Notification): boolean {
    const { standing: told, state, leader, zxid, peerEpoch } = vote;
    const { configs, sid } = this.#context;
    const { unprovenText, version } = configs.active;
    // A retired machine has served, but lacks the reconfiguration that gave its id to another one.
    const mayBeRetired = told === undefined || (told.currentEpoch > 0 && told.lastZxid < version);
    const isVoting = state === PeerState.looking || leader === sid;
    if (unprovenText !== undefined && mayBeRetired && isVoting) return false;
    // If the sender reports no standing, only its candidate's history is known.
    const standing = told ?? { lastZxid: zxid, currentEpoch: Number(peerEpoch) };
    const heard = { standing, state, leader, isIncomplete: zxid === -1n };
    if (this.#isSurvivor(heard) && this.#heard.get(from)?.state !== state) {
      this.#context.logger.warn(
        `Not voting: server ${from} still leads as the only voter after its recovery. ` +
          "Stop it, and start it with the full voter list",
      );
    }
    if (configs.isMember(from)) this.#heard.set(from, heard);
    // The member votes again when it has learnt its address. A retired machine is displaced then.
    const isBehind = state === PeerState.looking && (told?.lastZxid ?? -1n) < version;
    if (isBehind && configs.hasMoved(from, vote.config)) this.doubt(from);
    return this.#isCompatible(heard);
  }

  /** A server that leads on another branch. */
  get otherLeader(): { readonly sid: bigint; readonly standing: Standing } | undefined {
    for (const [sid, heard] of this.#heard) {
      if (heard.state === PeerState.leading && !this.#isCompatible(heard)) return { sid, ...heard };
    }
    return undefined;
  }

  /** Whether another voter has more data, whatever the epochs and zxids say. */
  get isOutranked(): boolean {
    const own = standingOf(this.#context);
    return [...this.#heard].some(
      ([sid, { standing, leader }]) =>
        isLater(standing, own) || (leader === sid && outranks(standing, own)),
    );
  }

  /**
   * Whether this server may be a candidate. If no quorum has seen its history, it waits for a
   * quorum of compatible voters, because ZooKeeper servers would vote for any higher epoch.
   */
  get mayStand(): boolean {
    const { volume } = this.#context;
    if (this.#awaitsSurvivor()) return false;
    if (this.#isWithdrawn() || this.#mustWait(this.#context.history.last)) return false;
    if (volume.branch?.isAlone !== true && newOrigin(volume) === undefined) return true;
    const isSupporter = (heard: Heard): boolean =>
      heard.standing.lastZxid >= 0n && this.#isCompatible(heard);
    if (newOrigin(volume) !== undefined && this.isOutranked) return false;
    return this.#isQuorum(isSupporter, true);
  }

  /** Whether a vote for another server counts. An empty disk may pass on one from any branch. */
  mayElect(sid: bigint): boolean {
    const { refused, electionTimeout, nowMs } = this.#context;
    if (electionTimeout.isDeposed(sid, nowMs)) return false;
    if (refused?.leader === sid && nowMs < refused.untilMs) return false;
    const heard = this.#heard.get(sid);
    if (heard === undefined) return true;
    const own = standingOf(this.#context);
    if (this.#mustWait(heard.standing.lastZxid) || losesWrites(own, heard.standing)) return false;
    return this.#isCompatible(heard) && !outranks(own, heard.standing);
  }

  /** Yields to another branch if that is authorised, or accepts a short log. True if it did. */
  yieldIfAuthorised(): boolean {
    const context = this.#context;
    if (this.#regainVote()) return true;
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

  /** Whether a candidate would be a second leader, or lacks data that an incomplete disk knows. */
  #mustWait(candidateZxid: bigint): boolean {
    const { volume, lostZxid } = this.#context;
    if (!volume.isIncomplete && lostZxid !== undefined && candidateZxid < lostZxid) return true;
    const hasData = (heard: Heard): boolean => heard.isIncomplete && heard.standing.lastZxid > 0n;
    return [...this.#heard.values()].some(
      (heard) => this.#isSurvivor(heard) || (candidateZxid === 0n && hasData(heard)),
    );
  }

  /** Whether a voter that has not answered yet may still lead alone after its recovery. */
  #awaitsSurvivor(): boolean {
    const { volume, configs, voters, sid, nowMs } = this.#context;
    this.#startedAtMs ??= nowMs;
    if (configs.isChangeable || volume.branch?.origin?.cause !== "recovery") return false;
    const areAllHeard = voters.sids.every((one) => one === sid || this.#present(one) !== undefined);
    return !areAllHeard && nowMs - this.#startedAtMs < SURVIVOR_WAIT_MS;
  }

  /** Whether a recovered server leads this history alone, while this server counts as a voter. */
  #isSurvivor({ standing: { historyId, branch }, state }: Heard): boolean {
    const { volume, configs, sid } = this.#context;
    if (configs.isChangeable || configs.isObserver(sid)) return false;
    const isRecovered = branch?.isAlone === true && branch.origin?.cause === "recovery";
    return isRecovered && state === PeerState.leading && historyId === volume.historyId;
  }

  /**
   * A short disk votes again if all voters are here, so that no absent one has more, and the
   * complete ones cannot restore it. The longest short log goes first.
   */
  #regainVote(): boolean {
    const { volume, history, voters, sid, lostZxid } = this.#context;
    if (volume.isShort !== true || lostZxid === undefined) return false;
    const isWaiting = (heard: Heard | undefined): boolean =>
      heard?.state === PeerState.looking &&
      this.#isCompatible(heard) &&
      !(heard.isIncomplete && heard.standing.lastZxid > history.last);
    const isWhole = (heard: Heard): boolean => !heard.isIncomplete;
    const isHeld = voters.sids.some(
      (one) => (this.#heard.get(one)?.standing.lastZxid ?? 0n) >= lostZxid,
    );
    const areAllHere = voters.sids.every((one) => one === sid || isWaiting(this.#present(one)));
    if (!areAllHere || (isHeld && this.#isQuorum(isWhole, false))) return false;
    if (isHeld) voteForHolder(this.#context, lostZxid);
    else acceptShortLog(this.#context, lostZxid);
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
    const own = standingOf(this.#context);
    const isAble = (heard: Heard): boolean =>
      heard.standing.lastZxid >= committedZxid &&
      this.#isCompatible(heard) &&
      !outranks(own, heard.standing);
    return sinceMs < 2 * timing.rebroadcastMinMs || this.#isQuorum(isAble, false);
  }

  #present(sid: bigint): Heard | undefined {
    const heard = this.#heard.get(sid);
    return heard?.isDoubtful === true ? undefined : heard;
  }

  #isCompatible({ standing, state }: Heard): boolean {
    const own = standingOf(this.#context);
    return state === PeerState.looking ? mayVoteTogether(own, standing) : mayFollow(own, standing);
  }

  #isQuorum(counts: (heard: Heard) => boolean, withOwn: boolean): boolean {
    const { sid, configs } = this.#context;
    let mask = withOwn ? configs.electors.bit(sid) : 0;
    for (const [voter, heard] of this.#heard)
      if (heard.isDoubtful !== true && counts(heard)) mask |= configs.electors.bit(voter);
    return configs.electors.isQuorum(mask, "election");
  }
}
