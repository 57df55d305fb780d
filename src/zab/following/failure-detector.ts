/**
 * Detects a failed leader well before `syncLimit` (decision 0035). A learner that misses its leader
 * keeps following, and asks the voters. It leaves only if a quorum misses the leader too, as in
 * Raft's pre-vote. A wrong verdict costs an election, but never affects safety.
 */
import { Fifo } from "../../base/index.ts";
import { PeerState } from "../../wire/index.ts";
import type { Notification, ServerExtensions } from "../../wire/index.ts";
import { hasVote, type PeerContext } from "../peer-context.ts";
import { HEARTBEAT_MS } from "../peer-options.ts";

/** How long a pre-vote counts. Its sender repeats it with each heartbeat interval. */
const PRE_VOTE_TTL_MS = 3 * HEARTBEAT_MS;

export class FailureDetector {
  readonly #context: PeerContext;
  readonly #leader: bigint;
  /** When each voter last reported that it misses or has left the leader. */
  readonly #preVotes = new Map<bigint, { readonly atMs: number; readonly counts: boolean }>();
  /** Arrival times of the PINGs whose answers are unconfirmed. */
  readonly #pingTimes = new Fifo<number>();
  #isLeaderIsolated = false;
  /** Whether this server's disk could take part in an election. */
  #canElect = true;
  #silentMs = 0;
  #tickedAtMs: number;
  #askedAtMs = -Infinity;

  constructor(context: PeerContext, leader: bigint) {
    this.#context = context;
    this.#leader = leader;
    this.#tickedAtMs = context.nowMs;
  }

  get timeoutMs(): number {
    return this.#context.electionTimeout.at(this.#context.nowMs, this.#context.hasServed);
  }

  get suspectsLeader(): boolean {
    return this.#silentMs >= this.timeoutMs;
  }

  /** Whether this server and a quorum of voters miss the leader. */
  get hasLeaderFailed(): boolean {
    if (!this.suspectsLeader) return false;
    const { sid, configs, volume } = this.#context;
    let mask = volume.isComplete && this.#canElect ? configs.electors.bit(sid) : 0;
    for (const [voter, { counts }] of this.#preVotes) {
      if (counts && this.hasPreVoteOf(voter)) mask |= configs.electors.bit(voter);
    }
    return configs.electors.isQuorum(mask, "election");
  }

  hasPreVoteOf(voter: bigint): boolean {
    return this.#context.nowMs - (this.#preVotes.get(voter)?.atMs ?? -Infinity) <= PRE_VOTE_TTL_MS;
  }

  /** @param expectsInput whether a healthy leader would not be silent now. */
  tick(expectsInput: boolean): void {
    const { nowMs, contact, hasServed, probeDisk } = this.#context;
    // A longer gap between two ticks is this server's own stall.
    const elapsedMs = Math.min(nowMs - this.#tickedAtMs, HEARTBEAT_MS);
    this.#tickedAtMs = nowMs;
    this.#silentMs = expectsInput ? this.#silentMs + elapsedMs : 0;
    contact.isIsolated = this.suspectsLeader;
    // The probe begins early, so that it does not delay a failover.
    if (hasServed && this.#silentMs >= this.timeoutMs / 2 && hasVote(this.#context))
      this.#canElect = probeDisk();
  }

  /** Returns the voters that are due to receive this server's pre-vote. */
  takeVotersToAsk(): readonly bigint[] {
    const { sid, nowMs, configs, hasServed } = this.#context;
    if (this.#silentMs < this.timeoutMs / 2 || nowMs - this.#askedAtMs < HEARTBEAT_MS) return [];
    // A joining learner gets no heartbeats, so it probes the leader before it suspects it.
    const voters = configs.electors.sids.filter((voter) =>
      voter === this.#leader ? !hasServed : voter !== sid && this.suspectsLeader && this.#canElect,
    );
    if (voters.length > 0) this.#askedAtMs = nowMs;
    return voters;
  }

  /** Notes input from the leader. A leader that sends but hears no quorum is as good as silent. */
  heard(): void {
    if (!this.#isLeaderIsolated) this.#silentMs = 0;
  }

  receivePing({ unconfirmedPings, isIsolated = false }: ServerExtensions): void {
    const { nowMs, contact } = this.#context;
    if (contact.confirmedAtMs === Infinity) return;
    this.#pingTimes.push(nowMs);
    if (unconfirmedPings === undefined) return;
    while (this.#pingTimes.length > Math.max(1, unconfirmedPings)) {
      contact.confirmedAtMs = this.#pingTimes.shift() ?? nowMs;
    }
    // The leader took two intervals to notice.
    if (isIsolated !== this.#isLeaderIsolated) this.#silentMs = isIsolated ? 2 * HEARTBEAT_MS : 0;
    this.#isLeaderIsolated = isIsolated;
  }

  /** @param round the round in which the leader was elected. */
  receiveVote(from: bigint, vote: Notification, round: bigint): void {
    const { state, leader, zxid, suspectsLeader, electionEpoch } = vote;
    const isLeading = from === this.#leader && state === PeerState.leading;
    if (isLeading && !this.#context.hasServed) this.heard();
    const hasLeft =
      state === PeerState.looking || (leader !== this.#leader && electionEpoch >= round);
    // A voter with an incomplete disk could not help to elect a successor.
    const canVote = state !== PeerState.observing && zxid !== -1n && this.#context.voters.has(from);
    if (canVote && (hasLeft || suspectsLeader === true)) {
      if (!this.hasPreVoteOf(from)) this.#askedAtMs = -Infinity;
      // An election needs both directions of the link.
      const counts = hasLeft || vote.isMutual === true;
      this.#preVotes.set(from, { atMs: this.#context.nowMs, counts });
    } else this.#preVotes.delete(from);
  }
}
