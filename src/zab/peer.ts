/**
 * A server's replication core: election, then leading or following, then election again. It is a
 * synchronous state machine. `Ready` lists what it wants done; the header of `ready.ts` explains
 * how a driver carries this out. The core knows nothing of nodes or sessions: payloads are bytes.
 *
 * Between two roles the peer waits until everything it gave to the disk is durable. Then it takes
 * everything in its log as its history. So a vote never claims more than the disk holds, and an
 * acknowledged transaction is never forgotten.
 */
import { assert } from "../base/index.ts";
import { DISPLACED_VOTE, PeerState, QuorumConfigError, WireError } from "../wire/index.ts";
import type { MemoryLimit, LinkPacket, Notification, Standing } from "../wire/index.ts";
import type { SessionKeyState, VolumeRecord, VolumeState } from "../wire/index.ts";
import { settleHistory, standingOf } from "./branches/naming.ts";
import { createContext } from "./create-context.ts";
import { DiskOps } from "./disk-ops.ts";
import type { Restraint } from "./election/restraints.ts";
import { RoleSearch, type FailedJoins } from "./election/role-search.ts";
import type { Candidate, Vote } from "./election/vote.ts";
import type { FeatureSet } from "./features.ts";
import { addFences, isFenced } from "./fences.ts";
import { Follower } from "./following/follower.ts";
import type { History } from "./history.ts";
import { Leader } from "./leading/leader.ts";
import type { Learner } from "./leading/learner-table.ts";
import type { ObserverMaster } from "./leading/observer-master.ts";
import type { SyncOrigin } from "./leading/sync-queue.ts";
import { parseMembership, type Membership } from "./membership.ts";
import { deliver, discardHistory } from "./peer-context.ts";
import type { PeerContext, QuorumContact, Rejection, Successor } from "./peer-context.ts";
import { pingIntervalMs, type PeerOptions } from "./peer-options.ts";
import { Outbox, type LinkId, type LogPlace, type Ready, type Role } from "./ready.ts";
import { keyInForce } from "./session-key.ts";
import type { Checkpoint } from "./volume.ts";

/** Links dialled by the peer have odd ids; a driver gives even ids to inbound links. */
const FIRST_DIALLED_LINK = 1;

export class Peer {
  /** The leader's driver sets it, and PINGs take it to the learners. */
  readonly advertised: PeerContext["advertised"];
  readonly contact: Readonly<QuorumContact>;
  readonly #context: PeerContext;
  readonly #outbox = new Outbox();
  readonly #search: RoleSearch;
  #role: Leader | Follower | undefined;
  /** The vote that led to the current role; it is sent to servers that are looking. */
  #vote: Candidate | undefined;
  /** The disk operations that are not durable yet. */
  readonly #diskOps: DiskOps;
  #nextLink: LinkId = FIRST_DIALLED_LINK;
  /** The fences at the start, and those that were enforced last. */
  readonly #firstFences: readonly string[] | undefined;
  #enforced: readonly string[] | undefined;
  /** What was last logged for each rule, since this server last served without a restraint. */
  readonly #logged = new Map<string, Restraint>();

  constructor(options: PeerOptions) {
    this.#context = createContext(options, this.#outbox);
    this.#diskOps = new DiskOps(this.#outbox, this.#context.log);
    this.advertised = this.#context.advertised;
    this.contact = this.#context.contact;
    this.#search = new RoleSearch(this.#context);
    this.#firstFences = this.#context.volume.record.fenced;
  }

  get role(): Role {
    if (this.#role === undefined) return "looking";
    if (this.#role instanceof Leader) return "leading";
    return this.#role.isObserver ? "observing" : "following";
  }

  /** Unless its disk is complete, a leader must restore it before this server's vote counts. */
  get volumeState(): VolumeState {
    return this.#context.volume.state;
  }

  /** The rule that keeps this server from voting, standing or following, if there is one. */
  get restraint(): Restraint | undefined {
    const { rejection } = this;
    if (rejection === undefined) return this.#search.restraint;
    const { code: rule, ...details } = rejection;
    return { rule, ...details };
  }

  /** Why the last leader found cannot be followed, if somebody has to intervene. */
  get rejection(): Rejection | undefined {
    const isLooking = this.#role === undefined && !this.#isFenced();
    return (isLooking ? this.#search.rejection : undefined) ?? this.#context.rejection;
  }

  /** Without a role: a server that states a newer configuration, but cannot be believed. */
  get newerOutsider(): bigint | undefined {
    return this.#role === undefined ? this.#search.newerOutsider : undefined;
  }

  get failedJoins(): FailedJoins | undefined {
    return this.#search.failedJoins;
  }

  /** For how long the present attempt to join a leader has not advanced. */
  get joinIdleMs(): number {
    return this.#role instanceof Follower && !this.isServing ? this.#role.idleMs : 0;
  }

  /** This server's history, with its branch. */
  get standing(): Standing {
    return { ...standingOf(this.#context), committedZxid: this.#context.volume.newestCommit };
  }

  get shortLog(): string | undefined {
    return this.#context.volume.shortLog;
  }

  /** The incarnations that this server keeps out, as far as that is durable. */
  get fenced(): readonly string[] {
    return this.#diskOps.volume?.fenced ?? this.#firstFences ?? [];
  }

  /** Identity of the ensemble that this server's disk belongs to; null if it has none. */
  get ensembleId(): string | null {
    return this.#context.volume.record.ensembleId;
  }

  /** Identity of the history on this server's disk; null if no leader has named it. */
  get historyId(): string | null {
    return this.#context.volume.record.historyId ?? null;
  }

  /**
   * The other voters that reported incomplete disks in this election, if the remaining voters,
   * heard or not, are no quorum without them; else none.
   */
  get votersMissed(): readonly bigint[] {
    return this.#search.votersMissed;
  }

  /** Id of the leader, possibly this server; undefined while this server is looking for one. */
  get leaderSid(): bigint | undefined {
    return this.#vote?.leader;
  }

  /** Whether clients may be served. */
  get isServing(): boolean {
    return this.#role?.isServing ?? false;
  }

  /** zxid of the newest transaction in this server's state. */
  get lastZxid(): bigint {
    return this.#context.history.last;
  }

  /** The newest part of this server's state, for reading only. It is decided while it serves. */
  get history(): History {
    return this.#context.history;
  }

  /** zxid of the newest transaction that this server has heard of, decided or not. */
  get newestZxid(): bigint {
    return this.#role?.newestZxid ?? this.lastZxid;
  }

  get currentEpoch(): number {
    return this.#context.currentEpoch;
  }

  /** See `PeerContext.movesLoggedSince`. */
  get movesLoggedSince(): number {
    return this.#context.movesLoggedSince;
  }

  /** Whether the leader logs session moves. ZooKeeper does not. */
  get logsMoves(): boolean {
    return this.movesLoggedSince <= this.currentEpoch;
  }

  get acceptedEpoch(): number {
    return this.#context.acceptedEpoch;
  }

  /** The configuration in force, as far as this server knows. */
  get membership(): Membership {
    return this.#context.configs.active;
  }

  /** The smallest memory limit among the voters. Only a leader's is up to date. */
  get leastMemory(): MemoryLimit | undefined {
    return this.#context.memoryLimits.least(this.#context.voters);
  }

  /** Takes the present memory limit of this server or of one of its followers. */
  updateMemory(sid: bigint, mib: number): void {
    this.#context.memoryLimits.update(sid, mib);
  }

  /** The generated session key, with the phase that applies here. */
  get sessionKey(): SessionKeyState | undefined {
    return keyInForce(this.#context);
  }

  /** The optional writes that the leader does. */
  get features(): FeatureSet {
    return this.#context.features.inForce;
  }

  /** A newer configuration that was proposed and is not known to be committed. */
  get lastSeen(): Membership | undefined {
    return this.#context.configs.lastSeen;
  }

  /** On a learner in service: whether it learns from a ZooKeeper server. */
  get followsZooKeeper(): boolean {
    return this.#role instanceof Follower && this.#role.followsZooKeeper;
  }

  /**
   * Whether a new link to the same leader takes over from this one. An observer's former master may
   * still forward its requests, and a ZooKeeper leader leaves the sessions with the old link.
   */
  get isResumable(): boolean {
    return this.#role instanceof Follower && !this.#role.isRelayed && !this.#role.followsZooKeeper;
  }

  /** The link to the leader, on a learner that has one. */
  get leaderLink(): LinkId | undefined {
    return this.#role instanceof Follower ? this.#role.link : undefined;
  }

  /** The part that serves observers, on a follower in service that does. */
  get observerMaster(): ObserverMaster | undefined {
    return this.#role instanceof Follower && this.isServing ? this.#role.observerMaster : undefined;
  }

  /** Returns the servers that learn from this one. */
  learners(): Iterable<Learner> {
    return (this.leader ?? this.observerMaster)?.learners() ?? [];
  }

  /**
   * The leader role, for proposing; undefined unless this server leads, serves and will keep
   * leading.
   */
  get leader(): Leader | undefined {
    if (!(this.#role instanceof Leader) || !this.#role.canPropose) return undefined;
    return this.#role.successor === undefined ? this.#role : undefined;
  }

  /**
   * Sets the time without letting deadlines pass. Call it for inputs that come before `tick`: a
   * server that spoke while this process was stalled must not seem silent afterwards.
   */
  setTime(nowMs: number): void {
    assert(nowMs >= this.#context.nowMs, "time does not go back");
    this.#context.nowMs = nowMs;
  }

  /** Whether learners can connect to this server; if not, it does not stand for election. */
  set isReachable(isReachable: boolean) {
    this.#context.isReachable = isReachable;
  }

  set isDisplaced(isDisplaced: PeerContext["isDisplaced"]) {
    this.#context.isDisplaced = isDisplaced;
  }

  set mayLearn(mayLearn: PeerContext["mayLearn"]) {
    this.#context.mayLearn = mayLearn;
  }

  set expectsFormerMember(expects: PeerContext["expectsFormerMember"]) {
    this.#context.expectsFormerMember = expects;
  }

  set retainsClients(retainsClients: boolean) {
    this.#context.retainsClients = retainsClients;
  }

  /** Sets how to ask the driver whether its disk or its tree make this server unfit to lead. */
  set findIneligibility(find: PeerContext["findIneligibility"]) {
    this.#context.findIneligibility = find;
  }

  set probeDisk(probe: PeerContext["probeDisk"]) {
    this.#context.probeDisk = probe;
  }

  /** The interval of the heartbeats for failure detection; 0 if that is off. */
  get heartbeatMs(): number {
    const { timing } = this.#context;
    return timing.electionTimeoutMs === 0 ? 0 : pingIntervalMs(timing);
  }

  /** Advances the time. Call it every few tens of milliseconds, or each heartbeat while idle. */
  tick(nowMs: number): void {
    this.setTime(nowMs);
    if (!this.#isFenced()) (this.#role ?? this.#search).tick();
    if (this.#role instanceof Follower) {
      const { detector } = this.#role;
      for (const voter of detector.takeVotersToAsk())
        this.#sendVote(voter, { suspectsLeader: true, isMutual: detector.hasPreVoteOf(voter) });
    } else this.#stepsDownIfAbandoned();
    this.#settle();
    this.#logRestraint();
  }

  /**
   * Returns the volume record with the newest commit, for a save that nothing waits for. It would
   * overtake `Ready.disk`, so there is none while a change of the record is under way.
   */
  checkpoint(known: Checkpoint): VolumeRecord | undefined {
    return this.#diskOps.changesVolume ? undefined : this.#context.volume.checkpoint(known);
  }

  /**
   * Gives up the current role, as if the quorum were lost: for a driver whose disk can take no
   * more. The next election begins when everything given to the disk is durable.
   */
  stepDown(reason: string): void {
    this.#diskOps.record(this.#role);
    this.#leaveRole(reason);
    this.#settle();
  }

  /** Drops role and history to resynchronise. Call only if the tree diverged from the quorum's. */
  discardHistory(): void {
    assert(this.isServing, "only a server in service compares its tree");
    this.#diskOps.record(this.#role);
    this.#leaveRole("The data has diverged from the quorum");
    discardHistory(this.#context);
    this.#settle();
  }

  /** Keeps an incarnation out from now on. */
  fence(incarnation: string): void {
    addFences(this.#context, [incarnation]);
    this.#settle();
  }

  receiveNotification(from: bigint, notification: Notification): void {
    if (this.#isFenced()) return;
    if (notification.leader === DISPLACED_VOTE) {
      // It only asks for the membership, and says nothing about the member with its id.
      this.#search.doubt(from);
      if (this.#role !== undefined) this.#sendVote(from);
      return;
    }
    const { electionTimeout, leaseSupport, masters, configs, nowMs } = this.#context;
    electionTimeout.heardFrom(from, nowMs);
    if (configs.isMember(from)) leaseSupport.receiveVote(from, notification, nowMs);
    if (notification.state === PeerState.following) masters.trust(from);
    if (from === this.leaderSid && this.#search.hasSteppedDown(notification, this.joinIdleMs))
      this.stepDown("The leader stepped down");
    if (this.#role === undefined) {
      this.#search.receive(from, notification);
    } else {
      this.#search.keep(from, notification);
      const detector = this.#role instanceof Follower ? this.#role.detector : undefined;
      detector?.receiveVote(from, notification, this.#search.round);
      const disagrees = notification.suspectsLeader === true && detector?.suspectsLeader !== true;
      if (this.#stepsDownIfAbandoned()) return;
      if (notification.state === PeerState.looking || disagrees) this.#sendVote(from);
    }
    this.#settle();
  }

  /** Tells a server whose votes count for nothing who leads, or at least who the members are. */
  answerOutsider(from: bigint, vote: Notification): void {
    if (this.#role === undefined) this.#search.hearOutsider(from, vote);
    else if (vote.state === PeerState.looking) this.#sendVote(from);
  }

  /** Takes the configuration of a genuine vote that does not count, unless there is a role. */
  learnMembers(vote: Notification): void {
    if (this.#isFenced() || this.#role !== undefined) return;
    this.#search.learnFrom(vote);
    this.#settle();
  }

  /** Sends a server this one's vote. Between a role and the next election, there is none. */
  tellVote(to: bigint): void {
    if (this.#isFenced()) return;
    if (this.#role === undefined) this.#search.answer(to);
    else this.#sendVote(to);
  }

  /** Handles a connection from a learner; closes it if this server takes no learners. */
  linkAccepted(link: LinkId): void {
    const host = this.#learnerHost();
    if (host === undefined) this.#outbox.pending.closes.push(link);
    else host.linkOpened(link);
  }

  /** Handles a successful dial of this peer. */
  linkOpened(link: LinkId): void {
    if (this.#role instanceof Follower && this.#role.link === link) this.#role.linkOpened(link);
    else this.#outbox.pending.closes.push(link);
  }

  /** Handles a closed link or a failed dial. */
  linkClosed(link: LinkId): void {
    this.#role?.linkClosed(link);
    this.#settle();
  }

  /** Notes that a link's other end has read or sent bytes, or that its snapshot progresses. */
  linkProgress(link: LinkId): void {
    this.#role?.linkProgress(link);
  }

  /** Decides whether to drop a learner because so many bytes wait for its link. */
  linkOverfull(link: LinkId, queuedBytes: number, detail?: string): void {
    this.#learnerHost()?.linkOverfull(link, queuedBytes, detail);
    this.#settle();
  }

  /** Bytes that may wait for a link before the driver must call `linkOverfull`. */
  get linkBytesMax(): number {
    return this.#context.learnerLimits.queuedBytesMax;
  }

  /** Ends a stream; see `Send.streamAfter`. */
  learnerCaughtUp(link: LinkId): void {
    this.#learnerHost()?.learnerCaughtUp(link);
  }

  /** Answers a lookup; `place` is undefined if the log has nothing for the learner, or too much. */
  logFound(link: LinkId, place: LogPlace | undefined): void {
    this.#learnerHost()?.logFound(link, place);
    this.#settle();
  }

  receivePacket(link: LinkId, packet: LinkPacket): void {
    try {
      this.#role?.receivePacket(link, packet);
    } catch (error) {
      const isBadInput = error instanceof WireError || error instanceof QuorumConfigError;
      if (!isBadInput) throw error;
      this.#context.logger.warn("Closing link after a bad packet", { link, reason: error.message });
      this.#outbox.pending.closes.push(link);
      this.#role?.linkClosed(link);
    }
    this.#settle();
  }

  /**
   * Records that a sync was sent to the leader, and who gets the answer. Call only on a learner in
   * service.
   */
  syncSent(asked: SyncOrigin): void {
    assert(this.#role instanceof Follower, "only a learner has a leader to ask");
    this.#role.syncSent(asked);
  }

  /** Notes that all disk operations up to `seq` are durable. */
  persisted(seq: number): void {
    this.#diskOps.persisted(seq, this.#role);
    this.#settle();
  }

  /**
   * Notes that the `Replacement` with the number `seq` is durable and the state is
   * rebuilt; the state ends at `lastZxid`. A truncation changes nothing if the disk has no snapshot
   * for it; `lastZxid` is then above the one wanted. A snapshot that did not arrive whole changes
   * nothing either; `lastZxid` is then where the disk ends.
   *
   * @param configText the newest configuration in the state at `lastZxid`; needed where
   *   configurations change.
   */
  replaced(seq: number, lastZxid: bigint, configText?: string): void {
    const { history, log, configs, volume } = this.#context;
    const op = this.#diskOps.find(seq);
    assert(op !== undefined && "zxid" in op, "only a replacement that was asked for is reported");
    assert(!this.isServing, "no state is replaced in service");
    log.replaced(lastZxid);
    const isInstalled = op.kind === "install-snapshot" && lastZxid !== history.last;
    if (op.kind === "truncate") history.truncate(lastZxid);
    else history.reset(lastZxid);
    if (isInstalled || lastZxid < volume.writeZxid) volume.writeZxid = lastZxid;
    volume.finishAdoption();
    if (configs.isChangeable) {
      assert(configText !== undefined, "a state tells its configuration");
      configs.historyReplaced(parseMembership(configText));
    }
    this.persisted(seq);
  }

  /** Closes a leader's open run, returns what the driver has to do, and starts a new `Ready`. */
  ready(): Ready {
    this.leader?.closeRun();
    this.#settle();
    this.#context.log.assertAcksDurable(this.#outbox.pending.sends);
    this.#diskOps.handedOut();
    return this.#outbox.take();
  }

  #learnerHost(): Leader | ObserverMaster | undefined {
    return this.#role instanceof Leader ? this.#role : this.observerMaster;
  }

  #settle(): void {
    this.#diskOps.record(this.#role);
    if (this.#enforced !== this.#context.volume.record.fenced) this.#enforceFences();
    // A reconfiguration may have added voters to a sole voter.
    if (this.#context.volume.record.branch?.isAlone === true && this.isServing)
      settleHistory(this.#context);
    const { endReason, successor } = this.#role ?? {};
    if (endReason !== undefined) {
      this.#leaveRole(endReason);
    } else if (successor !== undefined && this.#outbox.pending.deliver.length === 0) {
      this.#leaveRole("Leadership transfer", successor);
    }
    if (this.#role === undefined && !this.#isFenced()) {
      if (this.#diskOps.length === 0) this.#search.yieldIfAuthorised();
      this.#diskOps.record(undefined);
      const next = this.#search.advance(this.#diskOps.length === 0);
      if (next !== undefined) this.#enterRole(next);
    }
    this.#diskOps.record(this.#role);
  }

  #logRestraint(): void {
    const { restraint } = this;
    const last = restraint && this.#logged.get(restraint.rule);
    if (restraint === undefined) {
      if (this.#logged.size > 0 && this.isServing) this.#logged.clear();
    } else if (last?.reason !== restraint.reason || last.leader !== restraint.leader) {
      this.#logged.set(restraint.rule, restraint);
      this.#context.logger.warn("A rule holds this server back in elections", { ...restraint });
    }
  }

  #stepsDownIfAbandoned(): boolean {
    if (!(this.#role instanceof Leader) || this.#context.hasServed) return false;
    if (!this.#search.isAbandoned(this.#role.presentVoters())) return false;
    this.stepDown("The voters have begun another election");
    return true;
  }

  #isFenced(): boolean {
    return this.#context.rejection?.code === "fenced";
  }

  #enforceFences(): void {
    const context = this.#context;
    this.#enforced = context.volume.record.fenced;
    if (isFenced(context, context.incarnation)) {
      const reason = "This server was replaced while it was unreachable, and is now fenced";
      context.rejection = { code: "fenced", reason };
      this.#leaveRole(reason);
    } else if (this.#role instanceof Leader && !this.#role.isServing) {
      this.#leaveRole("A newly fenced server may have accepted the epoch");
    }
    for (const { link, incarnation } of [...(this.#learnerHost()?.learners() ?? [])]) {
      if (!isFenced(context, incarnation)) continue;
      this.#outbox.pending.closes.push(link);
      this.#role?.linkClosed(link);
    }
  }

  /** Leads, or follows the leader of `vote`. */
  #enterRole(vote: Candidate): void {
    const { log, history } = this.#context;
    assert(log.holds(history), "a role begins with the whole log, all of it durable");
    this.#vote = vote;
    this.#role =
      vote.leader === this.#context.sid
        ? new Leader(this.#context)
        : new Follower(this.#context, vote.leader, () => this.#takeLink());
    for (const observer of this.#search.takeAskers()) this.#sendVote(observer);
    this.#reportRole();
  }

  #leaveRole(reason: string, successor?: Successor): void {
    const role = this.#role;
    if (role === undefined) return;
    this.#context.logger.warn("Looking for a leader again", { reason, role: this.role });
    for (const link of role.links()) this.#outbox.pending.closes.push(link);
    // A snapshot taken now would contain the undecided transactions.
    this.#outbox.dropSnapshots();
    const undecided = role.undecided();
    if (successor === undefined) this.#context.masters.distrust(this.leaderSid);
    this.#context.volume.endService();
    this.#search.prepare(reason, role.designated, successor);
    this.#context.hasServed = false;
    this.#context.contact.isStale = false;
    this.#context.leaderZxid = undefined;
    this.#role = undefined;
    this.#vote = undefined;
    this.#reportRole(successor !== undefined, reason);
    for (const run of undecided) deliver(this.#context, run);
    const { log, history } = this.#context;
    const isDiscarded = history.last === -1n;
    assert(
      isDiscarded || history.last === log.logged,
      "no logged transaction is forgotten between two roles",
    );
  }

  #reportRole(isHandOver = false, reason?: string): void {
    const { role } = this;
    const leader = this.#vote?.leader;
    const event = { kind: "role", role, serving: false, epoch: 0, leader, isHandOver } as const;
    this.#outbox.pending.events.push({ ...event, reason });
  }

  #takeLink(): LinkId {
    const link = this.#nextLink;
    this.#nextLink += 2;
    return link;
  }

  #sendVote(to: bigint, preVote?: Pick<Vote, "suspectsLeader" | "isMutual">): void {
    if (this.#vote === undefined) return;
    this.#search.reply(to, this.#state(), { ...this.#currentVote(this.#vote), ...preVote });
  }

  #state(): PeerState {
    if (this.#role instanceof Leader) return PeerState.leading;
    return this.role === "following" ? PeerState.following : PeerState.observing;
  }

  /**
   * Returns the vote to send. Once an epoch is established the vote names it, because latecomers
   * compare it with their leader's epoch.
   */
  #currentVote(vote: Candidate): Omit<Vote, "state"> {
    const electionEpoch = this.#search.round;
    if (!this.isServing) return { ...vote, electionEpoch, isJoining: true };
    return { ...vote, electionEpoch, peerEpoch: BigInt(this.#role?.epoch ?? 0) };
  }
}
