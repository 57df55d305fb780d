/**
 * Assembles one server from its configuration and starts it: the disk first, then the ports for
 * peers, then the client ports. It stops the server in the opposite order. Problems with the
 * environment (directories, ports) are found here, before the server takes part in the ensemble.
 */
import type { LookupFunction } from "node:net";
import type { StagedRestore } from "../admin/index.ts";
import { formatAddress, messageOf, type Clock, type Logger } from "../base/index.ts";
import { loadServerConfig, ConfigError, type ServerConfig } from "../config/index.ts";
import { ADVERTISED_KEY } from "../config/keys/index.ts";
import { Storage, readServerKeys, StorageError } from "../storage/index.ts";
import { KnownAddresses } from "../system/index.ts";
import { DISPLACED_VOTE, capabilitiesOf, type ServerSpec } from "../wire/index.ts";
import { quarantineCheck } from "./admin/disk-checks.ts";
import {
  AdminCommands,
  AdminServer,
  FourLetterWordService,
  Probes,
  ServerFacts,
  TraceMask,
  describeServer,
  endSession,
} from "./admin/index.ts";
import { portCheck } from "./admin/port-checks.ts";
import { Readiness } from "./admin/readiness.ts";
import { openAuditTrail, type AuditTrail } from "./audit/index.ts";
import { openKerberos, openTokens, type SessionKeys } from "./auth/index.ts";
import { ClientPorts } from "./clients/client-ports.ts";
import { createMetricsService } from "./create-metrics-service.ts";
import { createReplica } from "./create-replica.ts";
import { RateLimitedLog } from "./limits/index.ts";
import { QuotaReport } from "./limits/quota-report.ts";
import { loadFromDisk, lostLogRule } from "./load-from-disk.ts";
import { footprintBytesMax, readMemoryBudget, watchGarbage, MemoryGuard } from "./memory/index.ts";
import { ClientRoom, VoterLimits, followMemoryLimit, type MemoryBudget } from "./memory/index.ts";
import { TenantShares } from "./memory/index.ts";
import { ServerMetrics, type MetricsService } from "./metrics/index.ts";
import { ElectionNetwork, type ElectionNetworkOptions } from "./peers/election-network.ts";
import { MemberProof } from "./peers/member-proof.ts";
import { PeerGate } from "./peers/peer-gate.ts";
import { PeerAnomalies } from "./peers/peer-anomalies.ts";
import { PeerReachability } from "./peers/peer-reachability.ts";
import { SaslTransport } from "./peers/sasl-transport.ts";
import { findMembers, type Members } from "./reconfig/find-members.ts";
import { bindEndpoint, listenHost } from "./reconfig/index.ts";
import { recordHistory } from "./record-history.ts";
import { refuseOtherWorkingDirectory } from "./relative-data-dir.ts";
import { refuseMemberFolders } from "./replica/refuse-alone.ts";
import type { Replica } from "./replica/replica.ts";
import { NodeReaper } from "./requests/node-reaper.ts";
import { RequestProcessor, type RequestProcessorOptions } from "./requests/request-processor.ts";
import { pooledKeyHasher } from "./sessions/keyed-session-id.ts";
import { ActiveSettings, type Reloaded } from "./active-settings.ts";
import { ServerTls } from "./tls/index.ts";
import { checkWorkers } from "./workers/index.ts";

export interface StartServerOptions {
  readonly config: ServerConfig;
  readonly logger: Logger;
  readonly clock: Clock;
  /** Resolves the host names of peers, at each dial. @default the system's resolver */
  readonly lookup?: LookupFunction | undefined;
  /** Whether to try the ports of the other voters from time to time. @default true */
  readonly triesPeers?: boolean;
  /** Whether the keys of sessions are hashed in Node's thread pool. @default true */
  readonly hashesInPool?: boolean;
  /** Measures the work for clients, in ms. @default the monotonic clock */
  readonly stopwatch?: (() => number) | undefined;
  /** Reads the configuration again. @default loads the file that it came from */
  readonly readConfig?: (() => ServerConfig) | undefined;
  /** Does what `readConfig` would block for. A failure is thrown by that. @default nothing */
  readonly prepareReload?: (() => Promise<void>) | undefined;
  /** Returns what `member_state` reports of restored data on the volume. @default nothing */
  readonly stagedRestore?: (() => StagedRestore | null) | undefined;
}

export interface RunningServer {
  /** The port for clients; 0 when there is none. */
  readonly clientPort: number;
  /** The port for commands and probes over HTTP; null when they are not served. */
  readonly adminPort: number | null;
  /** The port for clients with TLS; 0 when there is none. */
  readonly secureClientPort: number;
  /**
   * Applies changes in the configuration files, as far as they need no restart.
   *
   * @throws ConfigError when the files cannot be used; then nothing changes.
   */
  reload(): Reloaded;
  /** Like `reload`, after `prepareReload`. */
  prepareAndReload(): Promise<Reloaded>;
  /** Sets the servers that may catch up before they are members, each from its listed address. */
  expect(lines: readonly ServerSpec[]): void;
  /** Returns a few lines for people: the server's role, load and connections. */
  describe(): string;
  /** Whether it has had clients of several accounts. */
  isShared(): boolean;
  /** Returns the most memory that this server's data may take. */
  dataBytesMax(): number;
  /** Ends a session, as the admin command `end_session` does. @throws Error with its refusal */
  endSession(id: bigint): Promise<void>;
  /**
   * Stops the server in order; resolves when everything acknowledged is on disk. Without
   * `handsOver`, it waits neither for a successor nor for the answers to its clients.
   */
  stop(options?: { readonly handsOver?: boolean }): Promise<void>;
  /** Resolves when the server has stopped; rejects when a failure has ended it. */
  readonly done: Promise<void>;
}

/** Id of a standalone server without a `myid`. */
const STANDALONE_SID = 1n;

/**
 * @throws StorageError when the directories cannot be used, or their history is incomplete.
 * @throws ConfigError when a key store, trust store or keytab cannot be used.
 * @throws ListenError when the port for clients or metrics cannot be opened.
 */
export async function startServer(options: StartServerOptions): Promise<RunningServer> {
  const { config, logger, clock } = options;
  const sid = config.myId ?? STANDALONE_SID;
  const { readConfig = () => loadServerConfig(config.file) } = options;
  checkWorkers(config);
  const tls = new ServerTls(config, clock, logger);
  const gate = new PeerGate(tls);
  const settings = new ActiveSettings(config, readConfig, logger, tls);
  settings.attachPreparation(options.prepareReload);
  const facts = new ServerFacts({ config, settings, sid, clock, tls, gate });
  const traceMask = new TraceMask();
  const readiness = new Readiness();
  const admin = new AdminServer({
    config: config.admin,
    sid: config.myId,
    commands: new AdminCommands(facts, traceMask, logger),
    probes: new Probes(facts, readiness),
    steps: facts.steps,
    clock,
    tls,
    logger,
  });
  // The admin server starts before the disk is read, so that it can answer probes meanwhile.
  if (config.admin.isEnabled) await admin.listen();
  facts.adminPort = admin.port;
  facts.stagedRestore = options.stagedRestore;
  const words = new FourLetterWordService(facts, traceMask, readiness, logger);
  const budget = await readMemoryBudget(config);
  const stops = [watchGarbage(budget, clock), followMemoryLimit(budget, config, logger)];
  const unwatchMemory = (): void => stops.forEach((stop) => stop());
  try {
    const { lookup } = new KnownAddresses(options.lookup);
    const { quorumSasl } = config;
    const sasl = quorumSasl && (await SaslTransport.open(quorumSasl, { config, clock, tls, gate }));
    const parts = { sid, facts, words, admin, readiness, tls, gate, sasl, budget, unwatchMemory };
    const { sessionKeys } = settings;
    return await openAndStart({ ...options, lookup, sessionKeys, ...parts });
  } catch (error) {
    unwatchMemory();
    tls.stop();
    admin.close();
    throw error;
  }
}

/** The start options, and the parts that were created from them. */
interface StartContext extends StartServerOptions {
  readonly sid: bigint;
  readonly facts: ServerFacts;
  readonly words: FourLetterWordService;
  readonly admin: AdminServer;
  readonly readiness: Readiness;
  readonly tls: ServerTls;
  readonly gate: PeerGate;
  readonly sasl: SaslTransport | null;
  readonly budget: MemoryBudget;
  readonly sessionKeys: SessionKeys;
  readonly unwatchMemory: () => void;
}

async function openAndStart(context: StartContext): Promise<RunningServer> {
  const { config, logger } = context;
  await refuseOtherWorkingDirectory(config);
  await refuseMemberFolders(config);
  const storage = await Storage.open({
    dataDir: config.dataDir,
    dataLogDir: config.dataLogDir,
    logger,
    preAllocBytes: config.preAllocSizeKb * 1024,
    snapRetainCount: config.autopurgeSnapRetainCount,
    snapshotCompression: config.snapshotCompression,
    keys: readServerKeys(config.diskEncryption),
    trustEmpty: config.snapshotTrustEmpty,
    createFolders: config.dataDirAutocreate,
    lostLog: await lostLogRule(config),
    keepsFiles: true,
    forceSync: config.forceSync,
    txnLogSizeLimitBytes: Math.max(0, config.txnLogSizeLimitKb) * 1024,
    fsyncWarningThresholdMs: config.fsyncWarningThresholdMs,
  });
  context.facts.settings.attachKeys(() => rereadDiskKeys(storage, config));
  context.readiness.add(quarantineCheck(storage));
  const { auditFile: file } = config;
  const { clock, tls } = context;
  let audit: AuditTrail | undefined;
  try {
    if (file !== null) audit = openAuditTrail({ file, clock, logger }, tls.audit);
    const members = await findMembers(storage, context);
    return await startOn(storage, { ...context, audit, ...members });
  } catch (error) {
    audit?.serverFailed();
    await audit?.close();
    await storage.close();
    throw error;
  }
}

/** The context once the members are known; its `config` has the members in force. */
interface MemberContext extends StartContext, Members {
  readonly config: ServerConfig;
  readonly audit: AuditTrail | undefined;
}

async function startOn(storage: Storage, context: MemberContext): Promise<RunningServer> {
  const { config, logger, clock, facts, admin, audit, view, files } = context;
  const metrics = new ServerMetrics(clock.monotonicMs());
  const { loaded, ...fromDisk } = await loadFromDisk(storage, metrics, context);
  const { fileWatch } = facts;
  await fileWatch.search();
  const { promise: done, resolve, reject } = Promise.withResolvers<undefined>();
  const limitedLog = new RateLimitedLog(logger, clock);
  const anomalies = new PeerAnomalies(limitedLog, metrics, audit?.access);
  const { memory, ...limits } = createMemoryGuard(context, limitedLog, () => processor);
  const options = await processorOptions(context, { limitedLog, metrics, failed: reject });
  const reporters = { metrics, anomalies, quotaReport: new QuotaReport(limitedLog) };
  const proof = createMemberProof(context, anomalies);
  const parts = { ...context, ...fromDisk, ...reporters, storage, memory, proof };
  const reach = new PeerReachability(context.sasl ?? context.gate, context);
  // A closure would keep `loaded` in memory after its tree has been replaced.
  const newReplica = createReplica.bind(null, loaded, { ...parts, gate: reach.transport });
  const processor: RequestProcessor = new RequestProcessor({ ...options, ...limits }, newReplica);
  const { replica } = processor;
  processor.leadership.findUnreachable = () => reach.unreachableVoters;
  const measured = { ...parts, processor, replica, fileWatch };
  const metricsService = createMetricsService(measured, facts.steps);
  facts.attach({
    replica,
    reach,
    proof,
    ensemble: view,
    clients: processor,
    storage,
    memory,
    metrics: metricsService,
  });
  const election = createElectionNetwork({ ...parts, failed: reject }, processor, reach);
  const clients = createClientPorts(context, limitedLog, processor);
  facts.attachPorts(clients);
  const periodic = [createReaper(processor, config, clock), memory];
  followEnsemble(context, election, clients);
  const stop = createStop(processor, async () => {
    admin.close();
    reach.stop();
    proof.stop();
    context.tls.stop();
    context.sasl?.stop();
    audit?.serverStopping();
    metricsService.stop();
    recorder.stop();
    for (const task of periodic) task.stop();
    context.unwatchMemory();
    processor.authenticator.tokens?.keys.stop();
    clients.close();
    processor.close();
    await Promise.all([replica.stop(), clients.stopWorkers()]);
    await files?.drain();
    await audit?.close();
    resolve(undefined);
  });
  followCredentials(context);
  followReloads(facts, processor);
  addPortChecks(context.readiness, replica, election);
  // Avoids an unhandled rejection while the ports open. The caller gets a derived promise.
  done.catch(() => undefined);
  await openPorts(metricsService, replica, election, clients);
  recordMembers(context);
  replica.start(election);
  if (context.triesPeers !== false) reach.start();
  for (const task of periodic) task.start();
  const recorder = recordHistory(facts, context.readiness, storage.stats.syncMs);
  processor.authenticator.tokens?.keys.start();
  audit?.serverStarted();
  const expect = (lines: readonly ServerSpec[]): void => replica.joiners.list(lines);
  return { ...portsOf(clients, admin), ...controlsOf(context), expect, stop, done: done.then() };
}

function portsOf(
  { plainPort, securePort }: ReturnType<typeof createClientPorts>,
  admin: MemberContext["admin"],
): Pick<RunningServer, "clientPort" | "secureClientPort" | "adminPort"> {
  return { clientPort: plainPort, secureClientPort: securePort, adminPort: admin.port };
}

function controlsOf(
  context: MemberContext,
): Pick<
  RunningServer,
  "reload" | "prepareAndReload" | "describe" | "isShared" | "dataBytesMax" | "endSession"
> {
  const { facts } = context;
  return {
    reload: () => facts.settings.reload(),
    prepareAndReload: () => facts.settings.prepareAndReload(),
    describe: () => describeServer(facts),
    isShared: () => facts.clients.accounts.areSeveral,
    dataBytesMax: () => dataBytesMaxOf(context),
    async endSession(id) {
      const { data = {} } = await endSession(facts, id);
      if ("error" in data) throw new Error(String(data.error));
    },
  };
}

async function processorOptions(
  context: MemberContext,
  parts: Pick<RequestProcessorOptions, "limitedLog" | "metrics" | "failed">,
): Promise<RequestProcessorOptions> {
  const { config, logger, clock, sid, facts, words, audit, budget, hashesInPool } = context;
  return {
    ...parts,
    config,
    sid,
    clock,
    logger,
    events: facts.events,
    steps: facts.steps,
    requestBytesMax: budget.requestBytes,
    audit,
    sessionKeys: facts.settings.sessionKeys,
    keyHasher: hashesInPool === false ? undefined : pooledKeyHasher(),
    stopwatch: context.stopwatch,
    kerberos: await openKerberos(config.auth, clock, parts.limitedLog),
    tokens: await openTokens(config.auth, clock, logger),
    fourLetterWord: (connection, word, rest) => words.answer(connection, word, rest),
  };
}

function dataBytesMaxOf({ config, budget }: MemberContext): number {
  return config.live.isMemoryGuarded ? footprintBytesMax(budget.limitMiB) : Infinity;
}

function followCredentials({ tls, gate, sasl, view }: MemberContext): void {
  const sweep = (): void => gate.sweep();
  tls.start(() => view.lines, sweep);
  // A proposed member's id may be in use by a guest, whose acknowledgements must not count for it.
  view.onChange(sweep);
  if (sasl !== null) view.onChange(() => sasl.sweep());
}

function followReloads(facts: ServerFacts, processor: RequestProcessor): void {
  followAdvertised(facts, processor);
  followOperatorDigests(facts, processor);
}

/** A member may join before its address is advertised. Clients must then read the members again. */
function followAdvertised({ settings }: ServerFacts, processor: RequestProcessor): void {
  settings.onChange(({ applied }) => {
    if (!applied.some((key) => key.includes(ADVERTISED_KEY))) return;
    for (const client of processor.connections)
      if (client.view) processor.reads.viewChanged(client);
  });
}

/** A login outlives its password unless the connection ends. That ends its feed too. */
function followOperatorDigests({ settings }: ServerFacts, processor: RequestProcessor): void {
  settings.onChange(() => {
    for (const client of processor.connections) if (client.identity.isRevoked) client.destroy();
  });
}

function addPortChecks(
  readiness: Readiness,
  replica: Replica,
  election: ElectionNetwork | undefined,
): void {
  readiness.add(portCheck(replica.ports, "The server cannot be elected leader"));
  if (election !== undefined) readiness.add(portCheck(election, "The server cannot receive votes"));
}

/**
 * Opens all ports or none. The ports between servers may open later.
 *
 * @throws ListenError for the first port that cannot be opened.
 */
async function openPorts(
  metrics: MetricsService,
  replica: Replica,
  election: ElectionNetwork | undefined,
  clients: ClientPorts,
): Promise<void> {
  try {
    await metrics.start();
    await replica.ports.hold();
    await election?.listen();
    await clients.listen();
  } catch (error) {
    metrics.stop();
    replica.ports.close();
    election?.close();
    clients.close();
    await clients.stopWorkers();
    throw error;
  }
}

function createReaper(
  { replica, metrics }: RequestProcessor,
  config: ServerConfig,
  clock: Clock,
): NodeReaper {
  return new NodeReaper(replica, {
    clock,
    metrics,
    checkIntervalMs: config.containerCheckIntervalMs,
    perMinuteMax: config.containerMaxPerMinute ?? Infinity,
    unusedMsMax: config.containerMaxNeverUsedIntervalMs,
  });
}

function createMemberProof(context: MemberContext, anomalies: PeerAnomalies): MemberProof {
  const { takesJoiners, electionConnectTimeoutMs, tickTimeMs, syncLimitTicks } = context.config;
  // The first limit is Ensemble's, and the second ZooKeeper's.
  const greetingTimeoutMs = Math.min(electionConnectTimeoutMs, tickTimeMs * syncLimitTicks);
  return new MemberProof({ ...context, isOpen: takesJoiners, greetingTimeoutMs, anomalies });
}

function createElectionNetwork(
  context: MemberContext & Pick<ElectionNetworkOptions, "anomalies" | "proof" | "failed">,
  { replica, authenticator: { sessionKeys } }: RequestProcessor,
  reach: PeerReachability,
): ElectionNetwork | undefined {
  const { config, sid, view, lookup, logger, anomalies, proof, failed } = context;
  const own = view.electionEndpoints.get(sid);
  if (!config.replicated || own === undefined) return undefined;
  return new ElectionNetwork({
    sid,
    bind: bindEndpoint(own, config),
    address: formatAddress(own),
    peers: view.electionEndpoints,
    takesJoiners: config.takesJoiners || config.reconfigEnabled,
    hasKeyFile: sessionKeys.hasFile,
    currentEpoch: () => replica.peer.currentEpoch,
    connectTimeoutMs: config.electionConnectTimeoutMs,
    tcpKeepAlive: config.tcpKeepAlive,
    lookup,
    logger,
    anomalies,
    transport: reach.transport,
    proof,
    listenTriesMax: config.electionListenTriesMax,
    failed,
    received: (from, notification) => {
      if (replica.joiners.mayVote(from)) {
        if (notification.leader !== DISPLACED_VOTE)
          reach.heard(from, capabilitiesOf(notification).isEnsemble);
        sessionKeys.notePeer(notification);
      }
      replica.receiveNotification(from, notification);
    },
    receivedUnproven: (from, notification) => replica.receiveUnproven(from, notification),
    needsVote: (to) => {
      replica.schedule();
      replica.peer.tellVote(to);
    },
  });
}

function createClientPorts(
  { config, tls }: MemberContext,
  limitedLog: RateLimitedLog,
  processor: RequestProcessor,
): ClientPorts {
  return new ClientPorts({
    config,
    limitedLog,
    gate: processor,
    added: (connection) => {
      processor.add(connection);
    },
    credentials: tls.client,
  });
}

function createMemoryGuard(
  { config, sid, budget, clock, logger }: MemberContext,
  limitedLog: RateLimitedLog,
  processor: () => RequestProcessor,
): { memory: MemoryGuard; clientRoom: ClientRoom; voterLimits: VoterLimits } {
  const isOn = () => config.live.isMemoryGuarded;
  const limit = () => {
    const { peer } = processor().replica;
    return isOn() && peer.role === "leading" ? peer.leastMemory : undefined;
  };
  const clientBytes = () => processor().clientMemory.mostAmong(processor().replica.peer.learners());
  const tree = () => processor().replica.tree;
  const shares = new TenantShares({
    ...{ auth: config.auth, tree },
    limitBytes: () => (isOn() ? footprintBytesMax(limit()?.mib ?? budget.limitMiB) : Infinity),
    nowMs: () => processor().turnMs(),
    usageOf: (rule) => processor().accounts.usageByRule.get(rule),
  });
  const clientRoom = new ClientRoom({ budget, isOn, server: processor, shares, limitedLog });
  const voterLimits = new VoterLimits(sid, budget, clientRoom, () => processor().replica.peer);
  const shared = { budget, voterLimits, shares, clock, logger, limitedLog };
  const memory = new MemoryGuard({ ...shared, limit, clientBytes, tree });
  return { memory, clientRoom, voterLimits };
}

/**
 * Applies a change of the ensemble's members to the parts of a server that depend on it: the
 * election port, the client port and the configuration files. (The quorum port follows by itself.)
 * Nobody waits for this. If a port cannot be opened, the server logs an error; the change is in
 * force anyway.
 */
function followEnsemble(
  context: MemberContext,
  election: ElectionNetwork | undefined,
  clients: ClientPorts,
): void {
  const { view, config, sid, logger } = context;
  let moves = Promise.resolve();
  let before = view.own;
  const move = async (): Promise<void> => {
    const own = view.electionEndpoints.get(sid);
    if (own !== undefined) {
      await election?.move(bindEndpoint(own, config), formatAddress(own), view.isOwnHearsay);
    }
    const was = before;
    const is = view.own;
    before = is;
    for (const isSecure of [false, true]) {
      const field = isSecure ? "secureClientAddress" : "clientAddress";
      const client = is?.[field];
      const endpoint = client && { host: listenHost(client.host) ?? "0.0.0.0", port: client.port };
      if (endpoint !== undefined && (await clients.move(endpoint, isSecure))) continue;
      if (is !== undefined && (client === undefined) !== (was?.[field] === undefined)) {
        logger.warn("Adding or removing a client port requires a restart", { isSecure });
      }
    }
  };
  const failed = (error: unknown): void => {
    const reason = messageOf(error);
    logger.error("Cannot listen on this server's reconfigured address", { reason });
  };
  view.onChange(() => {
    recordMembers(context);
    moves = moves.then(move).catch(failed);
  });
}

/** With a predecessor's line in its files, this server could not listen after a restart. */
function recordMembers({ files, view }: MemberContext): void {
  if (!view.isOwnHearsay) files?.record(view.active, view.lastSeen);
}

/** All calls share one `close`, so that none resolves while another still writes to the disk. */
function createStop(
  processor: RequestProcessor,
  close: () => Promise<void>,
): RunningServer["stop"] {
  let closing: Promise<void> | undefined;
  return async ({ handsOver = true } = {}) => {
    if (handsOver) await processor.leadership.resign();
    if (handsOver) await processor.drain.stop();
    await (closing ??= close());
  };
}

/** @throws ConfigError when the server could not start with these keys; it keeps its keys then. */
function rereadDiskKeys(storage: Storage, { file, diskEncryption }: ServerConfig): void {
  if (diskEncryption === null) return;
  try {
    storage.replaceKeys(readServerKeys(diskEncryption));
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    const expected = `a file with all keys in use. ${error.message.replaceAll("\n", ". ")}`;
    throw new ConfigError({ file, key: "ensemble.encryption.keyFile", expected }, { cause: error });
  }
}
