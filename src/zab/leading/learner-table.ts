/**
 * The learners that are connected to a leader or observer master, and how far each has come. The
 * table knows who gets proposals and who is alive; its owner decides what to send to whom, and
 * when.
 */
import { assert, Fifo } from "../../base/index.ts";
import {
  JuteReader,
  PacketType,
  capabilitiesOf,
  zxidCounter,
  zxidEpoch,
} from "../../wire/index.ts";
import type { Capabilities, Ineligibility, LearnerHistory } from "../../wire/index.ts";
import type { KeySupport, QuorumPacket, SessionKeyState, Standing } from "../../wire/index.ts";
import type { PeerContext } from "../peer-context.ts";
import type { Voters } from "../quorum.ts";
import type { DropCause, LinkId, LogPlace } from "../ready.ts";

/** How far a learner has come, in this order. */
export type LearnerStage =
  | "connected"
  /** It has sent its id. */
  | "identified"
  /** It was sent the epoch. */
  | "informed"
  | "acked-epoch"
  /** It gets history and proposals. */
  | "syncing"
  | "acked-new-leader"
  | "synced";

/** One connected learner. */
export interface Learner {
  readonly link: LinkId;
  stage: LearnerStage;
  sid: bigint;
  /** The id that it has stated, if it is no member and stays `connected` until it is expected. */
  waitsAs: bigint | undefined;
  incarnation: string | undefined;
  /**
   * Whether it gets proposals; observers get only committed transactions. The configuration decides
   * whether it has a vote.
   */
  isFollower: boolean;
  /** Whether it reports an incomplete disk; it then counts for no quorum. */
  isIncomplete: boolean;
  /**
   * Newest zxid in its log: as it reported, and from `syncing` on as it results from what it was
   * sent.
   */
  lastZxid: bigint;
  /** Newest zxid that it has confirmed: followers have it on disk, observers have received it. */
  reachedZxid: bigint;
  /** Its place in the leader's log: "none" before the lookup, null if the log has nothing. */
  logPlace: LogPlace | null | "none" | "asked";
  /** How it is brought up to date. */
  method: "diff" | "snap";
  /** Whether the driver still streams history to it. Nothing is forwarded meanwhile. */
  isCatchingUp: boolean;
  /** Time of the last sign of life: a packet from it, or bytes that it read. */
  heardAtMs: number;
  /** PINGs sent to it that it has not answered. */
  pingsDue: number;
  /** Arrival times of its answers that no heartbeat has confirmed yet. */
  readonly answerTimes: Fifo<number>;
  /** The newest round whose PING it has answered; 0 for none. */
  roundAnswered: number;
  supports: Capabilities;
  /** Where its history ended when it connected; undefined if it did not report that. */
  history: LearnerHistory | undefined;
  /** Its branch, and what it knows to be committed; undefined if it did not report that. */
  standing: Standing | undefined;
  /** Whether it prefers missing transactions to a snapshot, however many they are. */
  wantsLog: boolean;
  isArchiver: boolean;
  /** The state of the session key that it was sent last. */
  sessionKey: SessionKeyState | undefined;
  /** What it has reported last about the session key. */
  keySupport: KeySupport | undefined;
  /** Whether it was asked to send no more requests, and whether it has confirmed that. */
  hold: "none" | "asked" | "holding";
  /** Why it should not lead, as it has reported in its HOLD. */
  ineligibility: Ineligibility | undefined;
}

/** Notes that a learner has confirmed everything up to `zxid`. */
export function noteReached(learner: Learner, zxid: bigint): void {
  if (zxid > learner.reachedZxid) learner.reachedZxid = zxid;
}

/** Returns how many transactions, up to `zxid` and of its epoch, a learner is not known to have. */
export function lagBehind(zxid: bigint, { reachedZxid }: Learner): number {
  const isSameEpoch = zxidEpoch(reachedZxid) === zxidEpoch(zxid);
  return zxidCounter(zxid) - (isSameEpoch ? zxidCounter(reachedZxid) : 0);
}

export class LearnerTable {
  readonly #context: PeerContext;
  readonly #byLink = new Map<LinkId, Learner>();
  /** Links that get proposals and commits; replaced, never changed. */
  #followers: readonly LinkId[] = [];
  /** Links that get transactions once they are committed. */
  #observers: readonly LinkId[] = [];
  #round = 0;

  constructor(context: PeerContext) {
    this.#context = context;
  }

  /** Number of the newest round of PINGs. */
  get round(): number {
    return this.#round;
  }

  get followers(): readonly LinkId[] {
    return this.#followers;
  }

  get observers(): readonly LinkId[] {
    return this.#observers;
  }

  all(): IterableIterator<Learner> {
    return this.#byLink.values();
  }

  linkIds(): IterableIterator<LinkId> {
    return this.#byLink.keys();
  }

  get(link: LinkId): Learner | undefined {
    return this.#byLink.get(link);
  }

  add(link: LinkId): void {
    this.#byLink.set(link, {
      link,
      stage: "connected",
      sid: -1n,
      waitsAs: undefined,
      incarnation: undefined,
      isFollower: false,
      isIncomplete: false,
      lastZxid: 0n,
      reachedZxid: 0n,
      logPlace: "none",
      method: "diff",
      isCatchingUp: false,
      heardAtMs: this.#context.nowMs,
      pingsDue: 0,
      answerTimes: new Fifo(),
      roundAnswered: 0,
      supports: capabilitiesOf({}),
      history: undefined,
      standing: undefined,
      wantsLog: false,
      isArchiver: false,
      sessionKey: undefined,
      keySupport: undefined,
      hold: "none",
      ineligibility: undefined,
    });
  }

  /** @param cause why this server closes the link; undefined if it does not. */
  remove(link: LinkId, cause?: DropCause): void {
    const learner = this.#byLink.get(link);
    if (learner === undefined) return;
    this.#byLink.delete(link);
    this.#followers = this.#followers.filter((id) => id !== link);
    this.#observers = this.#observers.filter((id) => id !== link);
    if (learner.stage === "connected") return;
    const { sid } = learner;
    if (!this.#context.configs.isMember(sid)) {
      this.#context.frameLimits.forget(sid);
      this.#context.memoryLimits.forget(sid);
    }
    const wasSynced = learner.stage === "synced";
    this.#context.outbox.pending.events.push({ kind: "learner-lost", link, sid, cause, wasSynced });
  }

  /** Closes the learner's link. */
  drop(learner: Learner, reason: string, cause: DropCause = "protocol"): void {
    this.#context.logger.warn("Dropping learner", { learner: learner.sid, reason });
    this.close(learner, cause);
  }

  /** Closes the learner's link without a warning. */
  close({ link }: Learner, cause?: DropCause): void {
    this.#context.outbox.pending.closes.push(link);
    this.remove(link, cause);
  }

  /** Sends UPTODATE, which puts a learner that has everything into service. */
  activate(learner: Learner): void {
    assert(learner.stage === "acked-new-leader", "only a learner with the initial history serves");
    const { link, sid, supports, history } = learner;
    const { outbox } = this.#context;
    learner.stage = "synced";
    outbox.send(link, PacketType.upToDate, -1n);
    if (!supports.knowsHandOver || history === undefined) return;
    outbox.pending.events.push({ kind: "client-holder-synced", link, sid });
  }

  /** Handles ACKEPOCH. Returns the learner's current epoch, or undefined if it was dropped. */
  acknowledgeEpoch(learner: Learner, { zxid, data }: QuorumPacket): number | undefined {
    if (learner.stage !== "informed" || data === null) {
      this.drop(learner, "Unexpected ACKEPOCH");
      return undefined;
    }
    learner.stage = "acked-epoch";
    learner.lastZxid = zxid;
    return new JuteReader(data).readInt();
  }

  /**
   * Whether the learner counts when voters accept the epoch and acknowledge the initial history. A
   * voter counts if it joined as a follower. It also counts if only a proposed configuration makes
   * it a voter: it may not know of that, and join as an observer.
   */
  hasVote({ isFollower, isIncomplete, sid }: Learner): boolean {
    const { voters, configs } = this.#context;
    if (isIncomplete || !voters.has(sid)) return false;
    return isFollower || !configs.electors.has(sid);
  }

  startForwarding(learner: Learner): void {
    if (learner.isFollower) this.#followers = [...this.#followers, learner.link];
    else this.#observers = [...this.#observers, learner.link];
  }

  /** Begins a round of PINGs; returns the learners to which a PING must be sent. */
  startRound(skipsArchivers = false): Learner[] {
    this.#round += 1;
    const pinged: Learner[] = [];
    for (const learner of this.#byLink.values()) {
      if (learner.stage !== "synced" || (skipsArchivers && learner.isArchiver)) continue;
      learner.pingsDue += 1;
      pinged.push(learner);
    }
    return pinged;
  }

  /**
   * Handles the answer to the oldest PING in flight; returns false if there is none.
   *
   * @param newestZxid the highest zxid that a PING can have carried.
   */
  answered(learner: Learner, { zxid, data }: QuorumPacket, newestZxid: bigint): boolean {
    if (learner.pingsDue === 0) {
      this.drop(learner, "Unsolicited PING");
      return false;
    }
    learner.pingsDue -= 1;
    learner.answerTimes.push(this.#context.nowMs);
    // A voter in service gets the PING of every round, and answers in order.
    learner.roundAnswered = this.#round - learner.pingsDue;
    // Observers acknowledge no transactions, but they answer PINGs in order.
    if (!learner.isFollower && zxid <= newestZxid) noteReached(learner, zxid);
    const { events } = this.#context.outbox.pending;
    if (data !== null) events.push({ kind: "touched", sid: learner.sid, data });
    return true;
  }

  /** Returns the voters that have answered `round` or a later one, with this server, as a mask. */
  votersAfter(round: number, voters: Voters = this.#context.voters): number {
    const { sid } = this.#context;
    let mask = voters.bit(sid);
    for (const learner of this.#byLink.values()) {
      if (learner.isFollower && learner.roundAnswered >= round) mask |= voters.bit(learner.sid);
    }
    return mask;
  }

  /** Returns those of `voters` that are synced and not silent, with this server, as a mask. */
  liveVoters(voters: Voters = this.#context.voters): number {
    const { sid } = this.#context;
    let mask = voters.bit(sid);
    for (const learner of this.#byLink.values()) {
      if (learner.stage === "synced" && learner.isFollower) mask |= voters.bit(learner.sid);
    }
    return mask;
  }

  /** Returns the connected voters that get history or have it, with this server, as a mask. */
  joinedVoters(): number {
    return this.votersWhere(
      ({ stage }) => stage === "syncing" || stage === "acked-new-leader" || stage === "synced",
    );
  }

  /** Returns the connected voters that have sent their id, with this server, as a mask. */
  presentVoters(): number {
    return this.votersWhere(({ stage }) => stage !== "connected");
  }

  votersHeardSince(sinceMs: number): number {
    return this.votersWhere(({ heardAtMs }) => heardAtMs >= sinceMs);
  }

  /** Returns this server and the learners with a vote that `isMeant` accepts, as a mask. */
  votersWhere(isMeant: (learner: Learner) => boolean): number {
    const { voters, sid } = this.#context;
    let mask = voters.bit(sid);
    for (const learner of this.#byLink.values()) {
      if (isMeant(learner) && this.hasVote(learner)) mask |= voters.bit(learner.sid);
    }
    return mask;
  }

  /** Whether a leader in service would lose its quorum without this learner. */
  isNeeded({ stage, isFollower, sid }: Learner): boolean {
    const { voters } = this.#context;
    if (stage !== "synced" || !isFollower) return false;
    return !voters.isQuorum(this.liveVoters() & ~voters.bit(sid), "liveness");
  }

  /** Drops learners that were silent for too long: syncLimit once synced, initLimit before. */
  dropSilent(isServing: boolean): void {
    const { timing, nowMs } = this.#context;
    for (const learner of [...this.#byLink.values()]) {
      const ticks =
        isServing && learner.stage === "synced" ? timing.syncLimitTicks : timing.initLimitTicks;
      const isSilent = nowMs - learner.heardAtMs > ticks * timing.tickMs;
      if (isSilent && learner.waitsAs === undefined) this.drop(learner, "Timed out", "silent");
      else if (isSilent) this.close(learner);
    }
  }

  /** Lets the waiting servers that may learn now connect again, so that their id is checked. */
  recallWaiting(): void {
    for (const learner of this.#byLink.values()) {
      const { waitsAs } = learner;
      if (waitsAs !== undefined && this.#context.mayLearn(learner, waitsAs)) this.close(learner);
    }
  }
}
