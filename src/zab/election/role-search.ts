/**
 * Finds a server's next role: by an election, or without one if the last leader has handed over or
 * a reconfiguration has named the next leader.
 */
import { assert, extendStreak, type Streak } from "../../base/index.ts";
import { PeerState, capabilitiesOf, type Notification } from "../../wire/index.ts";
import { OtherVoters } from "../branches/other-voters.ts";
import { identityConflict } from "../ensemble-identity.ts";
import { hasVote, observerPauseMs } from "../peer-context.ts";
import type { PeerContext, Rejection, Successor } from "../peer-context.ts";
import { EarlyVotes } from "./early-votes.ts";
import { Election, UNINITIALISED_ZXID } from "./election.ts";
import { canLead, findOwnRule, restraintOf, restraintOfEmptyDisk } from "./restraints.ts";
import type { Restraint, Rule } from "./restraints.ts";
import type { Candidate, Vote } from "./vote.ts";

/**
 * A server backs off after this many consecutive rejections of its leader, or identical join
 * failures. Retries would otherwise flood its own log and the leader's.
 */
const QUICK_REJECTIONS_MAX = 3;

/** Consecutive roles that ended before they served. */
export interface FailedJoins extends Streak {
  /** The leader of the last one, which may be this server. */
  readonly leader: bigint;
}

export class RoleSearch {
  readonly #context: PeerContext;
  readonly #election: Election;
  readonly #others: OtherVoters;
  readonly #early = new EarlyVotes();
  /** Servers that have begun a later round, or have another leader, since the last search. */
  readonly #defectors = new Set<bigint>();
  readonly #askers = new Set<bigint>();
  #isElecting = false;
  /** The server that the last leader wants to be elected next. */
  #successor: Successor | undefined;
  /** The next leader by a reconfiguration, without an election. */
  #designated: bigint | undefined;
  /** The earliest time of the next election. */
  #beginAtMs = 0;
  #tickedAtMs = 0;
  #failedJoinCount = 0;
  /** The result of the last search. */
  #found = { leader: 0n, atMs: 0, hasClaimed: false };
  #failedJoins: FailedJoins | undefined;
  /** The last vote since this server has served that did not count, and had newer members. */
  #outsider: { readonly from: bigint; readonly version: bigint } | undefined;

  constructor(context: PeerContext) {
    this.#context = context;
    this.#others = new OtherVoters(context);
    this.#election = new Election(context, this.#others);
  }

  /** Why this server cannot join, if another branch has a leader. */
  get rejection(): Rejection | undefined {
    const leader = this.#others.otherLeader?.sid;
    if (leader === undefined) return undefined;
    const reason = `Server ${leader} leads a diverged history. Run 'ensemble status' for options`;
    return { code: "other-branch", reason, leader };
  }

  /** What keeps this server from voting or standing. */
  get restraint(): Restraint | undefined {
    const rule = findOwnRule(this.#context) ?? this.#findElectionRule();
    if (rule !== "empty-disk" || !this.#isElecting) return restraintOf(rule);
    const { absent, seesNoLoss } = this.#others;
    const hasHeardAny = absent.length < this.#context.voters.sids.length - 1;
    return restraintOfEmptyDisk(absent, seesNoLoss && hasHeardAny);
  }

  /** Returns the rule that holds this voter back in the present election. */
  #findElectionRule(): Rule | undefined {
    if (!this.#isElecting || !hasVote(this.#context)) return undefined;
    const { ruleAgainstStanding, isOutranked } = this.#others;
    if (ruleAgainstStanding !== undefined) return ruleAgainstStanding;
    if (isOutranked) return "outranked";
    return this.#context.configs.active.unprovenText === undefined ? undefined : "unproven-members";
  }

  /** See `Peer.votersMissed`. */
  get votersMissed(): readonly bigint[] {
    return this.#isElecting && !this.#others.seesNoLoss ? this.#election.votersMissed : [];
  }

  get failedJoins(): FailedJoins | undefined {
    return this.#context.hasServed ? undefined : this.#failedJoins;
  }

  /** See `Peer.newerOutsider`. */
  get newerOutsider(): bigint | undefined {
    const { from, version = 0n } = this.#outsider ?? {};
    return version > this.#context.configs.active.version ? from : undefined;
  }

  /** Number of the newest election. */
  get round(): bigint {
    return this.#election.round;
  }

  /**
   * Whether a winner should give up before `initLimit`: voters have turned elsewhere, and the rest
   * are no quorum, or have not connected in time.
   *
   * @param present the voters that have connected, as a mask.
   */
  isAbandoned(present: number): boolean {
    const { sid, configs, timing, nowMs, electionTimeout } = this.#context;
    const { electors, voters } = configs;
    if (timing.electionTimeoutMs === 0 || this.#defectors.size === 0) return false;
    let gone = 0;
    for (const voter of this.#defectors) gone |= electors.bit(voter);
    if (!electors.isQuorum(electors.others(gone), "election")) return true;
    const isLate = nowMs - this.#found.atMs > 2 * electionTimeout.at(nowMs, false);
    if (gone === 0 || !isLate || voters.isQuorum(present, "epoch")) return false;
    electionTimeout.depose(sid, nowMs, false);
    return true;
  }

  /** Returns the observers that have asked during the election. They would ask again only later. */
  takeAskers(): bigint[] {
    const askers = [...this.#askers];
    this.#askers.clear();
    return askers;
  }

  /** Prepares the search after a role has ended. Call it while `hasServed` is still the role's. */
  prepare(reason: string, designated: bigint | undefined, successor: Successor | undefined): void {
    const { nowMs, observers, rejection, timing, hasServed, electionTimeout } = this.#context;
    const { leader, atMs, hasClaimed } = this.#found;
    const isRepeated = !hasServed && hasClaimed && this.#failedJoins?.error === reason;
    this.#failedJoins = hasServed
      ? undefined
      : { ...extendStreak(this.#failedJoins, reason, nowMs, atMs), leader };
    const isLost = successor === undefined && designated === undefined;
    const pauseMsMax = isLost ? observers.electionDelayMs : 0;
    this.#failedJoinCount = rejection !== undefined || isRepeated ? this.#failedJoinCount + 1 : 0;
    const backoffMs = this.#failedJoinCount > QUICK_REJECTIONS_MAX ? timing.tickMs : 0;
    this.#beginAtMs = nowMs + backoffMs + observerPauseMs(this.#context, pauseMsMax);
    const isUnjoined = !hasServed && hasVote(this.#context);
    const { failedWinners } = this.#others;
    failedWinners.roleEnded(hasServed);
    if (isUnjoined) failedWinners.noteWin(leader, this.round);
    if (isUnjoined || electionTimeout.isDeposed(leader, nowMs)) failedWinners.add(leader);
    this.#others.clear();
    if (hasServed) this.#outsider = undefined;
    this.#designated = designated;
    this.#successor = successor;
  }

  tick(): void {
    if (!this.#isElecting) return;
    const { nowMs } = this.#context;
    this.#others.failedWinners.elapse(nowMs - this.#tickedAtMs);
    this.#tickedAtMs = nowMs;
    this.#election.tick(nowMs);
  }

  /**
   * Handles a vote that arrives while this server has no role. A vote from another ensemble or
   * branch counts for nothing: it would elect a leader that its sender then refuses to follow.
   */
  receive(from: bigint, notification: Notification): void {
    const conflict = identityConflict(this.#context, notification.ensembleId);
    if (conflict !== undefined) {
      if (notification.state === PeerState.leading)
        this.#context.rejection = { code: "wrong-ensemble", reason: conflict, leader: from };
      return;
    }
    if (!this.#hear(from, notification)) return;
    this.#learn(notification.config);
    if (this.#isElecting) this.#count(from, notification);
    else this.keep(from, notification);
  }

  /** Handles a vote that does not count. Its sender may be anybody. */
  hearOutsider(from: bigint, { state, config, ensembleId }: Notification): void {
    const { configs, logger } = this.#context;
    const version = configs.versionIn(config);
    const own = configs.active.version;
    // Two servers that do not know each other must not answer each other forever.
    if (version < own && state === PeerState.looking) this.answer(from);
    if (version <= own || identityConflict(this.#context, ensembleId) !== undefined) return;
    if (this.newerOutsider === undefined)
      logger.warn("Ignoring a newer membership from a server that cannot be checked", { from });
    this.#outsider = { from, version };
  }

  /** Takes only the configuration of a vote, unless it is from another ensemble or branch. */
  learnFrom(vote: Notification): void {
    const isForeign = identityConflict(this.#context, vote.ensembleId) !== undefined;
    if (!isForeign && this.#others.isOfOwnBranch(vote)) this.#learn(vote.config);
  }

  /** Adopts a committed configuration, if it is newer. */
  #learn(config: string | null): void {
    if (!this.#context.configs.learn(config)) return;
    // Other voters count from now on, and the designated leader may not be one of them.
    this.#isElecting = false;
    this.#designated = undefined;
  }

  /**
   * Whether a vote of the leader that this server is joining shows that it has given up. One that
   * has not claimed the lead yet may be about to end its election, so it gets a tick for that.
   */
  hasSteppedDown({ state }: Notification, joinIdleMs: number): boolean {
    const { hasServed, timing } = this.#context;
    if (state !== PeerState.looking) return false;
    return joinIdleMs > timing.tickMs || (this.#found.hasClaimed && !hasServed);
  }

  /** Yields to another branch if an administrator authorised it. The disk must be idle. */
  yieldIfAuthorised(): void {
    if (this.#others.yieldIfAuthorised()) this.#isElecting = false;
  }

  /** A displaced machine has used this id, so the earlier votes may have been its own. */
  doubt(sid: bigint): void {
    this.#others.doubt(sid);
    this.#early.forget(sid);
  }

  /** Keeps a vote for the next election. */
  keep(from: bigint, notification: Notification): void {
    const { outbox, nowMs } = this.#context;
    if (identityConflict(this.#context, notification.ensembleId) === undefined) {
      this.#early.keep(from, notification, nowMs);
      const { state, electionEpoch, leader } = notification;
      const hasDefected =
        state === PeerState.looking
          ? electionEpoch > this.round
          : electionEpoch >= this.round && leader !== this.#found.leader;
      if (hasDefected) this.#defectors.add(from);
      else this.#defectors.delete(from);
    } else outbox.pending.events.push({ kind: "foreign-vote", from });
  }

  /** Sends this server's vote in the present election, if there is one. */
  answer(to: bigint): void {
    if (this.#isElecting) this.#election.answer(to);
  }

  /** Sends the vote that led to this server's role to a server that is looking for a leader. */
  reply(to: bigint, state: PeerState, vote: Omit<Vote, "state">): void {
    this.#election.reply(to, state, vote);
  }

  /**
   * Returns the leader to follow, which may be this server, or undefined if it is not known yet.
   *
   * @param isDiskIdle whether all that was given to the disk is durable.
   */
  advance(isDiskIdle: boolean): Candidate | undefined {
    const found = this.#find(isDiskIdle);
    if (found === undefined) return undefined;
    const { winner } = this.#election;
    const hasClaimed = found === winner && winner.state !== PeerState.looking;
    this.#found = { leader: found.leader, atMs: this.#context.nowMs, hasClaimed };
    this.#defectors.clear();
    return found;
  }

  #find(isDiskIdle: boolean): Candidate | undefined {
    if (!this.#isElecting) {
      if (!isDiskIdle || this.#context.nowMs < this.#beginAtMs) return undefined;
      const known = this.#takeDesignated() ?? this.#startElection();
      if (known !== undefined) return known;
    }
    const { winner } = this.#election;
    if (winner !== undefined) this.#isElecting = false;
    return winner;
  }

  #count(from: bigint, vote: Notification): void {
    const { configs, nowMs } = this.#context;
    if (capabilitiesOf(vote).isEnsemble && configs.isObserver(from)) this.#askers.add(from);
    this.#election.receive(from, vote, nowMs);
  }

  /** Notes the history of a vote's sender, and returns whether the vote counts. */
  #hear(from: bigint, notification: Notification): boolean {
    const { isOutranked } = this.#others;
    const counts = this.#others.hear(from, notification);
    if (this.#others.isOutranked !== isOutranked) this.#isElecting = false;
    return counts;
  }

  /** Returns the leader that a reconfiguration has named, if this server can accept it. */
  #takeDesignated(): Candidate | undefined {
    const { sid, history, currentEpoch } = this.#context;
    const leader = this.#designated;
    this.#designated = undefined;
    // A server that is out of reach or has an incomplete disk must not lead, even if designated.
    if (leader === undefined || (leader === sid && !canLead(this.#context))) return undefined;
    this.#early.clear();
    return { leader, zxid: history.last, peerEpoch: BigInt(currentEpoch) };
  }

  /** Starts an election, unless this server has no vote and knows the successor: returns that. */
  #startElection(): Successor | undefined {
    const { sid, history, currentEpoch, nowMs, timing, voters, volume } = this.#context;
    const successor = this.#successor;
    this.#successor = undefined;
    if (successor !== undefined && !hasVote(this.#context) && voters.has(successor.leader)) {
      // A server without a vote would hear how the election ends only after it asks again.
      return successor;
    }
    this.#isElecting = true;
    this.#tickedAtMs = nowMs;
    // Senders of older votes have repeated them since, if they are still looking.
    const early = this.#early.take(nowMs - timing.rebroadcastMinMs);
    const counted = early.filter(([from, vote]) => this.#others.hear(from, vote));
    // An incomplete disk may hold part of a history, which is no reason to elect its server.
    const zxid = volume.isComplete ? history.last : UNINITIALISED_ZXID;
    assert(this.#context.log.holds(history), "a vote claims exactly what is durable");
    const own = { leader: sid, zxid, peerEpoch: BigInt(currentEpoch) };
    const isOutranked = this.#others.isOutranked && volume.isComplete;
    this.#election.start(isOutranked ? { ...own, zxid: 0n, peerEpoch: 0n } : own, nowMs, successor);
    for (const [from, vote] of counted) this.#count(from, vote);
    return undefined;
  }
}
