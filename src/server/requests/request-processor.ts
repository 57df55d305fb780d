/**
 * Connects clients, sessions and the replicated state. Requests of clients become transactions:
 * here when this server leads, otherwise at the leader. Applied transactions become replies.
 * Sessions are opened, kept alive, moved and expired (ZooKeeper 3.9 request processors, without
 * threads). This class decides nothing that the tree or the core could decide.
 */
import type { Clock, Logger } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { WatchTable, isAllowed, ReadService } from "../../tree/index.ts";
import type { TreeListener, WaitingRequest, DataTree, WriteResults } from "../../tree/index.ts";
import { OpCode, Perms, makeZxid } from "../../wire/index.ts";
import type { Acl, ConnectRequest, Id, TxnHeader, WireError } from "../../wire/index.ts";
import type { PeerEvent } from "../../zab/index.ts";
import { Accounts, Scheduler } from "../accounts/index.ts";
import type { AccessAudit, AuditTrail, AuditedRequest } from "../audit/index.ts";
import { ClientAuthenticator, type Logins } from "../auth/index.ts";
import { ClientAdmission } from "../clients/client-admission.ts";
import type { ClientConnection, ClientGate } from "../clients/client-connection.ts";
import { ClientPause } from "../clients/client-pause.ts";
import { warnOfBadFrame, warnOfLongOutput, warnOfLongRequest } from "../clients/client-warnings.ts";
import type { LongOutput, LongRequest } from "../clients/connection-gate.ts";
import { DueOutput } from "../clients/due-output.ts";
import type { WordOutcome } from "../clients/framed-socket.ts";
import { GracefulClose } from "../clients/graceful-close.ts";
import { withoutCreate2 } from "../clients/multi-stats.ts";
import type { PendingRequest } from "../clients/pending-requests.ts";
import { SessionCloses } from "../clients/session-closes.ts";
import { SlowConnections } from "../clients/slow-connections.ts";
import { Feeds } from "../feeds/index.ts";
import { RequestLimits, shareOfRequests, type RateLimitedLog } from "../limits/index.ts";
import { ClientMemory, type ClientRoom, type VoterLimits } from "../memory/index.ts";
import type { ServerMetrics } from "../metrics/index.ts";
import { ConnectionStatistics } from "../metrics/statistics.ts";
import type { EventRing } from "../history/index.ts";
import type { ReplicaListener } from "../replica/replica-options.ts";
import type { Replica } from "../replica/replica.ts";
import type { AppliedTxn } from "../replica/replicated-tree.ts";
import { Inheritance } from "../safety/index.ts";
import { closingCost } from "../sessions/closing-cost.ts";
import type { KeyHasher } from "../sessions/keyed-session-id.ts";
import type { LeaderSessions } from "../sessions/leader-sessions.ts";
import { PasswordRenewal } from "../sessions/password-renewal.ts";
import { MOVE_CXID, SessionService } from "../sessions/session-service.ts";
import type { StepRunner } from "../steps/index.ts";
import { TENANCY_CXID, Tenants } from "../tenants/index.ts";
import { Traffic } from "../traffic/index.ts";
import { ClientRetention } from "./client-retention.ts";
import { Drain } from "./drain.ts";
import { createsEphemeral } from "./ephemeral-request.ts";
import { renewKeeperOffer, takesKeeperWrites } from "./keeper-offer.ts";
import { Leadership } from "./leadership.ts";
import { ReadOnlyMode } from "./read-only-mode.ts";
import { ReadRounds } from "./read-rounds.ts";
import { RequestRouter } from "./request-router.ts";
import { RoleChanges, type RoleEvent } from "./role-changes.ts";
import { writeStopFileOf, type WriteStop } from "./write-stop.ts";

/** What a `setData` has besides path and data: xid, type, two lengths and the version. */
const REQUEST_EXTRA_BYTES = 20;

export interface RequestProcessorOptions extends Logins {
  readonly config: ServerConfig;
  readonly sid: bigint;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Log for warnings that clients can cause at will. */
  readonly limitedLog: RateLimitedLog;
  readonly metrics: ServerMetrics;
  readonly events: EventRing;
  readonly steps: StepRunner;
  /** The most bytes of requests without an answer. @default no limit */
  readonly requestBytesMax?: number;
  /** Limits watches and new sessions. @default no limit */
  readonly clientRoom?: ClientRoom;
  readonly voterLimits?: VoterLimits;
  /** @default keys are hashed on this thread */
  readonly keyHasher?: KeyHasher | undefined;
  /** Measures the work for clients, in ms. @default the monotonic clock */
  readonly stopwatch?: (() => number) | undefined;
  /** The audit log; undefined when it is off. */
  readonly audit: AuditTrail | undefined;
  fourLetterWord(connection: ClientConnection, word: string, rest: Buffer): WordOutcome;
  failed(error: unknown): void;
}

export class RequestProcessor implements ReplicaListener, ClientGate {
  readonly statistics = new ConnectionStatistics();
  readonly limits: RequestLimits;
  readonly accounts: Accounts;
  readonly scheduler: Scheduler;
  readonly traffic: Traffic;
  readonly audit: AccessAudit | undefined;
  readonly #admission: ClientAdmission;
  readonly metrics: ServerMetrics;
  readonly authenticator: ClientAuthenticator;
  readonly sessions: SessionService;
  readonly renewal: PasswordRenewal;
  readonly inheritance: Inheritance;
  /** Hands the leadership over. */
  readonly leadership: Leadership;
  readonly drain: Drain;
  readonly feeds: Feeds;
  readonly replica: Replica;
  readonly tenants: Tenants;
  readonly #router: RequestRouter;
  readonly #rounds: ReadRounds;
  readonly #retention: ClientRetention;
  readonly #roles: RoleChanges;
  readonly #options: RequestProcessorOptions;
  readonly #connections = new Set<ClientConnection>();
  readonly #hold = new ClientPause(this.#connections);
  readonly #slow = new SlowConnections(this);
  readonly closer = new GracefulClose();
  readonly clientMemory: ClientMemory = new ClientMemory(this);
  readonly #readOnly: ReadOnlyMode;
  readonly #output = new DueOutput(() => {
    this.replica.turns.stayAlert();
    this.replica.schedule();
  });
  readonly closes = new SessionCloses((id) => closingCost(id, this.replica.tree, this.#watches));
  #watches = new WatchTable();
  /** The connection of the session whose transaction is being applied. */
  #requester: ClientConnection | undefined;
  #reads: ReadService;

  /** Fires the watches of each change, and counts them. */
  readonly treeListener: TreeListener = {
    wants: (type) => this.#watches.hasWatchesFor(type),
    ttlNodeChanged: (change) => (this.metrics.ttlNodes[change] += 1),
    aclChanged: (change) => this.#watches.aclChanged(change),
    changed: (type, path, zxid, acl) => {
      const before = this.metrics.watchEvents;
      this.#watches.trigger(type, path, zxid, acl);
      const fired = this.metrics.watchEvents - before;
      if (fired > 0) this.metrics.watchesFired.get(type)?.add(fired);
    },
  };

  /** @param createReplica must not call the listener, which is still under construction. */
  constructor(
    options: RequestProcessorOptions,
    createReplica: (listener: ReplicaListener) => Replica,
  ) {
    this.#options = options;
    const { config, clock, logger, limitedLog, metrics } = options;
    this.metrics = metrics;
    this.audit = options.audit?.access;
    this.limits = new RequestLimits(
      config.requestLimits,
      config.live,
      () => shareOfRequests(this.replica.peer),
      options.requestBytesMax,
    );
    this.accounts = new Accounts(config.live, clock, limitedLog, options.clientRoom);
    const { stopwatch = () => clock.monotonicMs() } = options;
    this.scheduler = new Scheduler(stopwatch, () => this.replica.schedule());
    this.traffic = new Traffic(clock);
    this.#admission = new ClientAdmission(options);
    this.#readOnly = new ReadOnlyMode(config, clock.monotonicMs());
    this.authenticator = new ClientAuthenticator(config.auth, logger, options);
    this.replica = createReplica(this);
    this.#reads = this.#createReads();
    this.renewal = new PasswordRenewal(this, () => this.#router);
    this.sessions = this.#createSessions();
    this.inheritance = new Inheritance(this.replica, { ...options, live: config.live });
    const { replica, sessions, inheritance, clientMemory, closer, connections, audit } = this;
    const sharing = { accounts: this.accounts, scheduler: this.scheduler, hold: this.#hold };
    const parts = { replica, sessions, inheritance, clientMemory };
    const writeStopFile = writeStopFileOf(config.incarnation);
    const settings = { writeStopFile, hasObserverMasters: config.observerMasterPort !== null };
    const router = new RequestRouter({ ...options, ...parts, ...sharing, ...settings });
    const catchUp = (synced: () => void): void => router.catchUp(synced);
    this.#router = router;
    const rounds = new ReadRounds({ catchUp, schedule: () => replica.schedule() });
    this.#rounds = rounds;
    this.#retention = new ClientRetention({
      config,
      logger,
      replica,
      router,
      rounds,
      closer,
      connections,
    });
    this.leadership = new Leadership({ replica, router, hold: this.#hold, clock, logger });
    this.drain = new Drain({ replica, router, closer, connections });
    this.feeds = new Feeds({ config, replica, logger, limitedLog, audit, catchUp });
    this.tenants = new Tenants({
      ...{ ...options, replica, sessions, connections },
      logins: this.authenticator.tenants,
      isReadOnly: () => this.isReadOnly,
      route: (submission) => router.route(submission),
    });
    this.#roles = new RoleChanges({
      ...{ ...options, replica, router, sessions, closer, connections },
      renewal: this.renewal,
      tenants: this.tenants,
      feeds: this.feeds,
      retention: this.#retention,
      readOnly: this.#readOnly,
      hold: this.#hold,
      output: this.#output,
      nowMs: () => this.nowMs(),
      prepared: () => renewKeeperOffer(config, replica, this),
    });
  }

  get room(): ClientRoom | undefined {
    return this.#options.clientRoom;
  }

  get writeStop(): WriteStop {
    return this.#router.writeStop;
  }

  get reads(): ReadService {
    return this.#reads;
  }

  get lastZxid(): bigint {
    return this.replica.tree.lastProcessedZxid;
  }

  /** Whether clients are served without a quorum, and so may only read. */
  get isReadOnly(): boolean {
    return this.#readOnly.isOn;
  }

  get connections(): ReadonlySet<ClientConnection> {
    return this.#connections;
  }

  /** The leader's tracking of sessions; undefined on other servers. */
  get leading(): LeaderSessions | undefined {
    return this.sessions.leading;
  }

  get readRounds(): ReadRounds | undefined {
    return this.#options.config.live.hasLinearizableReads ? this.#rounds : undefined;
  }

  get results(): WriteResults {
    return this.replica.tree.results;
  }

  get recoverableHistory(): string | null {
    const { role, logsMoves, historyId } = this.replica.peer;
    return role === "leading" || logsMoves ? historyId : null;
  }

  get quorumAtMs(): number {
    const { confirmedAtMs } = this.replica.peer.contact;
    if (!this.#options.config.replicated) return Infinity;
    return confirmedAtMs === Infinity ? -Infinity : confirmedAtMs;
  }

  get watches(): WatchTable {
    return this.#watches;
  }

  get clickHouse(): boolean {
    return this.#options.config.clickHouse;
  }

  get takesKeeperWrites(): boolean {
    return takesKeeperWrites(this.#options.config, this.replica);
  }

  get writeBytesMax(): number {
    return this.replica.ensembleRequestBytesMax;
  }

  nowMs(): number {
    return this.#options.clock.monotonicMs();
  }

  turnMs(): number {
    return this.replica.turns.nowMs();
  }

  // Clients

  add(connection: ClientConnection): void {
    this.#connections.add(connection);
    this.#hold.added(connection);
    this.replica.turns.extend();
  }

  connect(connection: ClientConnection, request: ConnectRequest): void {
    const { isReadOnly } = this;
    // A serving server has everything before its epoch, even if no transaction shows that yet.
    const epochStart = isReadOnly ? 0n : makeZxid(this.replica.peer.currentEpoch, 0);
    const lastZxid = this.lastZxid > epochStart ? this.lastZxid : epochStart;
    const state = { isServing: this.#roles.takesClients, isReadOnly, lastZxid };
    if (this.drain.hasBegun || !this.#admission.admits(connection, request, state)) {
      connection.destroy();
      return;
    }
    connection.hasReadOnlyField = request.readOnly !== undefined;
    this.sessions.connect(connection, request);
  }

  denied(connection: ClientConnection): void {
    this.#admission.denied(connection, this.replica.tree);
  }

  writeRefused(connection: ClientConnection, request: AuditedRequest): void {
    this.#options.audit?.refused(connection, request);
  }

  submit(connection: ClientConnection, request: PendingRequest, written: Buffer): void {
    if (connection.isMovedAway) {
      connection.destroy();
      return;
    }
    if (!this.tenants.sessions.mayGoOn(connection)) return;
    this.#rounds.sendBefore(connection);
    const { xid, type, plainCreates } = request;
    this.#options.audit?.submitted(connection, { xid, type, body: written });
    const { localSessionsUpgradingEnabled, multiCreate2 } = this.#options.config;
    const { sessionId, writeIds, isLocal } = connection;
    const mayUpgrade = isLocal && localSessionsUpgradingEnabled;
    if (mayUpgrade && createsEphemeral(type, written)) {
      this.sessions.upgrade(connection);
      this.tenants.sessions.bind(connection);
    }
    const body = plainCreates !== null && !multiCreate2 ? withoutCreate2(written) : written;
    request.submission = { sessionId, cxid: xid, type, body, authInfo: writeIds };
    this.#router.route(request.submission);
    request.counted = this.traffic.write(connection, type, body);
  }

  endLocal(connection: ClientConnection): void {
    this.sessions.endLocal(connection);
  }

  ownsEphemerals({ sessionId }: ClientConnection): boolean {
    return this.replica.tree.clientEphemeralCountOf(sessionId) > 0;
  }

  closeAbandoned(connection: ClientConnection): void {
    this.sessions.closeAbandoned(connection);
  }

  sync(connection: ClientConnection, path: string): void {
    this.#rounds.sendBefore(connection);
    this.#router.sync(connection, path);
  }

  mayRead(acl: readonly Acl[], authInfo: readonly Id[]): boolean {
    return this.#options.config.skipAcl || isAllowed(acl, Perms.read, authInfo);
  }

  touch(connection: ClientConnection): void {
    this.sessions.touch(connection);
  }

  fourLetterWord(connection: ClientConnection, word: string, rest: Buffer): WordOutcome {
    return this.#options.fourLetterWord(connection, word, rest);
  }

  refused(connection: ClientConnection, error: WireError): void {
    // Without a session, the bytes are more likely those of another protocol.
    if (error.code === "bad-length" && connection.sessionId !== 0n) this.statistics.longRequests++;
    warnOfBadFrame(this.#options.limitedLog, connection, error);
  }

  requestTooLong(connection: ClientConnection, request: LongRequest): void {
    this.statistics.longRequests += 1;
    warnOfLongRequest(this.#options.limitedLog, connection, request);
  }

  outputTooLong(connection: ClientConnection, output: LongOutput): void {
    const { limitedLog, config } = this.#options;
    if (output !== "backlog" && output !== "events") this.statistics.longReplies += 1;
    warnOfLongOutput(limitedLog, connection, output, config.juteMaxBufferBytes);
  }

  hasOutput(connection: ClientConnection, isEvent = false): void {
    this.#output.add(connection, isEvent);
  }

  closed(connection: ClientConnection): void {
    this.#connections.delete(connection);
    this.#watches.removeWatcher(connection);
    this.feeds.changes.closed(connection);
    this.replica.schedule();
    this.sessions.disconnected(connection);
    this.renewal.disconnected(connection);
  }

  // The replicated state

  waitingFor(header: TxnHeader): WaitingRequest | undefined {
    this.#requester = this.sessions.connectionOf(header.clientId);
    if (this.#retention.isOn) this.#requester?.answerAheadOf(header);
    const request = this.#requester?.waitingFor(header);
    if (request === undefined) this.#router.forwarded.applying(header);
    return request;
  }

  endBatch(): void {
    this.scheduler.stop();
  }

  applied(applied: AppliedTxn): void {
    const { txn, isOwn } = applied;
    this.feeds.applied(txn);
    if (txn.cxid === TENANCY_CXID) this.tenants.applied(txn);
    this.metrics.namespaces.applied(txn);
    if (isOwn) this.#router.appliedOwn(txn);
    this.#tellClients(applied);
  }

  appliedUndecided(applied: AppliedTxn): void {
    if (this.#retention.isOn) this.#tellClients(applied);
  }

  suspend(): void {
    this.#roles.suspend(false);
  }

  #tellClients({ txn, err, reply }: AppliedTxn): void {
    const requester = this.#requester;
    this.#requester = undefined;
    this.#options.audit?.applied(txn.decode(), err);
    if (txn.type === OpCode.error && txn.cxid === MOVE_CXID) {
      this.sessions.moved(txn.clientId, txn.zxid);
    }
    if (txn.type === OpCode.createSession) {
      this.renewal.created(txn.clientId);
      this.sessions.created(txn.clientId);
    } else if (reply !== undefined) requester?.applied(txn, reply, err);
    if (txn.type !== OpCode.closeSession) return;
    // A session that is ended on request may have answers from the same turn.
    if (requester?.isOpen === true && requester.isDirty) this.closer.closeNow(requester);
    // Its client may keep the socket open for a while.
    if (requester !== undefined) this.#watches.removeWatcher(requester);
    this.sessions.ended(txn.clientId);
    this.renewal.ended(txn.clientId);
    this.#router.relay.ended(txn.clientId);
  }

  synced(token: unknown): void {
    this.#router.synced(token);
  }

  event(event: PeerEvent): void {
    this.leadership.event(event);
    this.#router.event(event);
    this.drain.event(event);
    if (event.kind === "role") this.#changeRole(event);
    else if (event.kind === "password-news") this.renewal.receive(event.news);
    else if (event.kind === "learner-lost") {
      this.#options.logger.info("Learner disconnected", { learner: event.sid });
      if (!this.#isMember(event.sid)) return;
      this.#options.events.addLoss(event);
      this.metrics.flaps.lost(event);
    } else if (event.kind === "learner-admitted" && this.#isMember(event.sid)) {
      this.metrics.flaps.joined(event.sid);
    }
  }

  /** Other learners, such as archivers, come and go. */
  #isMember(sid: bigint): boolean {
    return this.replica.peer.membership.config?.servers.has(sid) === true;
  }

  flush(): void {
    this.scheduler.stop();
    this.sessions.enforceLeases(this.turnMs());
    this.#hold.tick(this.turnMs());
    this.#admission.tick(this.replica);
    this.#roles.tick(this.turnMs());
    if (this.isReadOnly || this.replica.isServing) this.sessions.tick(this.closes.closingCost);
    const isInService = this.#roles.isReady && !this.drain.hasBegun;
    if (isInService) this.renewal.tick(this.turnMs());
    this.tenants.tick(this.turnMs(), isInService);
    this.accounts.tick();
    renewKeeperOffer(this.#options.config, this.replica, this);
    this.closes.tick();
    if (this.#watches.sweep()) this.replica.schedule();
    else this.room?.evict(this.turnMs());
    this.#output.flush();
    this.scheduler.serve();
    this.#slow.tick(this.turnMs());
    this.room?.limitBuffers(this.limits.buffers, this.#connections, this.turnMs());
    if (!this.#retention.isOn) this.closer.tick();
    this.leadership.tick(this.turnMs());
    this.#router.tick(this.turnMs());
    this.feeds.flush(this.turnMs());
    this.#rounds.send();
  }

  truncated(zxid: bigint): void {
    this.#retention.truncated(zxid);
  }

  treeReplaced(): void {
    this.#readOnly.treeReplaced();
    this.#roles.dropClients("The tree is reloaded");
    this.#watches = new WatchTable();
    this.#reads = this.#createReads();
  }

  failed(error: unknown): void {
    this.#options.failed(error);
  }

  close(): void {
    this.#roles.dropClients();
  }

  #createSessions(): SessionService {
    const { config } = this.#options;
    const { sessionKeys } = this.authenticator;
    return new SessionService(
      { ...config, ...this.#options, timeouts: config.live, audit: this.audit, sessionKeys },
      {
        contact: this.replica.peer.contact,
        renewal: this.renewal,
        takesClients: () => this.#roles.takesClients,
        newestZxid: () => this.replica.peer.newestZxid,
        globalSessions: () => this.replica.tree.globalSessions,
        submitSession: (sessionId, type, body) => {
          this.#router.route({ sessionId, cxid: 0, type, body, authInfo: [] });
        },
        catchUp: (synced) => this.#router.catchUp(synced),
        askLeader: (sessionId, timeoutMs) => this.#router.revalidate(sessionId, timeoutMs),
        logMove: (sessionId) => (config.replicated ? this.#router.logMove(sessionId) : -1n),
        sessionMoved: (id, owner, before) => this.#router.sessionMoved(id, owner, before),
      },
    );
  }

  #createReads(): ReadService {
    const { skipAcl, clickHouse, juteMaxBufferBytes: requestBytesMax } = this.#options.config;
    const { namespaces } = this.metrics;
    const options = { skipAcl, namespaces, clickHouse, requestBytesMax, hasWrites: false };
    warnOfLargeNodes(this.replica.tree, requestBytesMax, this.#options.logger);
    const { live, auth } = this.#options.config;
    const inheritingPaths = () => [
      ...live.inheritingPaths,
      ...(auth.tenancy?.tenants ?? []).flatMap(({ acl, path }) => (acl === "Open" ? [] : path)),
    ];
    const rules = { inheritingPaths, tenancy: () => auth.tenancy };
    return new ReadService(this.replica.tree, this.#watches, { ...options, ...rules });
  }

  #changeRole(event: RoleEvent): void {
    const { role, serving, epoch, leader } = event;
    this.metrics.roles.changed(event, this.nowMs());
    this.metrics.flaps.roleChanged(event, this.#options.config.myId ?? 0n);
    this.#options.events.addRole(event);
    this.#options.logger.info("Role changed", { role, serving, epoch, leader });
    this.#roles.change(event);
  }
}

/** Such znodes were written under a higher `jute.maxbuffer`. */
function warnOfLargeNodes(tree: DataTree, limit: number, logger: Logger): void {
  const nodes = tree.table.longerThan(limit - REQUEST_EXTRA_BYTES);
  const [largest] = nodes.sort((left, right) => right.dataLength - left.dataLength);
  if (largest === undefined) return;
  logger.warn("Znodes exceed jute.maxbuffer: a client that rewrites them is disconnected", {
    count: nodes.length,
    largest: largest.path,
    bytes: largest.dataLength,
    limit,
    advice: "Give all servers the -Djute.maxbuffer with which the znodes were written",
  });
}
