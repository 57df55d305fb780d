/**
 * Takes requests to the leader. On a serving leader they become transactions and are proposed. On a
 * learner they are forwarded over the quorum link, with the client's identities (ZooKeeper 3.9
 * `Leader`, `Learner` and `LearnerHandler` requests). Replies do not come this way: they follow
 * from the transactions that are applied.
 */
import { SampledTimer, type Clock, type Logger } from "../../base/index.ts";
import type { SessionOwner } from "../../tree/index.ts";
import {
  ErrorCode,
  JuteWriter,
  OpCode,
  PacketType,
  RUN_BYTES_MAX,
  WireError,
  formatHex,
} from "../../wire/index.ts";
import { isWriteOp, type Id, type QuorumPacket, type TxnView } from "../../wire/index.ts";
import type { ForwardedRequest } from "../../wire/index.ts";
import type { LinkId, PeerEvent } from "../../zab/index.ts";
import type { Accounts, Scheduler } from "../accounts/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import type { ClientPause } from "../clients/client-pause.ts";
import type { Submission } from "../clients/pending-requests.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import type { ClientMemory, VoterLimits } from "../memory/index.ts";
import type { ServerMetrics } from "../metrics/index.ts";
import type { Replica } from "../replica/replica.ts";
import type { Inheritance } from "../safety/index.ts";
import {
  HERE,
  MOVE_CXID,
  type PlainPacket,
  type SessionService,
} from "../sessions/session-service.ts";
import { TENANCY_CXID } from "../tenants/index.ts";
import { ForwardedRequests } from "./forwarded-requests.ts";
import { ObserverRelay } from "./observer-relay.ts";
import { TtlNodeWarnings } from "./ttl-node-warnings.ts";
import { WaitingReconfig } from "./waiting-reconfig.ts";
import { WriteStop } from "./write-stop.ts";

export interface RequestRouterOptions {
  readonly replica: Replica;
  readonly sessions: SessionService;
  readonly accounts: Accounts;
  readonly scheduler: Scheduler;
  readonly hold: ClientPause;
  readonly clientMemory: ClientMemory;
  readonly voterLimits?: VoterLimits;
  readonly inheritance: Inheritance;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Log for warnings that clients can cause at will. */
  readonly limitedLog: RateLimitedLog;
  readonly metrics: ServerMetrics;
  readonly writeStopFile?: string | undefined;
  readonly hasObserverMasters: boolean;
}

/** Bytes of xid and type. */
const REQUEST_HEADER_BYTES = 8;

type SyncRequester = Pick<ClientConnection, "sessionId" | "authInfo" | "synced">;

/** A client's sync that waits for the leader. */
interface PendingSync {
  readonly connection: SyncRequester;
  readonly path: string;
}

export class RequestRouter {
  /** Serves the observers that learn from this server. */
  readonly relay: ObserverRelay;
  readonly forwarded: ForwardedRequests;
  readonly writeStop: WriteStop;
  /** Whether the requests of learners are dropped. It lasts until the role ends. */
  isClosedToLearners = false;
  readonly #options: RequestRouterOptions;
  readonly #ttlNodes: TtlNodeWarnings;
  readonly #prepareTimer: SampledTimer;
  readonly #reconfig: WaitingReconfig;

  constructor(options: RequestRouterOptions) {
    this.#options = options;
    this.#ttlNodes = new TtlNodeWarnings(options.logger);
    this.#prepareTimer = new SampledTimer(() => options.clock.monotonicMs());
    const { replica, sessions } = options;
    const resume = (submission: Submission, owner: number): void => {
      this.#lead(submission, owner, false);
    };
    this.writeStop = new WriteStop(replica, options.writeStopFile);
    this.#reconfig = new WaitingReconfig({ ...options, resume });
    this.relay = new ObserverRelay({
      replica,
      sessions,
      toLeader: (packet) => {
        this.sendToLeader(packet, packet.authInfo);
      },
      replay: (link, packet) => this.#receivePacket(link, packet),
      forward: (request, authInfo) => this.#forward({ ...request, authInfo }),
    });
    this.forwarded = new ForwardedRequests({
      accounts: options.accounts,
      scheduler: options.scheduler,
      isOpen: (link) => !this.isClosedToLearners && this.#leads(link),
      isUrgent: () => options.hold.isOn,
      take: (link, request, authInfo) => this.#takeForwarded(link, request, authInfo),
      revalidate: (link, data) => this.#answerRevalidation(link, data),
      refused: (link, error) => this.#closeLink(link, error),
    });
  }

  /** Whether this server leads, and no reconfiguration is about to replace it. */
  get canPropose(): boolean {
    return this.#options.replica.peer.leader?.isBeingReplaced === false;
  }

  /** Proposes a session's move record, and returns its zxid. Requires `canPropose`. */
  logMove(sessionId: bigint): bigint {
    // Its connection is gone. If it were carried out, it could replace this leader.
    const held = this.#reconfig.takeFrom(sessionId);
    if (held !== undefined) this.#proposeMoved(held);
    const record = { sessionId, cxid: MOVE_CXID, type: OpCode.error };
    return this.#proposeMoved({ ...record, body: Buffer.alloc(0), authInfo: [] });
  }

  #proposeMoved(submission: Submission): bigint {
    const { replica, clock } = this.#options;
    const zxid = replica.peer.newestZxid + 1n;
    replica.propose({ ...submission, zxid, timeMs: clock.wallMs() }, ErrorCode.sessionMoved);
    return zxid;
  }

  /** Takes a request of a client here to the leader, which may be this server. */
  route(submission: Submission): void {
    if (this.#options.sessions.leading !== undefined) this.#lead(submission, HERE);
    else if (!this.#isTooLong(submission)) this.#forward(submission);
    // ZooKeeper does the same with a request above its limit.
    else this.#options.sessions.connectionOf(submission.sessionId)?.destroy();
  }

  /** Call at each turn. */
  tick(nowMs: number): void {
    this.#options.replica.joiners.tick(nowMs);
    this.#reconfig.tick(nowMs);
    this.forwarded.tick();
  }

  /** Handles an applied transaction that this server has made. */
  appliedOwn(txn: TxnView): void {
    this.#ttlNodes.applied(txn, this.#options.replica.peer);
  }

  /** Submits a sync. It is answered after everything that was proposed before it. */
  sync(connection: SyncRequester, path: string): void {
    const { replica } = this.#options;
    this.#reconfig.endFor(connection.sessionId, HERE);
    const { leader } = replica.peer;
    const sync: PendingSync = { connection, path };
    if (leader !== undefined) {
      leader.sync(sync);
      replica.schedule();
      return;
    }
    if (this.#leaderLink() === undefined) return;
    replica.peer.syncSent({ token: sync });
    const body = new JuteWriter(64);
    body.writeString(path);
    this.#forward({
      sessionId: connection.sessionId,
      cxid: 0,
      type: OpCode.sync,
      body: body.take(),
      authInfo: connection.authInfo,
    });
  }

  /** Calls `synced` when everything that was submitted before is applied here. */
  catchUp(synced: () => void): void {
    this.sync({ sessionId: 0n, authInfo: [], synced }, "/");
  }

  /** Answers the sync that was submitted with this token. */
  synced(token: unknown): void {
    const { connection, path } = token as PendingSync;
    connection.synced(path);
  }

  sendToLeader(packet: PlainPacket, authInfo: readonly Id[] | null = null): void {
    const { replica } = this.#options;
    const link = this.#leaderLink();
    if (link === undefined) return;
    replica.links.send([link], { ...packet, authInfo });
    replica.schedule();
  }

  /**
   * Notifies the server that has lost a session. If that server is unknown, notifies all servers
   * but the new owner.
   */
  sessionMoved(sessionId: bigint, owner: SessionOwner, before: SessionOwner | undefined): void {
    const { replica } = this.#options;
    const links: LinkId[] = [];
    for (const { link, stage, supports } of replica.peer.leader?.learners() ?? []) {
      const isConcerned = before === undefined ? link !== owner : link === before;
      if (isConcerned && supports.knowsHandOver && stage === "synced") links.push(link);
    }
    if (links.length === 0) return;
    const data = new JuteWriter(8);
    data.writeLong(sessionId);
    const type = PacketType.sessionMoved;
    replica.links.send(links, { type, zxid: -1n, data: data.take(), authInfo: null });
    replica.schedule();
  }

  /** Handles an event of the core; must be called for all events. */
  event(event: PeerEvent): void {
    const { sessions, clientMemory, inheritance, voterLimits } = this.#options;
    this.#reconfig.event(event);
    if (event.kind === "packet") this.#receivePacket(event.link, event.packet);
    else if (event.kind === "revalidated") this.#revalidated(event.packet);
    else if (event.kind === "touched") {
      const { sid, data } = event;
      const rest = inheritance.takeFrom(sid, clientMemory.takeFrom(sid, data));
      sessions.touchedElsewhere(voterLimits?.takeFrom(sid, rest) ?? rest);
    } else if (event.kind === "session-moved") {
      if (!this.relay.movedAway(event.sessionId)) sessions.movedAway(event.sessionId);
    } else if (event.kind === "ping") {
      // Leaders of both kinds read packets of a little more than twice the longest request.
      const bytesMax = Math.max(RUN_BYTES_MAX, 2 * this.#options.replica.requestBytesMax);
      const report = sessions.report(bytesMax);
      const data = clientMemory.addTo(inheritance.addTo(voterLimits?.addTo(report) ?? report));
      this.sendToLeader({ type: PacketType.ping, zxid: event.zxid, data });
    } else if (event.kind === "client-holder-synced") {
      sessions.leading?.joined(event.sid, event.link);
    } else if (event.kind === "learner-lost") {
      this.forwarded.forget(event.link);
    } else if (event.kind === "role" && !event.serving) {
      this.forwarded.reset();
      this.relay.reset();
      this.isClosedToLearners = false;
    }
  }

  /** Asks the leader whether a session may be resumed here. */
  revalidate(sessionId: bigint, timeoutMs: number): void {
    if (this.#leaderLink() === undefined) return;
    this.relay.asked(sessionId, HERE);
    const data = new JuteWriter(16);
    data.writeLong(sessionId);
    data.writeInt(timeoutMs);
    this.sendToLeader({ type: PacketType.revalidate, zxid: -1n, data: data.take() });
  }

  /** Handles the leader's answer to a revalidation. */
  #revalidated(packet: QuorumPacket): void {
    const { data } = packet;
    const link = this.#leaderLink();
    if (data === null || link === undefined) return;
    try {
      this.relay.answered(packet, data);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.#closeLink(link, error);
    }
  }

  /** Handles a packet of a learner: a request or a revalidation. */
  #receivePacket(link: LinkId, packet: QuorumPacket): void {
    if (this.isClosedToLearners) return;
    try {
      if (this.#options.sessions.leading === undefined) this.relay.receive(link, packet);
      else this.forwarded.receive(link, packet);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.#closeLink(link, error);
    }
  }

  /** The link to the leader; undefined unless this server is a learner in service. */
  #leaderLink(): LinkId | undefined {
    const { replica } = this.#options;
    return replica.isServing ? replica.peer.leaderLink : undefined;
  }

  /** Whether the request is too long for a server that would get it, or its transaction. */
  #isTooLong({ sessionId, body }: Submission): boolean {
    const { replica, limitedLog } = this.#options;
    const bytes = body.length + REQUEST_HEADER_BYTES;
    const limit = replica.requestBytesMax;
    if (bytes <= limit) return false;
    limitedLog.warn("Closing client connection: request exceeds a member's jute.maxbuffer", {
      session: formatHex(sessionId),
      bytes,
      limit,
    });
    return true;
  }

  #forward(submission: Submission): void {
    const { replica } = this.#options;
    const link = this.#leaderLink();
    if (link === undefined) return;
    replica.links.sendRequest(link, submission, submission.authInfo);
    replica.schedule();
  }

  /** Makes a transaction of a request, and proposes it. Returns its zxid, if there is one. */
  #lead(submission: Submission, owner: number, mayWait = true): bigint | undefined {
    const { sessionId, cxid, type, body, authInfo } = submission;
    this.#reconfig.endFor(sessionId, owner);
    const { replica, clock, metrics } = this.#options;
    const { leader } = replica.peer;
    const { sessions } = this.#options;
    // The next leader could commit a later transaction, and nobody would answer its client.
    if (leader === undefined || leader.isBeingReplaced || sessions.leading === undefined)
      return undefined;
    const request = {
      sessionId,
      cxid,
      type,
      body,
      authInfo,
      zxid: leader.nextZxid,
      timeMs: clock.wallMs(),
      ephemeralErr: sessions.ephemeralProblem(sessionId, owner),
      hasKeeperOps: replica.peer.features.hasKeeperOps === true,
    };
    // This error, and no other, makes the client's server close the connection.
    let err: number = this.#isTooLong(submission) ? ErrorCode.sessionMoved : ErrorCode.ok;
    // A member's own writes have session 0.
    if (err === ErrorCode.ok && (cxid !== TENANCY_CXID || sessionId !== 0n))
      err = sessions.admit(sessionId, type, owner, body);
    if (err === ErrorCode.ok && this.writeStop.refuses(submission)) err = ErrorCode.notReadOnly;
    if (type === OpCode.reconfig && err === ErrorCode.ok && mayWait) {
      if (this.#reconfig.isOn) err = ErrorCode.reconfigInProgress;
      else if (this.#reconfig.holds(request, owner)) return undefined;
    }
    this.#prepareTimer.start();
    replica.propose(request, err);
    metrics.prepareMs.add(this.#prepareTimer.stop());
    return request.zxid;
  }

  /** Whether this server leads, and has not dropped the learner on a link. */
  #leads(link: LinkId): boolean {
    for (const own of this.#options.replica.peer.leader?.links() ?? [])
      if (own === link) return true;
    return false;
  }

  #answerRevalidation(link: LinkId, data: Buffer): void {
    const { replica, sessions, metrics } = this.#options;
    // The learner refuses the client when this role ends.
    if (!this.canPropose) return;
    metrics.revalidations += 1;
    const answer = sessions.revalidate(data, link);
    replica.links.send([link], { ...answer, authInfo: null });
    replica.schedule();
  }

  #takeForwarded(
    link: LinkId,
    { sessionId, cxid, type, body }: ForwardedRequest,
    authInfo: readonly Id[],
  ): bigint | undefined {
    const { replica } = this.#options;
    if (type === OpCode.sync) {
      this.#reconfig.endFor(sessionId, link);
      replica.peer.leader?.syncLearner(link);
      replica.schedule();
    } else if (isWriteOp(type, true) || isSessionOp(type)) {
      return this.#lead({ sessionId, cxid, type, body, authInfo }, link);
    }
    return undefined;
  }

  #closeLink(link: LinkId, { message: reason }: WireError): void {
    const { replica, logger } = this.#options;
    logger.warn("Closing quorum link after a bad packet", { link, reason });
    replica.links.close(link);
  }
}

function isSessionOp(type: number): boolean {
  return type === OpCode.createSession || type === OpCode.closeSession;
}
