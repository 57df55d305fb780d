/**
 * The leader's side of ZAB 1.0 (ZooKeeper 3.9 `Leader`, `LearnerHandler`): discovery (a quorum
 * agrees on a new epoch), synchronisation (a quorum takes over the leader's history), broadcast
 * (proposals are committed in order once a quorum has them on disk). `discovery.ts`,
 * `synchronise-learner.ts`, `new-leader-acks.ts` and `broadcast.ts` carry out the phases; this file
 * decides when each begins.
 *
 * Invariants, besides those of the parts:
 * 1. LEADERINFO for an epoch is sent only after this server has durably accepted that epoch.
 * 2. Nothing is proposed or committed before a quorum has the initial history of the epoch.
 * 3. From the proposal of a reconfiguration until its commit, every decision of this leader needs a
 *    quorum of the old and of the new configuration. Only one is under way at a time.
 */
import { assert } from "../../base/index.ts";
import { PacketType, formatHex, makeZxid, zxidCounter, zxidEpoch } from "../../wire/index.ts";
import type { JuteWriter, QuorumPacket, Run } from "../../wire/index.ts";
import { noteJoined, settleHistory } from "../branches/naming.ts";
import { nameNewEnsemble, settleIdentity } from "../ensemble-identity.ts";
import type { Membership } from "../membership.ts";
import { announceService, beginContact, enterEpoch } from "../peer-context.ts";
import type { PeerContext, RoleMachine, Successor } from "../peer-context.ts";
import type { DiskOp, LearnerHost, LinkId, LogPlace } from "../ready.ts";
import { TreeComparison } from "../tree-comparison.ts";
import { admitLearner, refuseLearner } from "./admit-learner.ts";
import { Broadcast } from "./broadcast.ts";
import { Discovery } from "./discovery.ts";
import { HandOver } from "./hand-over.ts";
import { Heartbeats } from "./heartbeats.ts";
import { KeyRollout } from "./key-rollout.ts";
import { stepsDownFor, showEpoch } from "./later-epochs.ts";
import type { LeaderParts } from "./leader-parts.ts";
import { findReconfigProblem, isBeingReplaced, nameConfiguration } from "./leader-reconfig.ts";
import { remainsLeader, type ReconfigProblem } from "./leader-reconfig.ts";
import { LearnerPacing } from "./learner-pacing.ts";
import { LearnerTable, noteReached, type Learner } from "./learner-table.ts";
import { NewLeaderAcks } from "./new-leader-acks.ts";
import { Proposals } from "./proposals.ts";
import { QuorumWait } from "./quorum-wait.ts";
import { Retirement } from "./retirement.ts";
import { endCatchUp, endSynchronisation, synchroniseLearner } from "./synchronise-learner.ts";
import type { InitialState } from "./synchronise-learner.ts";

type Phase =
  | "discovery"
  | "synchronisation"
  | "broadcast"
  /** The initial history is committed, with a configuration under which others must lead. */
  | "resigned";

export class Leader implements RoleMachine, LearnerHost {
  readonly handOver: HandOver;
  readonly keyRollout: KeyRollout;
  readonly #context: PeerContext;
  readonly #learners: LearnerTable;
  readonly #discovery: Discovery;
  readonly #parts: LeaderParts;
  readonly #quorumWait: QuorumWait;
  readonly #newLeaderAcks: NewLeaderAcks;
  readonly #retirement: Retirement;
  readonly #broadcast: Broadcast;
  readonly #comparison: TreeComparison;
  /** The members that have not joined yet, and until when they may follow a deposed leader. */
  readonly #absent: { readonly sids: Set<bigint>; readonly untilMs: number };
  #heartbeats: Heartbeats | undefined;
  #phase: Phase = "discovery";
  #endReason: string | undefined;

  constructor(context: PeerContext) {
    assert(context.volume.isComplete, "an incomplete disk never leads");
    this.#context = context;
    const learners = new LearnerTable(context);
    this.#learners = learners;
    this.#discovery = new Discovery(context);
    this.handOver = new HandOver(context, learners);
    this.keyRollout = new KeyRollout(context, learners);
    this.#retirement = new Retirement(context, learners);
    const pacing = new LearnerPacing(context, learners);
    this.#parts = { context, learners, pacing, proposals: new Proposals(context) };
    this.#quorumWait = new QuorumWait(context, learners);
    this.#newLeaderAcks = new NewLeaderAcks(context, learners, this.#discovery);
    this.#broadcast = new Broadcast(this.#parts, this.#retirement);
    this.#comparison = new TreeComparison(context, learners);
    const { voters, observers } = context.configs.active;
    const sids = new Set([...voters, ...observers].filter((sid) => sid !== context.sid));
    this.#absent = { sids, untilMs: context.leaseSupport.othersLeaveAtMs };
    nameNewEnsemble(context);
    context.frameLimits.lead();
    context.features.lead();
  }

  get endReason(): string | undefined {
    return this.#endReason;
  }

  get successor(): Successor | undefined {
    return this.handOver.successor;
  }

  get isServing(): boolean {
    return this.#phase === "broadcast" && this.#endReason === undefined;
  }

  /**
   * Whether transactions may be proposed. A leader that a reconfiguration replaces still serves,
   * but proposes nothing more.
   */
  get canPropose(): boolean {
    return this.isServing && !this.#retirement.hasBegun;
  }

  /** Whether a proposed reconfiguration will name another leader. */
  get isBeingReplaced(): boolean {
    return isBeingReplaced(this.#context);
  }

  get designated(): bigint | undefined {
    return this.#retirement.designated;
  }

  get epoch(): number {
    return this.#discovery.epoch;
  }

  get newestZxid(): bigint {
    return this.#broadcast.lastProposed;
  }

  /** The zxid of the next proposal. */
  get nextZxid(): bigint {
    return this.newestZxid + 1n;
  }

  /** Syncs that are not answered yet. */
  get pendingSyncCount(): number {
    return this.#broadcast.pendingSyncCount;
  }

  get outstandingCount(): number {
    return this.#broadcast.outstandingCount;
  }

  /** Returns all connected learners, at any stage, for status reports. */
  learners(): IterableIterator<Learner> {
    return this.#learners.all();
  }

  /** Returns the voters that have connected, with this server, as a mask. */
  presentVoters(): number {
    return this.#learners.presentVoters();
  }

  undecided(): readonly Run[] {
    return this.#parts.proposals.runs();
  }

  links(): Iterable<LinkId> {
    return this.#learners.linkIds();
  }

  /** Returns why a reconfiguration to `next` must not be proposed now, or undefined if it may. */
  reconfigProblem(next: Membership): ReconfigProblem | undefined {
    return findReconfigProblem(this.#parts, next);
  }

  /**
   * Proposes the transaction whose payload `write` appends; its zxid must be `nextZxid`. A
   * reconfiguration must have no `reconfigProblem`, and its zxid as its version.
   */
  propose(write: (out: JuteWriter) => void): void {
    assert(this.canPropose, "only a serving leader proposes");
    this.#broadcast.propose(write);
    if (zxidCounter(this.newestZxid) < this.#context.counterMax) return;
    this.closeRun();
    this.#end("The epoch's transaction counter is exhausted");
  }

  /** Logs and sends what was proposed so far. */
  closeRun(): void {
    this.#broadcast.closeRun();
  }

  /**
   * Puts `token` into `Ready.syncs` once everything proposed so far is committed and a quorum has
   * confirmed that it still follows.
   */
  sync(token: unknown): void {
    this.#broadcast.sync({ token });
  }

  /** Does the same for a learner, which gets SYNC between the commits before and after it. */
  syncLearner(link: LinkId): void {
    this.#broadcast.sync({ link });
  }

  linkOpened(link: LinkId): void {
    this.#learners.add(link);
  }

  linkClosed(link: LinkId): void {
    this.#learners.remove(link);
    this.#checkRetired();
  }

  durable(op: DiskOp): void {
    if (op.kind === "append") this.#acknowledge(this.#context.sid, op.run.last);
    else if (op.kind === "accepted-epoch") {
      this.#discovery.confirmAccepted();
      for (const learner of this.#learners.all()) this.#discovery.inform(learner);
      this.#endDiscovery();
    } else if (op.kind === "current-epoch") {
      this.#newLeaderAcks.add(this.#context.sid);
      this.#checkNewLeaderAcks();
    }
  }

  tick(): void {
    const { sids, untilMs } = this.#absent;
    const { contact, leaseSupport, nowMs } = this.#context;
    contact.awaitsLearners =
      nowMs < untilMs && [...sids].some((sid) => !leaseSupport.of(sid).hasLeases);
    this.#learners.dropSilent(this.isServing);
    this.#learners.recallWaiting();
    if (this.#retirement.hasBegun) {
      this.#checkRetired();
      return;
    }
    if (!this.isServing) {
      const isEpochOpen = this.epoch === 0;
      if (isEpochOpen && this.#discovery.isExhausted) this.#end("Epoch numbers are exhausted");
      if (this.#quorumWait.isOver(isEpochOpen)) this.#end(`No quorum in ${this.#phase}`);
    }
    if (this.#phase !== "discovery") {
      // It may be the turn of learners that had to wait.
      for (const learner of this.#learners.all()) this.#synchronise(learner);
    }
    if (!this.isServing) return;
    if (this.#quorumWait.isLost()) {
      this.#end("No quorum of followers");
      return;
    }
    this.handOver.advance(this.#broadcast.isQuiet ? this.newestZxid : undefined);
    this.#heartbeats?.tick(this.newestZxid);
    if (this.successor !== undefined) return;
    this.#comparison.tick();
    this.keyRollout.tick();
  }

  linkProgress(link: LinkId): void {
    const learner = this.#learners.get(link);
    if (learner !== undefined) this.#noteProgress(learner);
  }

  linkOverfull(link: LinkId, queuedBytes: number, detail?: string): void {
    const learner = this.#learners.get(link);
    if (learner !== undefined) this.#parts.pacing.evaluate(learner, queuedBytes, detail);
  }

  learnerCaughtUp(link: LinkId): void {
    const learner = this.#learners.get(link);
    if (learner !== undefined) endCatchUp(learner, this.#parts, this.#initialState());
  }

  logFound(link: LinkId, place: LogPlace | undefined): void {
    const learner = this.#learners.get(link);
    if (learner?.logPlace !== "asked") return;
    learner.logPlace = place ?? null;
    this.#synchronise(learner);
  }

  receivePacket(link: LinkId, packet: QuorumPacket): void {
    const learner = this.#learners.get(link);
    if (learner === undefined || this.successor !== undefined) return;
    this.#noteProgress(learner);
    switch (packet.type) {
      case PacketType.followerInfo:
      case PacketType.observerInfo:
        this.#receiveInfo(learner, packet);
        break;
      case PacketType.ackEpoch:
        this.#receiveAckEpoch(learner, packet);
        break;
      case PacketType.ack:
        this.#receiveAck(learner, packet.zxid);
        break;
      case PacketType.ping:
        this.#broadcast.receivePing(learner, packet);
        break;
      case PacketType.digest:
        this.#comparison.receive(learner, packet);
        break;
      case PacketType.sessionKey:
      case PacketType.keySupport:
      case PacketType.passwordNews:
        this.keyRollout.receive(learner, packet);
        break;
      case PacketType.progress:
        break;
      case PacketType.hold:
      case PacketType.request:
      case PacketType.requests:
      case PacketType.revalidate:
        if (learner.stage !== "synced") this.#learners.drop(learner, "Request before sync");
        else if (!this.handOver.takes(learner, packet))
          this.#context.outbox.pending.events.push({ kind: "packet", link, packet });
        break;
      default:
        this.#learners.drop(learner, `Unexpected packet type ${packet.type}`);
    }
  }

  #receiveInfo(learner: Learner, packet: QuorumPacket): void {
    if (!admitLearner(learner, packet, this.#parts)) return;
    this.#absent.sids.delete(learner.sid);
    const learnerEpoch = zxidEpoch(packet.zxid);
    if (!this.#discovery.isPlausible(learnerEpoch)) {
      refuseLearner(learner, "absurd-epoch", this.#parts);
      return;
    }
    if (learner.isIncomplete || learnerEpoch < this.epoch) this.#forget(learner);
    const isVoter = this.#learners.hasVote(learner);
    if (isVoter && this.epoch === 0) this.#discovery.receiveAccepted(learner, learnerEpoch);
    else if (learnerEpoch > this.epoch && (isVoter || this.isServing)) {
      this.#receiveLaterEpoch(learner, learnerEpoch);
      return;
    }
    this.#discovery.inform(learner);
  }

  /**
   * Handles a server that has accepted a later epoch. It promised that epoch to a leader that never
   * got into service, or it has a history that a majority has lost. Only a new election can let the
   * server in, because it brings a higher epoch. A leader in service steps down only if nobody can
   * win with that server's history. Otherwise everything acknowledged since might be lost.
   */
  #receiveLaterEpoch(learner: Learner, epoch: number): void {
    const reason = `Server ${learner.sid} has accepted epoch ${epoch}, above ${this.epoch}`;
    if (!this.isServing) this.#end(reason);
    else if (this.canPropose && stepsDownFor(this.#context, this, learner, epoch))
      this.#end(reason);
    else {
      this.#context.logger.warn("Rejecting a server with a higher epoch", { reason });
      showEpoch(this.#context, learner, this.epoch);
    }
  }

  /**
   * Drops what the server of this id had promised and acknowledged before. That is gone with its
   * disk, or was another server's. It must not help this leader into service. Nor may it help to
   * commit anything that this learner does not get from now on.
   */
  #forget({ sid, isIncomplete }: Learner): void {
    if (isIncomplete) this.#parts.proposals.withdraw(sid);
    if (this.isServing) return;
    this.#discovery.forget(sid);
    this.#newLeaderAcks.forget(sid);
  }

  #receiveAckEpoch(learner: Learner, packet: QuorumPacket): void {
    const currentEpoch = this.#learners.acknowledgeEpoch(learner, packet);
    if (currentEpoch === undefined) return;
    const isCounted = this.#learners.hasVote(learner) && currentEpoch !== -1;
    if (isCounted && (this.#phase === "discovery" || this.#phase === "synchronisation")) {
      if (!this.#discovery.receiveAck(learner, currentEpoch)) {
        this.#end(`Follower ${learner.sid} is ahead: ${formatHex(packet.zxid)}`);
        return;
      }
      this.#endDiscovery();
    }
    if (this.#phase !== "discovery") this.#synchronise(learner);
  }

  #endDiscovery(): void {
    if (this.#phase !== "discovery" || !this.#discovery.isDone) return;
    this.#phase = "synchronisation";
    const start = makeZxid(this.epoch, 0);
    this.#broadcast.beginEpoch(start);
    nameConfiguration(this.#context, start);
    this.keyRollout.begin(this.epoch);
    enterEpoch(this.#context, this.epoch);
    for (const learner of this.#learners.all()) this.#synchronise(learner);
  }

  #synchronise(learner: Learner): void {
    if (learner.stage !== "acked-epoch" || this.keyRollout.holdsBack(learner)) return;
    synchroniseLearner(learner, this.#parts, this.#initialState());
    // Its log may be truncated or replaced long before the proposals are sent again.
    if (learner.isCatchingUp && learner.isFollower) this.#parts.proposals.withdraw(learner.sid);
  }

  #initialState(): InitialState {
    const { configs } = this.#context;
    return {
      epoch: this.epoch,
      // ZooKeeper learners put this configuration in force at once. Before service the newest one
      // is right, because it is committed with the initial history. In service the newest one may
      // be a proposal that is never committed.
      config: this.isServing ? configs.active : configs.newest,
      proposals: ({ sid, isFollower }) => (isFollower ? this.#parts.proposals.resend(sid) : []),
    };
  }

  #receiveAck(learner: Learner, zxid: bigint): void {
    if (zxidCounter(zxid) !== 0) {
      if (!learner.isFollower) return;
      noteReached(learner, zxid);
      this.#acknowledge(learner.sid, zxid);
      return;
    }
    if (zxid !== makeZxid(this.epoch, 0) || !endSynchronisation(learner, this.#parts)) return;
    noteReached(learner, zxid);
    if (this.#learners.hasVote(learner)) this.#newLeaderAcks.add(learner.sid);
    if (this.#phase === "synchronisation") this.#checkNewLeaderAcks();
    else this.#activate(learner);
  }

  #checkNewLeaderAcks(): void {
    if (this.#phase === "synchronisation" && this.#newLeaderAcks.isQuorum) this.#beginService();
  }

  /**
   * Ends synchronisation. A configuration that was proposed earlier is committed with the rest of
   * the initial history.
   */
  #beginService(): void {
    const { configs, sid, log, history } = this.#context;
    assert(log.holds(history), "the initial history is durable here before it is committed");
    assert(zxidEpoch(history.last) < this.epoch, "nothing is proposed before the service begins");
    const remains = remainsLeader(this.#context, configs.newest);
    configs.activate(configs.newest);
    settleIdentity(this.#context);
    settleHistory(this.#context);
    this.#phase = remains ? "broadcast" : "resigned";
    if (remains) {
      beginContact(this.#context, true);
      this.#heartbeats = new Heartbeats(this.#context, this.#learners, "leader");
      announceService(this.#context, "leading", this.epoch, sid);
    } else this.#retirement.begin();
    for (const learner of this.#learners.all()) this.#activate(learner);
  }

  #activate(learner: Learner): void {
    if (learner.stage !== "acked-new-leader") return;
    this.#comparison.joined(learner);
    if (!learner.isIncomplete) this.#learners.activate(learner);
    // The learner's vote will count from then on, so a quorum without it must confirm first that it
    // still follows.
    else this.#broadcast.sync({ admitted: learner });
    noteJoined(this.#context, this.#learners.all());
  }

  #noteProgress(learner: Learner): void {
    learner.heardAtMs = this.#context.nowMs;
    if (this.#phase === "synchronisation") this.#quorumWait.note(learner);
  }

  #acknowledge(sid: bigint, zxid: bigint): void {
    this.#parts.proposals.acknowledge(sid, zxid);
    if (this.isServing) this.#broadcast.commit();
  }

  #checkRetired(): void {
    if (this.#retirement.isDone) this.#end("The new configuration names another leader");
  }

  #end(reason: string): void {
    this.#endReason ??= reason;
  }
}
