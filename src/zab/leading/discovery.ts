/**
 * Discovery, the first half of a leader's way into service. A quorum of voters reports which epochs
 * they have accepted. The leader chooses a higher epoch and accepts it itself, then a quorum
 * acknowledges it. Only one leader can win a quorum for an epoch.
 */
import { assert } from "../../base/index.ts";
import { PacketType, encodeLeaderInfo, makeZxid, zxidEpoch } from "../../wire/index.ts";
import type { Standing } from "../../wire/index.ts";
import { nameHistory, reportedStanding, tagEpoch } from "../branches/naming.ts";
import { acceptEpoch, type PeerContext } from "../peer-context.ts";
import { sharesKey } from "../session-key.ts";
import type { Learner } from "./learner-table.ts";

/** The highest epoch: epochs are stored as int32. */
export const EPOCH_MAX = 0x7fffffff;

/**
 * How many epochs a voter may be ahead of this server, or of a restore that is made now. Each epoch
 * takes an election, so this is 12 days at one election a second. A higher claim is not believed,
 * because the epochs would soon be used up.
 */
export const EPOCH_JUMP_MAX = 2 ** 20;

/** Sends LEADERINFO, which names the epoch, to a learner. */
export function sendEpoch(learner: Learner, epoch: number, context: PeerContext): void {
  const { outbox, volume, frameLimits, hasServed, contact, timing } = context;
  const confirms = hasServed ? contact.confirmedAtMs !== Infinity : timing.electionTimeoutMs > 0;
  learner.stage = "informed";
  const body = encodeLeaderInfo({
    takesProgress: true,
    hasSessionKeys: sharesKey(context),
    movesLoggedSince: context.movesLoggedSince,
    unconfirmedPings: confirms ? 0 : undefined,
    ensembleId: volume.record.ensembleId ?? undefined,
    frameBytesMax: frameLimits.advertised,
    leastFrameBytes: frameLimits.advertisedMin,
    ...context.features.inForce,
    historyId: volume.record.historyId,
    fenced: volume.record.fenced,
    memoryLimits: context.memoryLimits.advertised(context.voters),
    ...reportedStanding(context),
  });
  outbox.send(learner.link, PacketType.leaderInfo, makeZxid(epoch, 0), body);
  outbox.pending.events.push({ kind: "learner-admitted", link: learner.link, sid: learner.sid });
}

export class Discovery {
  readonly #context: PeerContext;
  /** currentEpoch and last zxid at the election: no follower in the quorum may be ahead of them. */
  readonly #initial: { readonly epoch: number; readonly zxid: bigint };
  /** Invariant: it is chosen once, above each epoch that a voter of the quorum has accepted. */
  #epoch = 0;
  /** Whether this server has durably accepted the epoch, so that it may be sent to learners. */
  #isAccepted = false;
  /** The highest epoch that a voter counted in `#votes` has accepted. */
  #acceptedEpochMax: number;
  /** Voters that reported their accepted epoch; later, those that accepted the chosen one. */
  #votes: number;
  /** What the voters that choose the epoch reported about their histories. */
  readonly #standings = new Map<bigint, Standing>();

  constructor(context: PeerContext) {
    this.#context = context;
    this.#initial = { epoch: context.currentEpoch, zxid: context.history.last };
    this.#votes = context.voters.bit(context.sid);
    // The newest configuration was made in some epoch; any leader under it needs a later one.
    const membershipEpoch = zxidEpoch(context.configs.newest.version);
    this.#acceptedEpochMax = Math.max(context.acceptedEpoch, context.shownEpoch, membershipEpoch);
    this.#chooseEpoch();
  }

  /** The new epoch; 0 until it is chosen. */
  get epoch(): number {
    return this.#epoch;
  }

  /** Whether there is no epoch left to choose. */
  get isExhausted(): boolean {
    return this.#acceptedEpochMax >= EPOCH_MAX;
  }

  /** Once the epoch is chosen: voters that accepted it and were not ahead when they did. */
  get votes(): number {
    return this.#votes;
  }

  /** Whether a quorum has accepted the epoch. */
  get isDone(): boolean {
    return this.#isAccepted && this.#context.voters.isQuorum(this.#votes, "epoch");
  }

  /** Notes that this server has durably accepted the epoch. */
  confirmAccepted(): void {
    assert(this.#epoch === this.#context.acceptedEpoch, "a leader accepts only its own epoch");
    this.#isAccepted = true;
  }

  /** Sends the epoch to a learner if this server has accepted it and the learner is identified. */
  inform(learner: Learner): void {
    if (this.#isAccepted && learner.stage === "identified") {
      sendEpoch(learner, this.#epoch, this.#context);
    }
  }

  /** Notes which epoch a voter has accepted; call before the new epoch is chosen. */
  receiveAccepted(learner: Learner, acceptedEpoch: number): void {
    this.#acceptedEpochMax = Math.max(this.#acceptedEpochMax, acceptedEpoch);
    this.#votes |= this.#context.voters.bit(learner.sid);
    if (learner.standing !== undefined) this.#standings.set(learner.sid, learner.standing);
    this.#chooseEpoch();
  }

  /** Whether a learner can have accepted this epoch, as far as this server knows. */
  isPlausible(acceptedEpoch: number): boolean {
    const known = Math.max(this.#acceptedEpochMax, this.#epoch, this.#context.epochFloor());
    return acceptedEpoch <= known + EPOCH_JUMP_MAX;
  }

  /**
   * Drops the vote of a voter that has lost its promise. Either the voter reports an incomplete
   * disk, or it reports a lower epoch than it had accepted.
   */
  forget(sid: bigint): void {
    if (this.#epoch !== 0) this.#votes &= ~this.#context.voters.bit(sid);
  }

  /** Counts a voter that accepts the epoch; returns false if it is ahead of this leader. */
  receiveAck(learner: Learner, currentEpoch: number): boolean {
    const { epoch, zxid } = this.#initial;
    // The start of the next epoch only asks for a snapshot.
    const hasMore = learner.lastZxid > zxid && learner.lastZxid !== makeZxid(this.#epoch + 1, 0);
    const isAhead = currentEpoch > epoch || (currentEpoch === epoch && hasMore);
    if (!isAhead) this.#votes |= this.#context.voters.bit(learner.sid);
    return !isAhead;
  }

  #chooseEpoch(): void {
    const { voters, sid } = this.#context;
    if (this.#epoch !== 0 || !voters.isQuorum(this.#votes, "epoch")) return;
    if (this.isExhausted) return;
    this.#epoch = 1 + this.#acceptedEpochMax;
    assert(this.#epoch > this.#context.acceptedEpoch, "a server leads each epoch at most once");
    tagEpoch(this.#context, this.#epoch);
    nameHistory(this.#context, this.#votes, this.#standings);
    this.#votes = voters.bit(sid);
    acceptEpoch(this.#context, this.#epoch);
  }
}
