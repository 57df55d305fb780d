/**
 * Turns the text of a `zoo.cfg` into a `ServerConfig`. It reads the file as ZooKeeper 3.9 does.
 * Server lines are in this file or in the one that `dynamicConfigFile` names. This server's id is
 * in `<dataDir>/myid`, and its client address is in its own server line or in `clientPort`.
 *
 * It is stricter where ZooKeeper would start with something other than the user asked for: paths
 * that are obvious mistakes, server ids that are not in the list, security settings that cannot be
 * honoured. It opens no file itself: the caller passes a function that reads files.
 */
import { join } from "node:path";
import { DEFAULT_JUTE_MAX_BYTES, isEnsembleId } from "../wire/index.ts";
import { checkPaths } from "./checks/check-paths.ts";
import { findDataFolders } from "./checks/find-data-folders.ts";
import { warnIfUnsafe, warnIfUnreachable } from "./checks/warn-of-settings.ts";
import type { ConfigSource } from "./config-source.ts";
import { SESSION_KEY_FILE_KEY } from "./keys/config-keys-encryption.ts";
import { accountForFlags } from "./launch/account-for-flags.ts";
import { readLiveSettings } from "./live-settings.ts";
import { readExternalPort } from "./members/advertised-addresses.ts";
import { readHost, readMembership } from "./members/membership.ts";
import { readMetricsConfig } from "./metrics-config.ts";
import type { ReadTextFile } from "./read-text-file.ts";
import { readAuthSettings } from "./security/auth-settings.ts";
import { readDiskEncryption } from "./security/disk-encryption.ts";
import { readAdminHttps } from "./security/https-settings.ts";
import { refuseJavaSecurity, warnOfMissingSecurityFile } from "./security/java-security.ts";
import { SASL_GUESTS_KEY, readQuorumSasl } from "./security/quorum-sasl-settings.ts";
import { readGuests, readQuorumTls } from "./security/quorum-tls-settings.ts";
import { withTenantRules } from "./security/tenancy-rules.ts";
import { readTlsSettings } from "./security/tls-settings.ts";
import { showEntries, showProperties } from "./shown-entries.ts";
import { ConfigValues, listChoices } from "./syntax/config-values.ts";
import { parseProperties, type Property } from "./syntax/properties.ts";
import { sortEntries, warnOfUnusedFlags } from "./syntax/sort-entries.ts";
import { withoutSecrets, type ConfigWarning } from "./config-warning.ts";

/**
 * The configuration of one server process. Its fields are those that the readers below return, and
 * the table of keys describes them. The names follow ZooKeeper's keys, with the unit at the end.
 */
export interface ServerConfig extends ReturnType<typeof readServerConfig> {
  /** Digest by which the program that wrote the settings recognises them; null if none needs it. */
  readonly settingsDigest: string | null;
  /** Distinguishes servers that share an id: the pod UID. No file sets it. */
  readonly incarnation: string | null;
}

/** The admin server: commands and probes over HTTP. */
export type AdminConfig = ServerConfig["admin"];

/** The fixed limits on the requests that clients may have in flight. */
export type RequestLimitSettings = ServerConfig["requestLimits"];

const AUTOPURGE_RETAIN_MIN = 3;

/**
 * Parses and checks a server's configuration.
 *
 * @param text - content of the main file.
 * @param file - its name, for messages.
 * @param readFile - reads the other files, such as the dynamic file and `myid`.
 * @param source - other inputs, and whether an Ensemble program wrote the file.
 * @throws ConfigError for the first problem.
 */
export function parseServerConfig(
  text: string,
  file: string,
  readFile: ReadTextFile,
  source: ConfigSource = {},
): ServerConfig {
  const config = readServerConfig(text, file, readFile, source);
  const { tls, live, admin, metrics } = config;
  const acceptsTls = [tls, live.quorumTls, admin.https, metrics.https].some((one) => one !== null);
  const dialsTls = live.quorumTls?.dialsTls === true;
  refuseJavaSecurity(source, { serves: true, logsIn: false, acceptsTls, dialsTls }, readFile);
  return { ...config, settingsDigest: null, incarnation: null };
}

function readServerConfig(
  text: string,
  file: string,
  readFile: ReadTextFile,
  source: ConfigSource,
) {
  const warnings: ConfigWarning[] = [];
  const serverLines: Property[] = [];
  const values = new ConfigValues(file, source.properties);
  const properties = parseProperties(text, file);
  const flags = sortEntries(properties, source, { values, serverLines, warnings });
  warnings.push(...accountForFlags(source, values));
  findDataFolders(values, source.holdsData ?? (() => false), warnings);
  const dataDir = values.text("dataDir");
  if (dataDir === null) throw values.error("dataDir", "a data directory");
  if (source.isOwnFile !== true) checkPaths(values, warnings);
  warnIfUnsafe(values, warnings);
  const times = readTimes(values);
  const membership = readMembership({ file, values, serverLines, dataDir, readFile, warnings });
  const quorumTls = readQuorumTls(values, { ...source, ...membership }, warnings);
  const ownHost = membership.servers.get(membership.myId ?? -1n)?.addresses[0]?.host;
  const quorumSasl = readQuorumSasl(values, { ...membership, ownHost, readFile }, warnings);
  const saslGuests = quorumSasl === null ? [] : readGuests(values, SASL_GUESTS_KEY);
  warnIfUnreachable(values, membership.clientPort, warnings);
  const tls = readTlsSettings(values);
  const live = readLiveSettings(values, times.tickTimeMs, { quorumTls, saslGuests });
  const auth = readAuthSettings(values, readFile, warnings, { hasTls: tls !== null, ownHost });
  warnings.push(...warnOfMissingSecurityFile(source, values, readFile));
  warnOfUnusedFlags(flags, values, warnings);
  return {
    /** The file that this was read from, as the user named it. */
    file,
    live: { ...live, identityLimits: withTenantRules(live.identityLimits, auth.tenancy) },
    /**
     * The text of each key that is set, by its name in the table. Includes secrets, but not the
     * members' lines.
     */
    settings: values.texts(),
    /** The place that sets each of these keys, such as `zoo.cfg:9` or `JVMFLAGS`. */
    settingSources: values.sources(),
    /** As written in the file; relative to the working directory. */
    dataDir,
    ...times,
    ...membership,
    ...readDisk(values, dataDir, warnings),
    ...readClientLimits(values),
    requestLimits: readRequestLimits(values),
    electionConnectTimeoutMs: values.integer("cnxTimeout"),
    // In ZooKeeper, 0 means no limit.
    electionListenTriesMax: values.integer("electionPortBindRetry") || Infinity,
    electionNotificationMinMs: values.integer("fastleader.minNotificationInterval"),
    electionNotificationMaxMs: values.integer("fastleader.maxNotificationInterval"),
    ...readObserverSettings(values),
    ...readIdentity(values),
    quorumListenOnAllIps: values.boolean("quorumListenOnAllIPs"),
    tcpKeepAlive: values.boolean("tcpKeepAlive"),
    /** Null for initLimit. */
    epochWaitMs: nonNegative(values.integer("leader.maxTimeToWaitForEpoch")),
    // A standalone server is the whole ensemble, so its sessions are global in any case.
    localSessionsEnabled: membership.replicated && values.boolean("localSessionsEnabled"),
    localSessionsUpgradingEnabled: values.boolean("localSessionsUpgradingEnabled"),
    readOnlyModeEnabled: membership.replicated && values.boolean("readonlymode.enabled"),
    skipAcl: values.boolean("skipACL"),
    ...readSecurePort(values),
    /**
     * Port whose clients see the advertised addresses. In all else it is like `clientPort`, or like
     * `secureClientPort` if that is the only one.
     */
    externalPort: readExternalPort(values, membership, live.advertised, warnings),
    /** Null when no client port accepts TLS. */
    tls,
    auth,
    /** Null when servers do not log in to each other. */
    quorumSasl,
    ...readNodeKinds(values),
    ...readNodeLimits(values),
    clickHouse: values.boolean("ensemble.clickhouse"),
    admin: readAdmin(values, warnings),
    /** The main file's entries in their order, without secrets, for display. */
    shownEntries: showEntries(properties),
    /**
     * Settings that are Java system properties in ZooKeeper, without secrets, for display. If a
     * name occurs twice, the later entry wins.
     */
    shownProperties: showProperties(properties, source.properties ?? []),
    metrics: readMetricsConfig(values, source),
    auditFile: readAuditFile(values, dataDir),
    warnings: warnings.map(withoutSecrets) as readonly ConfigWarning[],
  } as const;
}

/** Returns null for a negative value, which means that the key is not set. */
function nonNegative(value: number): number | null {
  return value < 0 ? null : value;
}

/**
 * The limits of ZooKeeper's sample file, for a standalone server. It uses only the second one, for
 * the default of `diskStallLimitMs`.
 */
const INIT_LIMIT_STANDALONE = 10;
const SYNC_LIMIT_STANDALONE = 5;
/** Four heartbeats. */
const ELECTION_TIMEOUT_MS_MIN = 400;

function readTimes(values: ConfigValues) {
  const tickTimeMs = values.integer("tickTime");
  const ticks = (name: "initLimit" | "syncLimit", standalone: number): number => {
    const set = values.integer(name) ?? 0;
    return set < 1 ? standalone : set;
  };
  const syncLimitTicks = ticks("syncLimit", SYNC_LIMIT_STANDALONE);
  const electionMs =
    values.integer("ensemble.election.timeout") ??
    Math.max(1000, Math.ceil((syncLimitTicks * tickTimeMs) / 10));
  return {
    tickTimeMs,
    initLimitTicks: ticks("initLimit", INIT_LIMIT_STANDALONE),
    syncLimitTicks,
    electionTimeoutMs: electionMs === 0 ? 0 : Math.max(electionMs, ELECTION_TIMEOUT_MS_MIN),
    diskStallLimitMs: values.integer("ensemble.disk.stallLimit") ?? syncLimitTicks * tickTimeMs,
  };
}

function readDisk(values: ConfigValues, dataDir: string, warnings: ConfigWarning[]) {
  const retain = values.integer("autopurge.snapRetainCount");
  if (retain < AUTOPURGE_RETAIN_MIN) {
    warnings.push(values.wrongValue("autopurge.snapRetainCount", "3 or more", "3 is used instead"));
  }
  if (values.integer("autopurge.purgeInterval") <= 0) {
    const what = "is 0, as in ZooKeeper: snapshots and logs are kept until the disk is full";
    warnings.push(values.warning("no_purge", "autopurge.purgeInterval", what));
  }
  return {
    dataLogDir: values.nonEmptyText("dataLogDir", "a transaction log directory") ?? dataDir,
    dataDirAutocreate: values.boolean("datadir.autocreate"),
    dbAutocreate: values.boolean("db.autocreate"),
    snapshotTrustEmpty: values.boolean("snapshot.trust.empty"),
    snapCount: values.integer("snapCount"),
    /** Whether large trees get fewer snapshots. */
    snapCountGrows: !values.has("snapCount"),
    snapSizeLimitKb: values.integer("snapSizeLimitInKb"),
    snapshotCompression: readCompression(values, warnings),
    diskEncryption: readDiskEncryption(values),
    /** Null for ZooKeeper's scheme of session passwords. */
    sessionKeyFile: values.nonEmptyText(SESSION_KEY_FILE_KEY, "the path of a key file"),
    txnLogSizeLimitKb: values.integer("txnLogSizeLimitInKb"),
    preAllocSizeKb: values.integer("preAllocSize"),
    resyncOnMismatch: values.boolean("ensemble.resyncOnMismatch"),
    forceSync: values.boolean("forceSync"),
    fsyncWarningThresholdMs: values.integer("fsync.warningthresholdms"),
    commitLogCount: values.integer("commitLogCount"),
    snapshotSizeFactor: values.number("snapshotSizeFactor"),
    learnerQueueMaxKb: values.integer("ensemble.learnerQueueMaxInKb"),
    memory: {
      /** Null for the limit of the cgroup or the machine. */
      limitMiB: values.integer("ensemble.memoryLimitInMb"),
      /** If so, `learnerQueueMaxKb` applies also with little memory. */
      isLearnerQueueSet: values.has("ensemble.learnerQueueMaxInKb"),
    } as const,
    maxConcurrentSnapSyncs: values.integer("leader.maxConcurrentSnapSyncs"),
    maxConcurrentDiffSyncs: values.integer("leader.maxConcurrentDiffSyncs"),
    autopurgeEnabled: values.integer("autopurge.purgeInterval") > 0,
    autopurgeSnapRetainCount: Math.max(retain, AUTOPURGE_RETAIN_MIN),
  };
}

function readObserverSettings(values: ConfigValues) {
  const port = values.integer("observerMasterPort");
  return {
    /** Null when observers learn from the leader. */
    observerMasterPort: port > 0 ? port : null,
    observerMasterBytesMax: values.integer("observerMaster.sizeLimit"),
    observerReconnectDelayMs: values.integer("observer.reconnectDelayMs"),
    observerElectionDelayMs: values.integer("observer.election.DelayMs"),
  };
}

function readIdentity(values: ConfigValues) {
  const bootstrap = values.choice("ensemble.bootstrap");
  const ensembleId = values.text("ensemble.id");
  if (ensembleId !== null && !isEnsembleId(ensembleId)) {
    throw values.error("ensemble.id", "a UUID, or up to 64 letters, digits and ._-");
  }
  const takesJoiners = values.boolean("ensemble.joiners");
  return { bootstrap, ensembleId, takesJoiners, runAlone: values.boolean("ensemble.runAlone") };
}

function readCompression(values: ConfigValues, warnings: ConfigWarning[]) {
  const key = "snapshot.compression.method";
  const method = values.findChoice(key);
  if (method === null && values.text(key) !== null) {
    warnings.push(values.wrongValue(key, listChoices(key), "snapshots are not compressed"));
  }
  return method;
}

function readClientLimits(values: ConfigValues) {
  const backlog = values.integer("clientPortListenBacklog");
  return {
    /** Null leaves it to the system. */
    clientPortListenBacklog: backlog < 1 ? null : backlog,
    sessionlessTimeoutMs: values.integer("nio.sessionlessCnxnTimeout"),
    juteMaxBufferBytes: values.integer("jute.maxbuffer"),
    zookeeperMaxBufferBytes: readZooKeeperMaxBuffer(values),
    clientWorkers: values.integer("ensemble.clientWorkers"),
    clientTcpKeepAlive: values.boolean("clientTcpKeepAlive"),
    leaderServes: values.boolean("leaderServes"),
  };
}

/**
 * Returns the `jute.maxbuffer` of the members that are ZooKeeper servers. If it is set by a Java
 * flag, ZooKeeper servers are assumed to have the same flag. They ignore a line in the file.
 */
function readZooKeeperMaxBuffer(values: ConfigValues): number {
  const name = "jute.maxbuffer";
  const isFlag = values.has(name) && values.place(name).line === 0;
  const stated = values.integer("ensemble.zookeeperMaxBuffer");
  return stated ?? (isFlag ? values.integer(name) : DEFAULT_JUTE_MAX_BYTES);
}

function readRequestLimits(values: ConfigValues) {
  return {
    requestThrottleMax: values.integer("request_throttle_max_requests"),
    throttledOpWaitMs: values.integer("throttled_op_wait_time"),
    // 0 also turns the limit off.
    largeRequestThresholdBytes: values.integer("largeRequestThreshold") || -1,
    largeRequestBytesMax: values.integer("largeRequestMaxBytes"),
    replyBytesMax: Math.max(
      values.integer("ensemble.replyMaxInBytes"),
      Math.min(2 * values.integer("jute.maxbuffer"), 2 ** 30),
    ),
  } as const;
}

function readNodeKinds(values: ConfigValues) {
  return {
    extendedTypesEnabled: values.boolean("extendedTypesEnabled"),
    emulate353TtlNodes:
      values.boolean("extendedTypesEnabled") && values.boolean("emulate353TTLNodes"),
    /**
     * ZooKeeper servers read the transaction according to their own setting. If it differs, they
     * conclude that the tree is wrong.
     */
    closeSessionTxnEnabled: values.boolean("closeSessionTxn.enabled"),
    multiCreate2: values.boolean("ensemble.multiCreate2"),
    containerCheckIntervalMs: values.integer("znode.container.checkIntervalMs"),
    containerMaxPerMinute: values.integer("znode.container.maxPerMinute"),
    containerMaxNeverUsedIntervalMs: values.integer("znode.container.maxNeverUsedIntervalMs"),
  };
}

function readNodeLimits(values: ConfigValues) {
  const name = "ensemble.ephemeralPathsMaxInBytes";
  const ephemeralBytesMax = values.integer(name);
  const limit = 2 * values.integer("jute.maxbuffer");
  if (ephemeralBytesMax !== null && ephemeralBytesMax > limit) {
    throw values.error(name, `at most ${limit}, twice jute.maxbuffer`);
  }
  return {
    enforceQuota: values.boolean("enforceQuota"),
    /** Null for as much as every member can read. */
    ephemeralBytesMax,
  };
}

function readHostNames(values: ConfigValues): readonly string[] | null {
  const key = "ensemble.admin.hostNames";
  const expected = "names without ports, separated by commas, or *";
  const names =
    values
      .nonEmptyText(key, expected)
      ?.split(",")
      .map((name) => name.trim()) ?? null;
  if (names?.some((name) => !/^(?:[\w.-]+|\*)$/u.test(name)) === true)
    throw values.error(key, expected);
  return names;
}

function readAdmin(values: ConfigValues, warnings: ConfigWarning[]) {
  const commandUrl = values.textOrDefault("admin.commandURL");
  if (!/^(\/[A-Za-z0-9._~-]+)+$/u.test(commandUrl)) {
    throw values.error("admin.commandURL", "a path such as /commands, of letters, digits and ._~-");
  }
  return {
    isEnabled: values.boolean("admin.enableServer"),
    address: values.textOrDefault("admin.serverAddress"),
    port: values.integer("admin.serverPort"),
    /** Starts with a slash and does not end with one. */
    commandUrl,
    idleTimeoutMs: values.integer("admin.idleTimeout"),
    rateLimiterIntervalMs: values.integer("admin.rateLimiterIntervalInMS"),
    isSnapshotEnabled: values.boolean("admin.snapshot.enabled"),
    isRestoreEnabled: values.boolean("admin.restore.enabled"),
    /** Accepted besides the server's own; null exempts most callers from the check. */
    hostNames: readHostNames(values),
    https: readAdminHttps(values, warnings),
  } as const;
}

function readAuditFile(values: ConfigValues, dataDir: string): string | null {
  if (!values.boolean("audit.enable")) return null;
  return values.text("ensemble.audit.file") ?? join(dataDir, "zookeeper_audit.log");
}

function readSecurePort(values: ConfigValues) {
  const secureClientPort = values.integer("secureClientPort");
  const secureClientPortAddress = readHost(values, "secureClientPortAddress");
  if (secureClientPort === null && secureClientPortAddress !== null) {
    throw values.error("secureClientPortAddress", "secureClientPort to be set as well");
  }
  const clientPortUnification = values.boolean("client.portUnification");
  const isClientTlsRequired = values.boolean("ensemble.ssl.required");
  if (isClientTlsRequired && !clientPortUnification) {
    throw values.error("ensemble.ssl.required", "client.portUnification=true to be set as well");
  }
  return {
    clientPortUnification,
    isClientTlsRequired,
    /** Null for none, 0 to let the system choose. */
    secureClientPort,
    /** Null means every interface. */
    secureClientPortAddress,
  };
}
