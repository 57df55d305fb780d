/**
 * The learner's side of ZAB 1.0 (ZooKeeper 3.9 `Learner`, `Follower`, `Observer`): it finds the
 * leader, accepts its epoch, takes over its history, then logs and acknowledges its proposals.
 *
 * Order at synchronisation; each step is durable before any server hears of the next:
 * 1. The epoch is accepted, then ACKEPOCH is sent.
 * 2. The history is truncated or replaced.
 * 3. Transactions that the leader has committed are logged.
 * 4. currentEpoch is written, then NEWLEADER is acknowledged.
 * 5. Only then are proposals logged and acknowledged.
 *
 * The disk works in order, so it is enough to start the operations in this order.
 *
 * A server with an incomplete disk learns as an observer, under an id that no leader counts. When
 * the leader has sent UPTODATE, the disk is marked complete and the server joins again under its
 * own id.
 */
import { assert, Fifo } from "../../base/index.ts";
import { JuteReader, PacketType, QuorumConfigError, WireError } from "../../wire/index.ts";
import { formatHex, makeZxid, zxidEpoch } from "../../wire/index.ts";
import type { LinkPacket, Run } from "../../wire/index.ts";
import { settleHistory } from "../branches/naming.ts";
import { adoptIdentity, settleIdentity } from "../ensemble-identity.ts";
import { ObserverMaster } from "../leading/observer-master.ts";
import { answerSync, type SyncOrigin } from "../leading/sync-queue.ts";
import { reconfiguration } from "../membership.ts";
import { announceService, deliver, enterEpoch } from "../peer-context.ts";
import type { PeerContext, RoleMachine, Successor } from "../peer-context.ts";
import { beginContact, receivePingBody } from "../peer-context.ts";
import type { DiskOp, LinkId } from "../ready.ts";
import { isComparisonPacket, receiveComparison } from "../tree-comparison.ts";
import { FailureDetector } from "./failure-detector.ts";
import { HistoryReplacement } from "./history-replacement.ts";
import { JoinHandshake } from "./join-handshake.ts";
import { JoinProgress } from "./join-progress.ts";
import { KeyLink } from "./key-link.ts";
import { LagWatch } from "./lag-watch.ts";
import { LeaderDialler } from "./leader-dialler.ts";
import { LearnerReconfig, splitActivation } from "./learner-reconfig.ts";
import { PendingProposals } from "./pending-proposals.ts";
import { isHandOverPacket, receiveHandOver } from "./receive-hand-over.ts";

type Phase = "dialing" | "discovery" | "synchronisation" | "new-leader" | "made-whole" | "active";

export class Follower implements RoleMachine {
  readonly detector: FailureDetector;
  readonly #context: PeerContext;
  readonly #leader: bigint;
  readonly #reconfig: LearnerReconfig;
  readonly #dialler: LeaderDialler;
  readonly #handshake: JoinHandshake;
  readonly #progress: JoinProgress;
  readonly #lag: LagWatch;
  readonly #keyLink: KeyLink;
  readonly #pending: PendingProposals;
  #phase: Phase = "dialing";
  #endReason: string | undefined;
  #heardAtMs: number;
  /** The operation that enters the epoch. Appends before it are not acknowledged one by one. */
  #enterEpochSeq = Infinity;
  #replacement: HistoryReplacement;
  #successor: Successor | undefined;
  /** Serves observers while this follower is in service. */
  #master: ObserverMaster | undefined;
  /** Syncs sent to the leader, in order; its answers come in the same order. */
  readonly #syncs = new Fifo<SyncOrigin>();

  constructor(context: PeerContext, leader: bigint, nextLink: () => LinkId) {
    this.#context = context;
    this.#leader = leader;
    this.detector = new FailureDetector(context, leader);
    this.#keyLink = new KeyLink(context, () => this.#master?.learners() ?? []);
    this.#reconfig = new LearnerReconfig(context, leader);
    this.#handshake = new JoinHandshake(context, leader);
    this.#progress = new JoinProgress(context);
    this.#lag = new LagWatch(context);
    this.#replacement = new HistoryReplacement(context);
    this.#pending = new PendingProposals(context);
    this.#heardAtMs = context.nowMs;
    this.#dialler = new LeaderDialler(context, leader, nextLink);
  }

  get endReason(): string | undefined {
    return this.#endReason;
  }

  get successor(): Successor | undefined {
    return this.#successor;
  }

  get designated(): bigint | undefined {
    return this.#reconfig.designated;
  }

  /** Whether this learner gets only committed transactions, and acknowledges none. */
  get isObserver(): boolean {
    return this.#reconfig.isObserver;
  }

  get isServing(): boolean {
    return this.#phase === "active" && this.#endReason === undefined;
  }

  get followsZooKeeper(): boolean {
    return !this.#handshake.leader.isEnsemble;
  }

  get isRelayed(): boolean {
    return this.#dialler.isRelayed;
  }

  get idleMs(): number {
    return this.#progress.idleMs;
  }

  get epoch(): number {
    return this.#handshake.epoch;
  }

  get link(): LinkId | undefined {
    return this.#dialler.link;
  }

  /** The part that serves observers; undefined if this learner serves none. */
  get observerMaster(): ObserverMaster | undefined {
    return this.#master;
  }

  get newestZxid(): bigint {
    return this.#pending.newestZxid;
  }

  /** Records that a sync was sent to the leader, for `asked`. */
  syncSent(asked: SyncOrigin): void {
    this.#syncs.push(asked);
  }

  undecided(): readonly Run[] {
    return this.#pending.logged();
  }

  links(): Iterable<LinkId> {
    const own = this.link === undefined ? [] : [this.link];
    return [...own, ...(this.#master?.links() ?? [])];
  }

  tick(): void {
    const { nowMs, timing } = this.#context;
    if (this.epoch === 0 && this.#dialler.dropsSilentMaster()) this.#phase = "dialing";
    this.#dialler.tick();
    this.#detectFailure();
    if (this.#phase === "active") {
      this.#lag.tick();
      this.#keyLink.tick();
      const silentMs = nowMs - this.#heardAtMs;
      if (silentMs > timing.syncLimitTicks * timing.tickMs) this.#end("The leader timed out");
      else this.#master?.tick();
      return;
    }
    if (this.#progress.hasStalled) {
      this.#end(this.#describeStall());
    } else if (
      this.link !== undefined &&
      this.#getsHistory() &&
      this.#handshake.leader.takesProgress
    ) {
      this.#progress.report(this.link);
    }
  }

  linkOpened(link: LinkId): void {
    if (link !== this.link || this.#phase !== "dialing") return;
    this.#phase = "discovery";
    this.#handshake.introduce(link, this.isObserver);
  }

  linkClosed(link: LinkId): void {
    if (this.#successor !== undefined) return;
    if (link !== this.link) {
      this.#master?.linkClosed(link);
      return;
    }
    this.#dialler.lose();
    if (this.#phase === "dialing" && this.#dialler.retry()) return;
    this.#context.contact.end ??= "closed";
    this.#end("Lost the connection to the leader");
  }

  linkProgress(link: LinkId): void {
    if (link === this.link) this.detector.heard();
    if (link !== this.link) this.#master?.linkProgress(link);
    else if (this.isServing && this.#handshake.leader.sendsHeartbeats) {
      // Heartbeats are queued behind other data, so neither end may count this time as silence.
      this.#progress.note();
      this.#progress.report(link);
    } else this.#noteProgress();
  }

  receivePacket(link: LinkId, packet: LinkPacket): void {
    if ((this.#endReason ?? this.#successor) !== undefined) return;
    if (link !== this.link) {
      this.#master?.receivePacket(link, packet);
      return;
    }
    this.#heardAtMs = this.#context.nowMs;
    this.detector.heard();
    this.#noteProgress();
    if (!this.#replacement.holds(packet)) this.#handle(packet);
  }

  durable(op: DiskOp): void {
    const { link } = this;
    if (link === undefined || this.#endReason !== undefined) return;
    this.#noteProgress();
    const { outbox, history } = this.#context;
    if (op.kind === "append") {
      if (!this.isObserver && op.seq > this.#enterEpochSeq) {
        assert(this.#context.volume.isComplete, "an incomplete disk acknowledges nothing");
        outbox.sendRun([link], PacketType.ack, op.run);
      }
    } else if (op.kind === "accepted-epoch") {
      this.#handshake.acknowledge(link);
    } else if (op.kind === "current-epoch") {
      outbox.send(link, PacketType.ack, makeZxid(this.epoch, 0));
    } else if (op.kind === "volume") {
      if (this.#phase === "made-whole")
        this.#end("Resynchronisation complete: rejoining as a full member");
    } else if ("zxid" in op) {
      if (history.last === op.zxid) this.#release();
      else this.#joinAgain(link, history.last > op.zxid);
    }
  }

  #describeStall(): string {
    const { configs, sid } = this.#context;
    return this.#phase === "discovery" && this.epoch === 0 && !configs.isMember(sid)
      ? `Server ${sid} is not a member, and gets no data until 'reconfig -add' names it`
      : `Timed out joining the leader during ${this.#phase}`;
  }

  #detectFailure(): void {
    const { electionTimeout, leaseSupport, nowMs, hasServed } = this.#context;
    // A leader that a reconfiguration has replaced sends no more heartbeats.
    const getsHeartbeats = this.#handshake.leader.sendsHeartbeats && this.designated === undefined;
    const answersProbes = !hasServed && leaseSupport.of(this.#leader).hasLeases;
    this.detector.tick(getsHeartbeats || answersProbes || this.#phase === "dialing");
    if (!this.detector.hasLeaderFailed) return;
    this.#end(`A quorum lost contact with the leader for ${this.detector.timeoutMs} ms`);
    electionTimeout.depose(this.#leader, nowMs, hasServed);
    this.#context.contact.end = "deposed";
    leaseSupport.noteSilence(nowMs);
  }

  /** Notes progress, which counts only after the leader has begun to send its history. */
  #noteProgress(): void {
    if (this.#getsHistory()) this.#progress.note();
  }

  #getsHistory(): boolean {
    return this.#phase === "synchronisation" || this.#phase === "new-leader";
  }

  /**
   * Joins the same leader again, because the log does not end where the leader wanted it cut.
   * Either the log lacks the transaction of that zxid, or it cannot be truncated that far. This
   * time the learner asks for something else.
   */
  #joinAgain(link: LinkId, wantsSnapshot: boolean): void {
    const { outbox, logger } = this.#context;
    logger.info("Rejoining: cannot truncate the log at the requested zxid", { wantsSnapshot });
    outbox.pending.closes.push(link);
    this.#dialler.lose();
    this.#phase = "dialing";
    this.#replacement = new HistoryReplacement(this.#context);
    this.#handshake.restart(wantsSnapshot);
    if (!this.#dialler.retry()) this.#end("Cannot follow the leader");
  }

  #handle(packet: LinkPacket): void {
    try {
      this.#dispatch(packet);
    } catch (error) {
      const isBadInput = error instanceof WireError || error instanceof QuorumConfigError;
      if (!isBadInput) throw error;
      this.#end(`Bad packet of type ${packet.type}: ${error.message}`);
    }
  }

  #dispatch(packet: LinkPacket): void {
    switch (packet.type) {
      case PacketType.leaderInfo:
        this.#receiveLeaderInfo(packet);
        break;
      case PacketType.diff:
      case PacketType.trunc:
      case PacketType.snap:
        this.#receiveSyncStart(packet);
        break;
      case PacketType.proposeRun:
        this.#receiveProposal(packet.run);
        break;
      case PacketType.commit:
        this.#receiveCommit(packet.zxid);
        break;
      case PacketType.commitAndActivate:
        this.#receiveCommit(packet.zxid, packet.data);
        break;
      case PacketType.diffRun:
      case PacketType.informRun:
        this.#receiveProposal(packet.run);
        if (this.#endReason === undefined) this.#receiveCommit(packet.zxid);
        break;
      case PacketType.informAndActivate: {
        const { designated, run } = splitActivation(packet);
        this.#receiveProposal(run);
        if (this.#endReason === undefined) this.#receiveCommit(packet.zxid, designated);
        break;
      }
      case PacketType.newLeader:
        this.#receiveNewLeader(packet);
        break;
      case PacketType.upToDate:
        this.#receiveUpToDate();
        break;
      default:
        this.#receiveOther(packet);
    }
  }

  #receiveLeaderInfo(packet: LinkPacket): void {
    const isExpected = this.#phase === "discovery" && this.epoch === 0;
    this.#end(isExpected ? this.#handshake.receiveLeaderInfo(packet) : "Unexpected LEADERINFO");
    if (this.#endReason === undefined && this.link !== undefined)
      this.#keyLink.open(this.link, this.#handshake.leader.hasSessionKeys);
  }

  #receiveSyncStart(packet: LinkPacket): void {
    if (this.#phase !== "discovery" || this.epoch === 0) {
      this.#end("Unexpected start of synchronisation");
      return;
    }
    this.#end(this.#handshake.refuseSync(packet));
    if (this.#endReason !== undefined) return;
    this.#phase = "synchronisation";
    this.#progress.begin();
    this.#handshake.beginAdoption(packet);
    const { link } = this;
    if (packet.type === PacketType.diff || link === undefined) return;
    this.#replacement.begin(link, packet, this.#handshake.isUnproven(packet.zxid));
  }

  /** Handles the packets that arrived while the history was being replaced. */
  #release(): void {
    this.#replacement.end();
    while (this.#endReason === undefined) {
      const packet = this.#replacement.takeHeld();
      if (packet === undefined) return;
      this.#handle(packet);
    }
  }

  #receiveProposal(run: Run | undefined): void {
    if (run === undefined || this.#phase === "dialing" || this.#phase === "discovery") {
      this.#end("Unexpected proposal");
      return;
    }
    this.#end(this.#handshake.refuseLaterEpoch(run.last));
    if (this.#endReason !== undefined) return;
    if (this.#isInSnapshot(run.last) || this.#endsAtGap(run.last)) return;
    this.#pending.receive(run);
    // Only a leader in service proposes.
    if (this.#phase === "new-leader") settleHistory(this.#context);
    if (this.#phase !== "synchronisation") this.#pending.logAll();
  }

  /**
   * Whether the snapshot already contains `zxid`. A ZooKeeper leader begins to forward proposals a
   * moment before it reads the snapshot's zxid from its tree. Transactions decided in between are
   * therefore sent twice: alone and in the snapshot.
   */
  #isInSnapshot(zxid: bigint): boolean {
    return this.#phase === "synchronisation" && this.#replacement.covers(zxid);
  }

  #endsAtGap(next: bigint): boolean {
    this.#end(this.#handshake.refuseGap(this.newestZxid, next));
    return this.#endReason !== undefined;
  }

  /** @param activation for a reconfiguration: the encoded id of the server that leads under it. */
  #receiveCommit(zxid: bigint, activation: Buffer | null = null): void {
    if (this.#isInSnapshot(zxid)) return;
    const run = this.#pending.takeCommitted(zxid);
    if (run === undefined) {
      this.#end(`Commit ${formatHex(zxid)} is not for the oldest proposal`);
      return;
    }
    deliver(this.#context, run);
    const designated = activation === null ? undefined : new JuteReader(activation).readLong();
    this.#master?.committed(run, designated);
    if (designated === undefined) return;
    const next = reconfiguration(run);
    if (next === undefined) this.#end(`Transaction ${formatHex(zxid)} is not a reconfig`);
    else this.#end(this.#reconfig.activate(next, designated, this.isServing));
  }

  #receiveNewLeader(packet: LinkPacket): void {
    if (this.#phase !== "synchronisation" || packet.zxid !== makeZxid(this.epoch, 0)) {
      this.#end("Unexpected NEWLEADER");
      return;
    }
    if (this.#endsAtGap(packet.zxid)) return;
    this.#phase = "new-leader";
    this.#reconfig.receiveNewLeader(packet.data);
    this.#context.movesLoggedSince = this.#handshake.movesLoggedSince ?? this.epoch + 1;
    adoptIdentity(this.#context, this.#handshake.ensembleId);
    this.#handshake.adoptHistory();
    if (zxidEpoch(this.newestZxid) === this.epoch) settleHistory(this.#context);
    this.#enterEpochSeq = enterEpoch(this.#context, this.epoch).seq;
    this.#pending.logAll();
  }

  #receiveUpToDate(): void {
    const { outbox, volume } = this.#context;
    if (this.#phase !== "new-leader" || this.link === undefined) {
      this.#end("Unexpected UPTODATE");
      return;
    }
    settleHistory(this.#context);
    if (!volume.isComplete) {
      this.#phase = "made-whole";
      volume.complete();
      return;
    }
    settleIdentity(this.#context);
    outbox.send(this.link, PacketType.ack, makeZxid(this.epoch, 0));
    this.#end(this.#reconfig.receiveUpToDate());
    if (this.#endReason !== undefined) return;
    this.#phase = "active";
    beginContact(this.#context, this.#handshake.leader.sendsHeartbeats);
    const role = this.isObserver ? "observing" : "following";
    const isMaster = this.#context.observers.hasMasters && !this.isObserver;
    if (isMaster) this.#master = new ObserverMaster(this.#context, this.epoch, this.#keyLink);
    announceService(this.#context, role, this.epoch, this.#leader);
  }

  #receiveOther(packet: LinkPacket): void {
    if (isHandOverPacket(packet) && this.#phase === "active") {
      this.#successor = receiveHandOver(packet, this.#context, this.newestZxid);
    } else if (isComparisonPacket(packet)) {
      // Right after a full resync, the leader regards this server as serving before it is.
      if (!this.isServing || this.link === undefined) return;
      receiveComparison(this.#context, this.link, packet, this.#master?.learners());
    } else if (packet.type === PacketType.ping) {
      const extensions = receivePingBody(this.#context, packet.data);
      if (this.isServing) this.detector.receivePing(extensions);
      if (this.isServing && extensions.committedZxid !== undefined)
        this.#lag.receiveHeartbeat(extensions.committedZxid);
      this.#context.outbox.pending.events.push({ kind: "ping", zxid: packet.zxid });
    } else if (packet.type === PacketType.sessionKey && this.epoch !== 0) {
      this.#keyLink.receiveState(packet);
    } else if (packet.type === PacketType.revalidate) {
      this.#context.outbox.pending.events.push({ kind: "revalidated", packet });
    } else if (packet.type === PacketType.sync) {
      const asked = this.#syncs.shift();
      if (asked !== undefined) answerSync(this.#context.outbox, asked);
    } else {
      this.#end(`Unexpected packet type ${packet.type}`);
    }
  }

  #end(reason: string | undefined): void {
    this.#endReason ??= reason;
  }
}
