/**
 * Serves observers on a follower (ZooKeeper 3.9 `ObserverMaster`). It brings them up to date from
 * the follower's own history, and sends them each transaction when the follower hears of its
 * commit. The layer above forwards requests, revalidations and signs of life.
 *
 * Invariants:
 * 1. It exists only while its follower is in service. All of the history is then decided, and
 *    everything added to it is committed.
 * 2. An observer gets the history without gaps, up to what this server holds. It is never cut back
 *    behind what any server has sent it in this epoch.
 */
import { PacketType, makeZxid, zxidCounter, zxidEpoch } from "../../wire/index.ts";
import type { QuorumPacket, Run } from "../../wire/index.ts";
import type { KeyLink } from "../following/key-link.ts";
import type { PeerContext } from "../peer-context.ts";
import type { LearnerHost, LinkId, LogPlace } from "../ready.ts";
import { isTooEarly } from "../session-key.ts";
import { admitLearner } from "./admit-learner.ts";
import { sendEpoch } from "./discovery.ts";
import { Heartbeats } from "./heartbeats.ts";
import { informOfActivation } from "./inform-observers.ts";
import type { LearnerParts } from "./leader-parts.ts";
import { LearnerPacing } from "./learner-pacing.ts";
import { LearnerTable, type Learner } from "./learner-table.ts";
import { endCatchUp, endSynchronisation, synchroniseLearner } from "./synchronise-learner.ts";
import type { InitialState } from "./synchronise-learner.ts";

export class ObserverMaster implements LearnerHost {
  readonly #parts: LearnerParts;
  readonly #epoch: number;
  readonly #heartbeats: Heartbeats;
  readonly #keyLink: KeyLink;

  /** @param epoch the leader's epoch, which this follower has entered. */
  constructor(context: PeerContext, epoch: number, keyLink: KeyLink) {
    const learners = new LearnerTable(context);
    this.#parts = { context, learners, pacing: new LearnerPacing(context, learners) };
    this.#epoch = epoch;
    this.#keyLink = keyLink;
    this.#heartbeats = new Heartbeats(context, learners, "observer-master");
  }

  learners(): IterableIterator<Learner> {
    return this.#parts.learners.all();
  }

  learnerOf(link: LinkId): Learner | undefined {
    return this.#parts.learners.get(link);
  }

  links(): Iterable<LinkId> {
    return this.#parts.learners.linkIds();
  }

  linkOpened(link: LinkId): void {
    this.#parts.learners.add(link);
  }

  linkClosed(link: LinkId): void {
    this.#parts.learners.remove(link);
  }

  linkProgress(link: LinkId): void {
    const learner = this.#parts.learners.get(link);
    if (learner !== undefined) learner.heardAtMs = this.#parts.context.nowMs;
  }

  linkOverfull(link: LinkId, queuedBytes: number, detail?: string): void {
    const { learners, pacing } = this.#parts;
    const learner = learners.get(link);
    if (learner !== undefined) pacing.evaluate(learner, queuedBytes, detail);
  }

  learnerCaughtUp(link: LinkId): void {
    const learner = this.#parts.learners.get(link);
    if (learner !== undefined) endCatchUp(learner, this.#parts, this.#initialState());
  }

  logFound(link: LinkId, place: LogPlace | undefined): void {
    const learner = this.#parts.learners.get(link);
    if (learner?.logPlace !== "asked") return;
    learner.logPlace = place ?? null;
    this.#synchronise(learner);
  }

  tick(): void {
    const { context, learners } = this.#parts;
    learners.dropSilent(true);
    learners.recallWaiting();
    for (const learner of learners.all()) this.#synchronise(learner);
    this.#heartbeats.tick(context.history.last);
  }

  /** Sends observers a committed run; `designated` leads after a reconfiguration. */
  committed(run: Run, designated: bigint | undefined): void {
    const { context, learners } = this.#parts;
    const { outbox } = context;
    if (designated === undefined) outbox.sendRun(learners.observers, PacketType.informRun, run);
    else informOfActivation(outbox, learners.observers, run, designated);
  }

  receivePacket(link: LinkId, packet: QuorumPacket): void {
    const { context, learners } = this.#parts;
    const learner = learners.get(link);
    if (learner === undefined) return;
    learner.heardAtMs = context.nowMs;
    switch (packet.type) {
      case PacketType.observerInfo:
        this.#receiveInfo(learner, packet);
        break;
      case PacketType.ackEpoch:
        if (learners.acknowledgeEpoch(learner, packet) !== undefined) this.#synchronise(learner);
        break;
      case PacketType.ack:
        this.#receiveAck(learner, packet.zxid);
        break;
      case PacketType.ping:
        learners.answered(learner, packet, context.history.last);
        break;
      case PacketType.sessionKey:
      case PacketType.keySupport:
      case PacketType.passwordNews:
        this.#keyLink.relay(learner, packet);
        break;
      case PacketType.digest:
      case PacketType.progress:
        break;
      case PacketType.request:
      case PacketType.requests:
      case PacketType.revalidate:
        if (learner.stage !== "synced") learners.drop(learner, "Request before sync");
        else context.outbox.pending.events.push({ kind: "packet", link, packet });
        break;
      default:
        learners.drop(learner, `Unexpected packet type ${packet.type}`);
    }
  }

  #receiveInfo(learner: Learner, packet: QuorumPacket): void {
    const { context, learners } = this.#parts;
    if (!admitLearner(learner, packet, this.#parts)) return;
    // This server may lack what the observer once acknowledged: only the leader can restore it.
    if (learner.isIncomplete) learners.drop(learner, "Its data is incomplete");
    else sendEpoch(learner, this.#epoch, context);
  }

  #receiveAck(learner: Learner, zxid: bigint): void {
    const { learners } = this.#parts;
    if (zxid !== makeZxid(this.#epoch, 0) || !endSynchronisation(learner, this.#parts)) return;
    learners.activate(learner);
  }

  #synchronise(learner: Learner): void {
    if (learner.stage !== "acked-epoch" || this.#isBehind(learner)) return;
    this.#keyLink.reportChanges();
    if (isTooEarly(this.#parts.context, learner)) return;
    synchroniseLearner(learner, this.#parts, this.#initialState());
  }

  #initialState(): InitialState {
    return { epoch: this.#epoch, config: this.#parts.context.configs.active, proposals: () => [] };
  }

  /**
   * Whether an observer has a longer history in this epoch than this server. What the observer has
   * is committed, or will be if the epoch lasts. A zxid with counter 0 stands for no transaction.
   */
  #isBehind({ lastZxid }: Learner): boolean {
    const isOfEpoch = zxidEpoch(lastZxid) === this.#epoch && zxidCounter(lastZxid) !== 0;
    return isOfEpoch && lastZxid > this.#parts.context.history.last;
  }
}
