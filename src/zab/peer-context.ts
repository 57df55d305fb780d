/**
 * The state that the parts of a peer share: its identity, its history and epochs, and the outbox.
 * The peer owns it; the current role (election, leader, learner) works on it.
 */
import { assert, type Logger } from "../base/index.ts";
import { decodeLeaderInfo, encodeLeaderInfo, hasClientWrite, zxidEpoch } from "../wire/index.ts";
import type { Ineligibility, LinkPacket, Run, ServerExtensions } from "../wire/index.ts";
import type { SessionKeyState } from "../wire/index.ts";
import type { Configurations } from "./configurations.ts";
import type { ElectionTimeout } from "./election/election-timeout.ts";
import type { LeaseSupport } from "./election/lease-support.ts";
import type { Candidate } from "./election/vote.ts";
import type { MasterRotation } from "./following/master-rotation.ts";
import type { Features } from "./features.ts";
import type { FrameLimits } from "./frame-limits.ts";
import type { History } from "./history.ts";
import type { RenewalLimiter } from "./leading/renewal-limiter.ts";
import type { LogMarks } from "./log-marks.ts";
import type { MemoryLimits } from "./memory-limits.ts";
import type { ObserverOptions } from "./observer-options.ts";
import type { LearnerLimits, PeerTiming } from "./peer-options.ts";
import type { Voters } from "./quorum.ts";
import type { DiskOp, LinkId, Outbox, Role } from "./ready.ts";
import type { Volume } from "./volume.ts";

export interface PeerContext {
  readonly sid: bigint;
  /** See `PeerOptions.incarnation`. */
  readonly incarnation: string | undefined;
  readonly configs: Configurations;
  /** The voters of `configs`; the object is replaced when they change. */
  readonly voters: Voters;
  readonly timing: PeerTiming;
  readonly electionTimeout: ElectionTimeout;
  readonly contact: QuorumContact;
  readonly leaseSupport: LeaseSupport;
  readonly learnerLimits: LearnerLimits;
  readonly frameLimits: FrameLimits;
  readonly features: Features;
  readonly memoryLimits: MemoryLimits;
  readonly comparesTrees: boolean;
  readonly leavesGracefully: boolean;
  readonly observers: ObserverOptions;
  /** The followers that this server tries when it is an observer. */
  readonly masters: MasterRotation;
  readonly counterMax: number;
  /** Epochs up to this one are believed, because a restore may have begun with them. */
  readonly epochFloor: () => number;
  readonly logger: Logger;
  readonly outbox: Outbox;
  /** Everything that has been delivered. */
  readonly history: History;
  readonly log: LogMarks;
  /**
   * The highest epoch that this server promised to follow, even if that is not durable yet.
   * Invariant: it decreases only where a history is given up, and no logged zxid has a later epoch.
   */
  acceptedEpoch: number;
  /**
   * The epoch whose initial history this server holds, even if that is not durable yet.
   * Invariant: it is at most `acceptedEpoch`, and decreases only where a history is discarded.
   */
  currentEpoch: number;
  /** Every leader that served from this epoch up to `currentEpoch` has logged session moves. */
  movesLoggedSince: number;
  /** See `PeerDisk.shownEpoch`; 0 once a leader has answered. */
  shownEpoch: number;
  readonly volume: Volume;
  readonly sessionKey: SessionKeyCopy;
  /** Whether this server is or was in service in its present role. */
  hasServed: boolean;
  /** A leader that lacked committed transactions, and is no candidate for a while. */
  refused: { readonly leader: bigint; readonly untilMs: number } | undefined;
  /** See `PeerOptions.beginsByItself`. */
  readonly beginsByItself: boolean;
  readonly newEnsembleId: string | undefined;
  readonly newHistoryId: string | undefined;
  /** Why the last leader found cannot be followed, if the cause is permanent. */
  rejection: Rejection | undefined;
  /** Whether learners can connect to this server. */
  isReachable: boolean;
  /** Returns whether the driver holds back the votes, because this id may be another machine's. */
  isDisplaced: () => boolean;
  /** Returns whether a learner that states `sid` may have the data. By default, members may. */
  mayLearn: (learner: { readonly link: LinkId }, sid: bigint) => boolean;
  /** Returns whether a server that was just removed may still come back with its clients. */
  expectsFormerMember: () => boolean;
  /** Whether clients wait for the next leader, and would not survive a snapshot transfer. */
  retainsClients: boolean;
  /** Returns why its disk or its tree makes this server ineligible for leadership. */
  findIneligibility: () => Ineligibility | undefined;
  /**
   * Returns whether the disk could take part in an election. The first call may only begin a probe.
   */
  probeDisk: () => boolean;
  /** Limits how often this server, as a leader, steps down for a server of a later epoch. */
  readonly renewals: RenewalLimiter;
  /** The voters' settings, as the leader's PINGs report them. The core only relays them. */
  readonly advertised: { inheritance: ServerExtensions["inheritance"] };
  /** On a learner: the leader's newest commit, as its last heartbeat reported it. */
  leaderZxid: bigint | undefined;
  /** Time of the current input. */
  nowMs: number;
}

/** See `session-key.ts`. */
export interface SessionKeyCopy {
  /** The key for an ensemble that has none. Undefined on a peer that shares no key. */
  readonly newSecret: Buffer | undefined;
  /** The state on the disk, even if it is not durable yet. */
  stored: SessionKeyState | undefined;
  /** The end of the history at the start, if no session was open there. */
  readonly sessionlessZxid: bigint | undefined;
  /** Whether the server that this one learns from shares no key. */
  isWithheld: boolean;
  /** Returns whether this server's settings ask for ZooKeeper's passwords. */
  readonly needsZooKeeper: () => boolean;
}

/** A server's contact with the quorum, in its current or last service. */
export interface QuorumContact {
  /**
   * Client heartbeats from before this time have reached a leader that had no successor yet.
   * Infinity if the leader confirms nothing, as ZooKeeper.
   */
  confirmedAtMs: number;
  servingSinceMs: number;
  /** Whether a leader hears no quorum, or a learner misses its leader. */
  isIsolated: boolean;
  /** Whether the lag of a learner in service exceeds `syncLimit`. */
  isStale: boolean;
  /** Whether a new leader lacks members that may still serve clients; see `LeaseSupport`. */
  awaitsLearners: boolean;
  /** Set if a quorum has deposed a learner's leader, or if the link to it was closed. */
  end?: "deposed" | "closed" | undefined;
}

/** Why a server does not follow the leader that it found. */
export interface Rejection {
  /**
   * The server's disk belongs to another ensemble or branch, its history is later than the
   * leader's or has commits that the leader lacks, or another server has its place.
   */
  readonly code: "wrong-ensemble" | "other-branch" | "later-history" | "lost-writes" | "fenced";
  readonly reason: string;
  readonly leader?: bigint;
}

/** The server that a leader wants to be elected after a leadership transfer. */
export interface Successor extends Candidate {
  /** Voters that are expected to take part; when all of them agree, the election is decided. */
  readonly voters: readonly bigint[];
}

/**
 * The inputs of a role, and the state that the peer reads from it. The time of each input is
 * `nowMs` of the context.
 */
export interface RoleMachine {
  tick(): void;
  linkOpened(link: LinkId): void;
  linkClosed(link: LinkId): void;
  /** Notes that bytes have moved on a link. */
  linkProgress(link: LinkId): void;
  receivePacket(link: LinkId, packet: LinkPacket): void;
  /** Handles the end of `op`, which this role started and which is durable now. */
  durable(op: DiskOp): void;
  /** The reason why the role is over, once it is. The peer then looks for a leader. */
  readonly endReason: string | undefined;
  /**
   * Set when the role ends in a leadership transfer: everything is committed, and nothing more
   * happens. The role keeps serving until its deliveries are handed out, so that clients get their
   * answers.
   */
  readonly successor: Successor | undefined;
  /** The next leader (possibly this server) by a reconfiguration, without an election. */
  readonly designated: bigint | undefined;
  /** Returns logged transactions that were never committed here, in order. The peer adopts them. */
  undecided(): readonly Run[];
  /** Returns the links to close when the role ends. */
  links(): Iterable<LinkId>;
}

export function appendToLog(context: PeerContext, run: Run): DiskOp {
  assert(zxidEpoch(run.last) <= context.acceptedEpoch, "an epoch is accepted before it is logged");
  context.log.appended(run);
  return startDiskOp(context, { seq: context.outbox.nextSeq(), kind: "append", run });
}

export function startDiskOp(context: PeerContext, op: DiskOp): DiskOp {
  context.outbox.pending.disk.push(op);
  return op;
}

/** Promises to follow no epoch below `epoch`; in force once the operation is durable. */
export function acceptEpoch(context: PeerContext, epoch: number): DiskOp {
  assert(epoch >= context.acceptedEpoch, "the accepted epoch only grows");
  context.acceptedEpoch = epoch;
  return startDiskOp(context, { seq: context.outbox.nextSeq(), kind: "accepted-epoch", epoch });
}

/** Records that this server holds the initial history of `epoch`. */
export function enterEpoch(context: PeerContext, epoch: number): DiskOp {
  assert(epoch >= context.currentEpoch, "the current epoch only grows");
  assert(epoch <= context.acceptedEpoch, "an epoch is accepted before it is entered");
  context.currentEpoch = epoch;
  return startDiskOp(context, { seq: context.outbox.nextSeq(), kind: "current-epoch", epoch });
}

/**
 * Discards the whole history, as if the disk were lost. The accepted epoch stays.
 *
 * @param reason why an intact history is discarded.
 */
export function discardHistory(context: PeerContext, reason?: string): void {
  context.volume.discard();
  const why = reason === undefined ? {} : { reason };
  startDiskOp(context, { seq: context.outbox.nextSeq(), kind: "discard", zxid: -1n, ...why });
  context.history.reset(-1n);
  context.currentEpoch = 0;
}

/** Whether this server counts for quorums: it is a voter with a complete disk. */
export function hasVote({ voters, sid, volume }: PeerContext): boolean {
  return voters.has(sid) && volume.isComplete;
}

/** Whether this server is a quorum by itself. */
export function isSoleVoter({ voters, sid }: PeerContext): boolean {
  return voters.isQuorum(voters.bit(sid), "election");
}

/** Whether this server gets only committed transactions, and acknowledges none. */
export function isObserver({ configs, sid, volume }: PeerContext): boolean {
  return !volume.isComplete || configs.isObserver(sid);
}

/**
 * Returns how long this server waits before it turns to another one, if it is an observer. The
 * pause is random, so that observers that lost the same server do not all reach the next one at
 * once.
 */
export function observerPauseMs({ observers, configs, sid }: PeerContext, maxMs: number): number {
  return configs.isObserver(sid) ? observers.random.next() * maxMs : 0;
}

/** Returns the body of a PING. It repeats what may change while a learner is connected. */
export function pingBody(
  context: PeerContext,
  heartbeat?: Pick<ServerExtensions, "unconfirmedPings" | "committedZxid">,
): Buffer | null {
  const leastFrameBytes = context.frameLimits.advertisedMin;
  const { inheritance } = context.advertised;
  const memoryLimits = context.memoryLimits.resized(context.voters);
  if ((leastFrameBytes ?? inheritance ?? memoryLimits ?? heartbeat) === undefined) return null;
  const { isIsolated } = context.contact;
  return encodeLeaderInfo({ leastFrameBytes, inheritance, memoryLimits, isIsolated, ...heartbeat });
}

/** @throws WireError if the body of the leader's PING is malformed. */
export function receivePingBody(context: PeerContext, body: Buffer | null): ServerExtensions {
  const extensions = decodeLeaderInfo(body);
  context.frameLimits.receivePing(extensions);
  context.memoryLimits.receivePing(extensions);
  context.advertised.inheritance = extensions.inheritance;
  return extensions;
}

/** Call before service begins. Only a confirmation extends the leases of an earlier service. */
export function beginContact({ contact, timing, nowMs }: PeerContext, isConfirmed: boolean): void {
  const hasLeases = isConfirmed && timing.electionTimeoutMs > 0;
  contact.confirmedAtMs = hasLeases ? Math.min(contact.confirmedAtMs, nowMs) : Infinity;
  contact.servingSinceMs = nowMs;
  contact.isIsolated = false;
  contact.end = undefined;
}

/** Makes a run part of the state. */
export function deliver(context: PeerContext, run: Run): void {
  assert(run.last <= context.log.logged, "a run is logged before it is delivered");
  context.history.push(run);
  if (hasClientWrite(run)) context.volume.writeZxid = run.last;
  context.outbox.pending.deliver.push(run);
}

/** Reports that this server is ready for clients, and clears the reason for refusing a leader. */
export function announceService(
  context: PeerContext,
  role: Role,
  epoch: number,
  leader: bigint,
): void {
  assert(!context.hasServed, "a role begins its service once");
  assert(epoch === context.currentEpoch, "a server serves in the epoch that it has entered");
  assert(epoch === context.acceptedEpoch, "a server that serves has promised no later epoch");
  context.rejection = undefined;
  context.volume.beginService();
  context.hasServed = true;
  context.configs.forgetHeard();
  const { events } = context.outbox.pending;
  events.push({ kind: "role", role, serving: true, epoch, leader, isHandOver: false });
}
