/**
 * Fast leader election (ZooKeeper 3.9 `FastLeaderElection`) as a state machine. Servers that look
 * for a leader exchange votes in numbered rounds and change to better ones. The round is decided
 * when a quorum has voted alike and no better vote arrives for a moment. A server that comes late
 * learns of an existing leader from a quorum of servers that already follow it.
 *
 * The election only chooses a candidate. Discovery ensures that there is one leader per epoch,
 * because a leader must win a quorum for its epoch there.
 */
import { assert } from "../../base/index.ts";
import { PeerState, formatHex, NO_VOTE, type Notification } from "../../wire/index.ts";
import { reportedStanding } from "../branches/naming.ts";
import type { OtherVoters } from "../branches/other-voters.ts";
import { EPOCH_MAX } from "../leading/discovery.ts";
import type { PeerContext, Successor } from "../peer-context.ts";
import type { Voters } from "../quorum.ts";
import { canLead } from "./restraints.ts";
import { isAhead, isBetter, isSameProposal, voteOf, type Candidate, type Vote } from "./vote.ts";

/** The zxid in votes of a server with an incomplete disk: its vote does not count. */
export const UNINITIALISED_ZXID = -1n;

/**
 * The highest round that is believed. Rounds are int64, and a server adopts any higher round that
 * it hears of. After the last one there would be no next round.
 */
const ROUND_MAX = 2n ** 62n;

/** What ZooKeeper servers report as their round if a reconfiguration has named their leader. */
const NO_ROUND = -1n;

/** The pause between repeated votes grows to at most so many times its first length. */
const PAUSE_GROWTH_MAX = 5;

/** Milliseconds between switches of the set of candidates, while a configuration is proposed. */
const TURN_MS = 2000;

/**
 * Whether a server can have sent this vote. Its zxid and epoch need not match: after a forged vote
 * has won an election, the settled servers report it with their true epoch. ZooKeeper reports the
 * epoch -1 for an uninitialised disk, and for a named leader until that has an epoch.
 */
function isPlausible({ zxid, peerEpoch, electionEpoch, state }: Vote): boolean {
  const roundMin = state === PeerState.looking ? 0n : NO_ROUND;
  const isRound = electionEpoch >= roundMin && electionEpoch <= ROUND_MAX;
  const epochMin = zxid === UNINITIALISED_ZXID || electionEpoch === NO_ROUND ? -1n : 0n;
  const isEpoch = peerEpoch >= epochMin && peerEpoch <= BigInt(EPOCH_MAX);
  return isRound && isEpoch && zxid >= UNINITIALISED_ZXID;
}

const nobody: Candidate = { leader: NO_VOTE, zxid: NO_VOTE, peerEpoch: NO_VOTE };

/** One server's part in elections; the object is reused for each election. */
export class Election {
  readonly #context: PeerContext;
  readonly #others: OtherVoters;
  /** The round (ZooKeeper's logicalclock). */
  #round = 0n;
  #initial: Candidate = nobody;
  #proposal: Candidate = nobody;
  /** This server's own history, and the server that a leadership transfer asked to vote for. */
  #own: Candidate = nobody;
  #wanted: Successor | undefined;
  /** Whether this server stood for election when the round began. */
  #stands = true;
  /** Votes of this round, by voter. */
  #votes = new Map<bigint, Vote>();
  /** Votes of servers that are no longer looking, from any round. */
  #settled = new Map<bigint, Vote>();
  /** Voters that reported in this election that their votes do not count, as a mask. */
  #missed = 0;
  #winner: Vote | undefined;
  /**
   * Voters whose agreement decides at once, including those of a proposed configuration. The latter
   * do not count for the quorum. But they may know that their configuration is in force, and that
   * there is a leader already.
   */
  #expected: readonly bigint[] = [];
  #decideAtMs: number | undefined;
  #rebroadcastMs = 0;
  #rebroadcastAtMs = 0;
  /**
   * Whether only voters of the configuration in force may be elected, because other servers may
   * know no newer one.
   */
  #isNarrow = false;
  #turnAtMs = 0;
  #nowMs = 0;

  constructor(context: PeerContext, others: OtherVoters) {
    this.#context = context;
    this.#others = others;
  }

  /** The voters of the configuration in force and of a proposed one. */
  #voters(): Voters {
    return this.#context.configs.voters;
  }

  /** True for the `#voters`, and for the voters of a proposal that this server has heard of. */
  #isKnown(sid: bigint): boolean {
    const { voters, heardVoters } = this.#context.configs;
    return voters.has(sid) || heardVoters?.has(sid) === true;
  }

  get round(): bigint {
    return this.#round;
  }

  /** The decision of the current round, once there is one. */
  get winner(): Vote | undefined {
    return this.#winner;
  }

  /** The other voters whose votes do not count, if there is no quorum without them; else none. */
  get votersMissed(): readonly bigint[] {
    const { sid, configs } = this.#context;
    const voters = configs.electors;
    const isOwnMissed = this.#initial.zxid === UNINITIALISED_ZXID;
    const missed = this.#missed | (isOwnMissed ? voters.bit(sid) : 0);
    if (voters.isQuorum(voters.others(missed), "election")) return [];
    return voters.sids.filter((voter) => (voters.bit(voter) & missed) !== 0 && voter !== sid);
  }

  /**
   * Begins a new round with a vote for this server. The vote is for nobody if this server has no
   * vote or does not stand. After a leadership transfer the vote is for the successor, unless this
   * server has a longer history.
   */
  start(own: Candidate, nowMs: number, successor?: Successor): void {
    const { voters, electors } = this.#context.configs;
    this.#nowMs = nowMs;
    this.#own = own;
    this.#wanted = successor === undefined || isAhead(own, successor) ? undefined : successor;
    const live = voters.sids.filter((sid) => !this.#context.electionTimeout.isDeposed(sid, nowMs));
    this.#expected = this.#wanted?.voters.filter((voter) => electors.has(voter)) ?? live;
    this.#settled.clear();
    this.#missed = 0;
    // A proposed voter that won and is still only proposed found no quorum, and may never find one.
    this.#isNarrow = this.#winner !== undefined && !electors.has(this.#winner.leader);
    this.#winner = undefined;
    this.#rebroadcastMs = this.#context.timing.rebroadcastMinMs;
    this.#turnAtMs = nowMs + TURN_MS;
    this.#beginRound();
  }

  /** Handles a vote; call only while looking. */
  receive(from: bigint, notification: Notification, nowMs: number): void {
    this.#nowMs = nowMs;
    if (this.#winner !== undefined) return;
    if (this.#voters().has(from)) this.#hear(notification.proposedConfig ?? null);
    if (!this.#isKnown(from) || notification.suspectsLeader === true) {
      this.answer(from);
      return;
    }
    const vote = voteOf(notification);
    if (!this.#isKnown(vote.leader)) {
      // A voter that does not stand has to hear of a candidate before it can vote.
      const isAsking = vote.leader === NO_VOTE && vote.state === PeerState.looking;
      if (isAsking && this.#hasCandidate()) this.answer(from);
      return;
    }
    if (!isPlausible(vote)) {
      this.#context.outbox.pending.events.push({ kind: "odd-vote", from });
      return;
    }
    if (vote.state === PeerState.looking) this.#receiveLooking(from, vote);
    else if (vote.state === PeerState.observing) return;
    else if (notification.isJoining !== true || !this.#others.shuns(vote, this.#own))
      this.#receiveSettled(from, vote, notification.isJoining === true);
  }

  tick(nowMs: number): void {
    this.#nowMs = nowMs;
    if (this.#winner !== undefined) return;
    if (this.#decideAtMs !== undefined && nowMs >= this.#decideAtMs) {
      this.#decide(this.#ownVote());
      return;
    }
    const { timing, configs } = this.#context;
    const isChanging = configs.lastSeen !== undefined || configs.heardVoters !== undefined;
    if (isChanging && nowMs >= this.#turnAtMs) this.#turn();
    else if (this.#mayStand() !== this.#stands || this.#isCandidateOut()) this.#beginRound();
    else this.#reconsider();
    if (nowMs < this.#rebroadcastAtMs) return;
    // Keep resending: only a vote redials a peer, and nobody announces a missed decision.
    const maxMs = Math.min(timing.rebroadcastMaxMs, timing.rebroadcastMinMs * PAUSE_GROWTH_MAX);
    this.#rebroadcastMs = Math.min(this.#rebroadcastMs * 2, maxMs);
    this.#broadcast();
  }

  answer(to: bigint): void {
    this.reply(to, PeerState.looking, this.#ownVote());
  }

  /** Sends `to` this server's view of who leads. */
  reply(to: bigint, state: PeerState, vote: Omit<Vote, "state">): void {
    const { outbox, configs, volume, timing } = this.#context;
    const { ensembleId, isIdSettled } = volume.record;
    outbox.pending.notifications.push({
      to,
      notification: {
        state,
        leader: vote.leader,
        zxid: vote.zxid,
        electionEpoch: vote.electionEpoch,
        peerEpoch: vote.peerEpoch,
        config: configs.active.unprovenText ?? configs.active.text,
        ...(isIdSettled && ensembleId !== null ? { ensembleId } : {}),
        ...(configs.lastSeen === undefined ? {} : { proposedConfig: configs.lastSeen.text }),
        ...(vote.suspectsLeader === true ? { suspectsLeader: true } : {}),
        ...(vote.isMutual === true ? { isMutual: true } : {}),
        ...(vote.isJoining === true ? { isJoining: true } : {}),
        ...(timing.electionTimeoutMs > 0 ? { hasLeases: true } : {}),
        ...reportedStanding(this.#context),
      },
    });
  }

  #hear(proposedConfig: string | null): void {
    if (!this.#context.configs.hear(proposedConfig)) return;
    this.#turnAtMs = this.#nowMs + TURN_MS;
    // The candidate may be from an earlier proposal, and its address is gone with that.
    const { leader } = this.#proposal;
    if (leader !== NO_VOTE && !this.#isKnown(leader)) this.#beginRound();
  }

  #receiveLooking(from: bigint, vote: Vote): void {
    const bit = this.#context.configs.electors.bit(from);
    if (vote.zxid === UNINITIALISED_ZXID && vote.leader === from) this.#missed |= bit;
    else this.#missed &= ~bit;
    if (this.#initial.zxid === UNINITIALISED_ZXID || vote.zxid === UNINITIALISED_ZXID) return;
    if (vote.electionEpoch < this.#round) {
      this.#receiveEarlier(from, vote);
      return;
    }
    if (vote.electionEpoch > this.#round) {
      this.#round = vote.electionEpoch;
      this.#votes.clear();
      this.#propose(this.#isBetter(vote, this.#initial) ? vote : this.#initial);
    } else if (this.#isBetter(vote, this.#proposal)) {
      this.#propose(vote);
    }
    this.#votes.set(from, vote);
    this.#checkQuorum();
  }

  /** Brings a voter from an earlier round into this one. */
  #receiveEarlier(from: bigint, vote: Vote): void {
    // Voters reply to every vote from a non-voter. Replying back would loop forever.
    if (!this.#voters().has(this.#context.sid)) return;
    if (this.#hasCandidate()) this.answer(from);
    else if (this.#isBetter(vote, this.#proposal)) this.#propose(vote);
  }

  #receiveSettled(from: bigint, vote: Vote, isJoining: boolean): void {
    if (vote.electionEpoch === this.#round) {
      this.#votes.set(from, vote);
      if (this.#isElected(this.#votes, vote) || this.#hasTakenOver(from, vote)) {
        this.#decide(vote);
        return;
      }
    }
    this.#settled.set(from, vote);
    // A winner may have lost one of its voters, and wait for a quorum that this server completes.
    const withOwn =
      isJoining && from === vote.leader && canLead(this.#context) && this.#mayLead(from);
    if (!this.#isElected(this.#settled, vote, withOwn)) return;
    if (vote.electionEpoch !== NO_ROUND) this.#round = vote.electionEpoch;
    this.#decide(vote);
  }

  /**
   * True if the target of a leadership transfer reports that it leads. A voter that is late needs
   * no quorum to confirm this, because the former leader may have stopped and can no longer answer.
   */
  #hasTakenOver(from: bigint, { state, leader }: Vote): boolean {
    return from === this.#wanted?.leader && leader === from && state === PeerState.leading;
  }

  /** Whether a quorum of `votes` names the leader of `vote`, and that server claims to lead. */
  #isElected(votes: ReadonlyMap<bigint, Vote>, vote: Vote, withOwn = false): boolean {
    const { sid, configs } = this.#context;
    const voters = configs.electors;
    let mask = withOwn ? voters.bit(sid) : 0;
    for (const [voter, other] of votes) {
      const same =
        other.state === PeerState.looking
          ? isSameProposal(other, vote)
          : other.leader === vote.leader && other.peerEpoch === vote.peerEpoch;
      if (same) mask |= voters.bit(voter);
    }
    if (!voters.isQuorum(mask, "election")) return false;
    if (vote.leader === sid) return this.#stands && this.#round === vote.electionEpoch;
    return votes.get(vote.leader)?.state === PeerState.leading;
  }

  /** Whether this server is a voter and has a candidate to vote for. */
  #hasCandidate(): boolean {
    return this.#voters().has(this.#context.sid) && this.#proposal.leader !== NO_VOTE;
  }

  /**
   * Whether `a` makes a better leader than `b`. A server that may not lead is never better. A voter
   * that does not stand still votes for no history shorter than its own.
   */
  #isBetter(a: Candidate, b: Candidate): boolean {
    if (!this.#mayLead(a.leader)) return false;
    const isBound = !this.#stands && this.#voters().has(this.#context.sid);
    if (isBound && isAhead(this.#own, a)) return false;
    return isBetter(a, b) || !this.#mayLead(b.leader);
  }

  /**
   * Switches to the other set of candidates. ZooKeeper servers that lack the proposed configuration
   * accept no vote for its new voters, one of which may have the highest id among equals. But a new
   * voter may be needed as leader, because it may have the longest history.
   */
  #turn(): void {
    this.#isNarrow = !this.#isNarrow;
    this.#turnAtMs = this.#nowMs + TURN_MS;
    this.#beginRound();
  }

  #beginRound(): void {
    // Wraps, so that a faulty or hostile server cannot end all elections by raising the round.
    this.#round = this.#round < ROUND_MAX ? this.#round + 1n : 1n;
    this.#stands = this.#mayStand();
    this.#initial = this.#initialVote();
    this.#votes.clear();
    this.#propose(this.#initial);
    this.#checkQuorum();
  }

  #initialVote(): Candidate {
    const { sid } = this.#context;
    if (!this.#voters().has(sid)) return nobody;
    if (this.#own.zxid === UNINITIALISED_ZXID) return this.#own;
    const first = this.#wanted ?? this.#own;
    return first.leader === sid && !this.#stands ? nobody : first;
  }

  #mayStand(): boolean {
    return canLead(this.#context) && this.#others.ruleAgainstStanding === undefined;
  }

  /** Whether this server's candidate has turned out to be on another branch. */
  #isCandidateOut(): boolean {
    const { leader } = this.#proposal;
    return leader !== this.#initial.leader && !this.#others.mayElect(leader);
  }

  /** Changes to a candidate that could not be elected when its vote arrived. */
  #reconsider(): void {
    const better = [...this.#votes.values()].find(
      (vote) => vote.state === PeerState.looking && this.#isBetter(vote, this.#proposal),
    );
    if (better === undefined) return;
    this.#propose(better);
    this.#checkQuorum();
  }

  #mayLead(sid: bigint): boolean {
    if (sid === this.#context.sid ? !this.#stands : !this.#others.mayElect(sid)) return false;
    const { voters, electors, heardVoters } = this.#context.configs;
    if (this.#isNarrow) return electors.mayLead(sid);
    return voters.mayLead(sid) || heardVoters?.mayLead(sid) === true;
  }

  #ownVote(): Vote {
    return { ...this.#proposal, electionEpoch: this.#round, state: PeerState.looking };
  }

  #propose(candidate: Candidate): void {
    this.#proposal = {
      leader: candidate.leader,
      zxid: candidate.zxid,
      peerEpoch: candidate.peerEpoch,
    };
    this.#decideAtMs = undefined;
    const { sid, volume } = this.#context;
    if (this.#voters().has(sid)) {
      const counts = candidate.zxid !== UNINITIALISED_ZXID;
      assert(volume.isComplete || !counts, "an incomplete disk casts no vote that counts");
      this.#votes.set(sid, this.#ownVote());
    }
    this.#broadcast();
  }

  #broadcast(): void {
    const { sid } = this.#context;
    const vote = this.#ownVote();
    for (const voter of this.#withHeard(this.#voters().sids)) {
      if (voter !== sid) this.reply(voter, PeerState.looking, vote);
    }
    this.#rebroadcastAtMs = this.#nowMs + this.#rebroadcastMs;
  }

  /** Decides at once if all expected voters agree, or after a pause if a quorum does. */
  #checkQuorum(): void {
    const { timing, configs } = this.#context;
    const voters = configs.electors;
    const own = this.#ownVote();
    if (own.zxid === UNINITIALISED_ZXID || !this.#mayLead(own.leader)) return;
    let mask = 0;
    for (const [voter, vote] of this.#votes) {
      if (isSameProposal(vote, own)) mask |= voters.bit(voter);
    }
    if (!voters.isQuorum(mask, "election")) {
      this.#decideAtMs = undefined;
    } else if (this.#withHeard(this.#expected).every((voter) => this.#agrees(voter, own))) {
      this.#decide(own);
    } else {
      this.#decideAtMs ??= this.#nowMs + timing.finalizeWaitMs;
    }
  }

  #withHeard(sids: readonly bigint[]): bigint[] {
    return [...new Set([...sids, ...(this.#context.configs.heardVoters?.sids ?? [])])];
  }

  #agrees(voter: bigint, own: Vote): boolean {
    const vote = this.#votes.get(voter);
    return vote !== undefined && isSameProposal(vote, own);
  }

  #decide(vote: Vote): void {
    this.#winner = vote;
    this.#decideAtMs = undefined;
    this.#context.logger.info("Election decided", {
      leader: vote.leader,
      zxid: formatHex(vote.zxid),
      round: this.#round,
    });
  }
}
