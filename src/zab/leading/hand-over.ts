/**
 * Hands the leadership over to another server (decision 0007). The leader asks learners that
 * know leadership transfers to send no more requests, and completes those that they had already
 * sent. It hands over when nothing is left to commit, the target has everything on disk, and the
 * target and a quorum have shown that they can begin a new epoch.
 *
 * Requests are parked if they come from learners that were not asked, or did not answer in time. If
 * the leadership transfer succeeds they are dropped, because their links end with it. If it fails
 * they are handled in order.
 *
 * This file does not decide who wins the next election: the notice only says whom to vote for.
 */
import { assert } from "../../base/index.ts";
import { PacketType, decodeHoldAnswer, encodeHandOver } from "../../wire/index.ts";
import type { Ineligibility, QuorumPacket } from "../../wire/index.ts";
import type { Configurations } from "../configurations.ts";
import type { PeerContext, Successor } from "../peer-context.ts";
import { pingIntervalMs, type PeerTiming } from "../peer-options.ts";
import type { LinkId } from "../ready.ts";
import type { Learner, LearnerTable } from "./learner-table.ts";

/** Why a leader cannot begin to hand over. */
export type HandOverProblem =
  /** The leader is already handing over. */
  | "under-way"
  /** The target is already the leader. */
  | "leads-already"
  /** The target does not belong to this ensemble. */
  | "unknown-server"
  /** The target is an observer. */
  | "no-voter"
  /** The target is not connected, or not synchronised. */
  | "not-in-sync"
  /** No voter is in sync. */
  | "no-candidate";

/** Why a leader has given up a leadership transfer. An ineligibility is the target's. */
export type HandOverFailure =
  | Ineligibility
  /** The target has gone, has not answered, or lacks transactions. */
  | "not-ready"
  /** Too few voters answer and have room on their disks to serve under a new leader. */
  | "no-quorum";

/** Milliseconds that learners have to confirm that they hold their clients back. */
const ANSWER_MS_MAX = 500;
/** Milliseconds until the target must have everything; clients wait meanwhile. */
const HAND_OVER_MS_MAX = 1000;
/** The most that may be parked, in packets and in bytes. */
const PARKED_MAX = 10_000;
const PARKED_BYTES_MAX = 16 * 1024 * 1024;

function handOverProblem(
  { sid, configs }: PeerContext,
  learners: LearnerTable,
  target: bigint | undefined,
  mayStay: boolean,
): HandOverProblem | undefined {
  const candidates = [...learners.all()].filter((learner) => isCandidate(learner, configs));
  if (target === undefined) return candidates.length === 0 ? "no-candidate" : undefined;
  if (target === sid) return mayStay ? undefined : "leads-already";
  if (configs.isObserver(target)) return "no-voter";
  if (!configs.electors.has(target)) return "unknown-server";
  return candidates.some((learner) => learner.sid === target) ? undefined : "not-in-sync";
}

function isCandidate(learner: Learner, configs: Configurations): boolean {
  return takesPart(learner, configs) && learner.ineligibility === undefined;
}

/** Whether a learner is responsive. One that does not support HOLD must answer its PINGs. */
function isResponsive({ supports, hold, pingsDue }: Learner, timing: PeerTiming): boolean {
  return supports.knowsHandOver
    ? hold === "holding"
    : pingsDue <= timing.tickMs / 2 / pingIntervalMs(timing);
}

function takesPart({ stage, isFollower, sid }: Learner, configs: Configurations): boolean {
  return stage === "synced" && isFollower && configs.electors.mayLead(sid);
}

export class HandOver {
  readonly #context: PeerContext;
  readonly #learners: LearnerTable;
  #isUnderWay = false;
  #target: bigint | undefined;
  #isDiskFull = false;
  #failure: HandOverFailure = "not-ready";
  #startedAtMs = 0;
  #successor: Successor | undefined;
  #parked: { readonly link: LinkId; readonly packet: QuorumPacket }[] = [];
  #parkedBytes = 0;

  constructor(context: PeerContext, learners: LearnerTable) {
    this.#context = context;
    this.#learners = learners;
  }

  /** The server to elect next. Once it is set, this leader proposes nothing more. */
  get successor(): Successor | undefined {
    return this.#successor;
  }

  /** Why the last leadership transfer has not ended with a successor. */
  get failure(): HandOverFailure {
    return this.#failure;
  }

  /** Whether another server could lead without this one: the other voters in sync are a quorum. */
  get canBeSpared(): boolean {
    const { voters, sid } = this.#context;
    return voters.isQuorum(this.#learners.liveVoters() & ~voters.bit(sid), "liveness");
  }

  /**
   * Begins to hand over to `target`, or to any voter if it is undefined. Returns the problem if
   * that is impossible. Call only on a serving leader. Later the role ends with a successor, or a
   * "release" event reports that the leadership transfer has failed. With `mayStay`, a sole voter
   * can name itself, to begin a new epoch.
   */
  begin(target: bigint | undefined, mayStay = false): HandOverProblem | undefined {
    const { outbox, history, nowMs } = this.#context;
    if (this.#isUnderWay) return "under-way";
    // Learners that were ineligible last time are asked again.
    for (const learner of this.#learners.all()) learner.ineligibility = undefined;
    const problem = handOverProblem(this.#context, this.#learners, target, mayStay);
    if (problem !== undefined) return problem;
    this.#isUnderWay = true;
    this.#target = target;
    this.#isDiskFull = this.#context.findIneligibility() === "disk-full";
    this.#failure = "not-ready";
    this.#startedAtMs = nowMs;
    const asked = [...this.#learners.all()].filter(
      ({ stage, supports }) => stage === "synced" && supports.knowsHandOver,
    );
    for (const learner of asked) learner.hold = "asked";
    const links = asked.map(({ link }) => link);
    outbox.broadcast(links, PacketType.hold, history.last);
    return undefined;
  }

  /** Handles HOLD, and parks requests of learners that may send none; else returns false. */
  takes(learner: Learner, packet: QuorumPacket): boolean {
    if (packet.type === PacketType.hold) {
      if (learner.hold === "asked") this.#receiveHold(learner, packet);
      return true;
    }
    if (!this.#isUnderWay || this.#isAwaited(learner)) return false;
    this.#parked.push({ link: learner.link, packet });
    this.#parkedBytes += packet.data?.length ?? 0;
    return true;
  }

  #receiveHold(learner: Learner, { data }: QuorumPacket): void {
    learner.hold = "holding";
    const ineligibility = decodeHoldAnswer(data);
    learner.ineligibility = ineligibility;
    if (ineligibility === undefined) return;
    if ((this.#target ?? learner.sid) === learner.sid) this.#failure = ineligibility;
    const fields = { learner: learner.sid, handicap: ineligibility };
    this.#context.logger.warn("Learner is not eligible for leadership", fields);
  }

  /**
   * Takes the leadership transfer as far as possible for now.
   *
   * @param committed the zxid up to which everything is answered; undefined if something is not.
   */
  advance(committed: bigint | undefined): void {
    if (!this.#isUnderWay || this.#successor !== undefined) return;
    const step = this.#check(committed);
    if (step === "give-up") this.#giveUp();
    else if (step !== "wait") this.#successor = this.#finish(step);
  }

  /** Returns the server to hand over to now, or whether to wait or to give up. */
  #check(committed: bigint | undefined): Pick<Learner, "sid"> | "wait" | "give-up" {
    const { sid, timing } = this.#context;
    const waitedMs = this.#context.nowMs - this.#startedAtMs;
    if (waitedMs > HAND_OVER_MS_MAX || this.#isBacklogFull()) return "give-up";
    const candidates = [...this.#learners.all()].filter(
      (learner) =>
        isCandidate(learner, this.#context.configs) &&
        (this.#target ?? learner.sid) === learner.sid,
    );
    if (candidates.length === 0 && this.#target !== sid) return "give-up";
    if (committed === undefined) return "wait";
    for (const learner of this.#learners.all()) if (this.#isAwaited(learner)) return "wait";
    // Requests that came before a HOLD, and that the layer above has yet to propose.
    const { events } = this.#context.outbox.pending;
    if (events.some(({ kind }) => kind === "packet")) return "wait";
    if (this.#target === sid) return this.#canQuorumGoOn() ? { sid } : "wait";
    const best = this.#best(
      candidates.filter(
        (learner) => isResponsive(learner, timing) && learner.reachedZxid >= committed,
      ),
    );
    const hasQuorum = this.#canQuorumGoOn();
    this.#failure = best === undefined || hasQuorum ? "not-ready" : "no-quorum";
    return best !== undefined && hasQuorum ? best : "wait";
  }

  /** Whether the voters that run, and that can record a new epoch, are a quorum. */
  #canQuorumGoOn(): boolean {
    const { voters, sid } = this.#context;
    let mask = this.#isDiskFull ? 0 : voters.bit(sid);
    for (const learner of this.#learners.all()) {
      const { stage, isFollower, ineligibility } = learner;
      if (stage !== "synced" || !isFollower || ineligibility === "disk-full") continue;
      if (isResponsive(learner, this.#context.timing)) mask |= voters.bit(learner.sid);
    }
    return voters.isQuorum(mask, "liveness");
  }

  /** Announces `target` as the next leader to the learners that know leadership transfers. */
  #finish(target: Pick<Learner, "sid">): Successor {
    const { sid, configs, outbox, history, log, currentEpoch, logger } = this.#context;
    assert(history.last === log.logged, "a leadership transfer leaves nothing undecided");
    for (const { sid: learner, hold } of this.#learners.all()) {
      if (hold === "asked") logger.warn("Learner timed out in leadership transfer", { learner });
    }
    const synced = [...this.#learners.all()].filter(({ stage }) => stage === "synced");
    const voters = [
      sid,
      ...synced.filter((learner) => takesPart(learner, configs)).map((learner) => learner.sid),
    ];
    const links = synced.filter((one) => one.supports.knowsHandOver).map(({ link }) => link);
    const notice = encodeHandOver({ target: target.sid, voters });
    outbox.broadcast(links, PacketType.handOver, history.last, notice);
    const candidate = { leader: target.sid, zxid: history.last, peerEpoch: BigInt(currentEpoch) };
    return { ...candidate, voters };
  }

  /** Cancels the transfer: learners may send requests again, and the parked ones are handled. */
  #giveUp(): void {
    this.#isUnderWay = false;
    const { outbox, history } = this.#context;
    const held = [...this.#learners.all()].filter(({ hold }) => hold !== "none");
    for (const learner of held) learner.hold = "none";
    const links = held.map(({ link }) => link);
    outbox.broadcast(links, PacketType.release, history.last);
    outbox.pending.events.push({ kind: "release" });
    for (const { link, packet } of this.#parked) {
      if (this.#learners.get(link) !== undefined)
        outbox.pending.events.push({ kind: "packet", link, packet });
    }
    this.#parked = [];
    this.#parkedBytes = 0;
  }

  #isBacklogFull(): boolean {
    return this.#parked.length > PARKED_MAX || this.#parkedBytes > PARKED_BYTES_MAX;
  }

  /** Whether a learner was asked to hold, and still has time to confirm. */
  #isAwaited({ hold }: Learner): boolean {
    return hold === "asked" && this.#context.nowMs - this.#startedAtMs <= ANSWER_MS_MAX;
  }

  /**
   * Returns the learner with the highest id. Voters that take part in the leadership transfer vote
   * for the target. All others vote for the highest id among equals, so the highest id has the best
   * chance.
   */
  #best(level: readonly Learner[]): Learner | undefined {
    return level.reduce<Learner | undefined>(
      (best, learner) => (best === undefined || learner.sid > best.sid ? learner : best),
      undefined,
    );
  }
}
