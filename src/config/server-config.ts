/**
 * The settings that a server starts with, from a `zoo.cfg`, its dynamic file and its `myid`:
 * parsed, checked and with defaults filled in. The names follow ZooKeeper's keys, with the unit at
 * the end; `parse-server-config.ts` maps keys to fields. Nothing here reads a file.
 */
import type { ServerSpec } from "../wire/index.ts";
import type { LiveSettings } from "./live-settings.ts";
import type { MetricsConfig } from "./metrics-config.ts";
import type { AuthSettings } from "./security/auth-settings.ts";
import type { DiskEncryption } from "./security/disk-encryption.ts";
import type { HttpsSettings, TlsSettings } from "./security/port-tls.ts";
import type { QuorumSaslSettings } from "./security/quorum-sasl-settings.ts";
import type { ConfigWarning } from "./config-warning.ts";

/** The admin server: commands and probes over HTTP. */
export interface AdminConfig {
  readonly isEnabled: boolean;
  /** Address to listen on. @default 127.0.0.1 */
  readonly address: string;
  /** Port to listen on; 0 lets the system choose. @default 8080 */
  readonly port: number;
  /** Path of the commands; starts with a slash and does not end with one. @default /commands */
  readonly commandUrl: string;
  /** Idle time after which a connection is closed, in ms. @default 30000 */
  readonly idleTimeoutMs: number;
  /**
   * ZooKeeper's rate limiter interval, in ms. One snapshot is allowed per thousandth of this
   * interval.
   * @default 300000
   */
  readonly rateLimiterIntervalMs: number;
  readonly isSnapshotEnabled: boolean;
  readonly isRestoreEnabled: boolean;
  /** Host names accepted besides the server's own; null exempts most callers from the check. */
  readonly hostNames: readonly string[] | null;
  /** Null when the admin server speaks plain HTTP only. */
  readonly https: HttpsSettings | null;
}

/** The fixed limits on requests of clients. */
export interface RequestLimitSettings {
  /** Outstanding requests at which no connection is read any more; 0 means unlimited. @default 0 */
  readonly requestThrottleMax: number;
  /** Wait above which a held request is answered with an error, in ms; 0 means never. @default 0 */
  readonly throttledOpWaitMs: number;
  /** Size above which a request counts as large, in bytes; -1 for none. @default -1 */
  readonly largeRequestThresholdBytes: number;
  /** Most bytes of large requests that may be outstanding together. @default 104857600 */
  readonly largeRequestBytesMax: number;
  /** Most bytes of a reply that is built in one piece. @default 67108864 */
  readonly replyBytesMax: number;
}

/** How much memory a server may use. */
interface MemorySettings {
  /** Null for the limit of the cgroup or the machine. */
  readonly limitMiB: number | null;
  /** Whether `learnerQueueMaxKb` was chosen, so that it applies also with little memory. */
  readonly isLearnerQueueSet: boolean;
}

/** The configuration of one server process. */
export interface ServerConfig {
  /** The file that this was read from, as the user named it. */
  readonly file: string;
  /** The settings that may change while the server runs. */
  readonly live: LiveSettings;
  /**
   * The text of each key that is set, by its name in the table. Includes secrets, but not the
   * members' lines.
   */
  readonly settings: ReadonlyMap<string, string>;
  /** The place that sets each of these keys, such as `zoo.cfg:9` or `JVMFLAGS`. */
  readonly settingSources: ReadonlyMap<string, string>;
  /**
   * Digest by which the program that wrote the settings recognises them; null if no program needs
   * it.
   */
  readonly settingsDigest: string | null;
  /** Distinguishes servers that share an id: the pod UID. No file sets it. */
  readonly incarnation: string | null;
  /**
   * Directory of snapshots, epoch files and `myid`, as written in the file; relative to the working
   * directory.
   */
  readonly dataDir: string;
  /** Directory of the transaction logs. @default dataDir */
  readonly dataLogDir: string;
  /** Whether missing data directories are created. @default true */
  readonly dataDirAutocreate: boolean;
  /** Whether a server without data may vote even if there is no `initialize` file. @default true */
  readonly dbAutocreate: boolean;
  /** Whether transaction logs without any snapshot are accepted. @default false */
  readonly snapshotTrustEmpty: boolean;

  /** Length of a tick, which is the unit of the limits below, in ms. @default 3000 */
  readonly tickTimeMs: number;
  /** Time for a learner to connect to its leader and synchronise, in ticks. */
  readonly initLimitTicks: number;
  /** Silence after which a learner or a leader counts as gone, in ticks. */
  readonly syncLimitTicks: number;
  /** Timeout for connecting to a peer's election port, in ms. @default 5000 */
  readonly electionConnectTimeoutMs: number;
  /** How many times a starting server tries to open its election port; Infinity means no limit. */
  readonly electionListenTriesMax: number;
  /** First and longest pause between repeated votes, in ms. @default 200 and 60000 */
  readonly electionNotificationMinMs: number;
  readonly electionNotificationMaxMs: number;

  /**
   * Port for clients, from `clientPort` or this server's own line; null when there is none, 0 to
   * let the system choose.
   */
  readonly clientPort: number | null;
  /** Address to listen on for clients; null means every interface. */
  readonly clientPortAddress: string | null;
  /** Whether `clientPort` also accepts TLS. @default false */
  readonly clientPortUnification: boolean;
  /** True if that port refuses clients without TLS. */
  readonly isClientTlsRequired: boolean;
  /** Port for clients with TLS; null when there is none, 0 to let the system choose. */
  readonly secureClientPort: number | null;
  /** Address to listen on for clients with TLS; null means every interface. */
  readonly secureClientPortAddress: string | null;
  /**
   * Port whose clients see the advertised addresses; null when there is none. In all else it is
   * like `clientPort`, or like `secureClientPort` if that is the only one.
   */
  readonly externalPort: number | null;
  /** TLS settings for clients; null when no client port accepts TLS. */
  readonly tls: TlsSettings | null;
  /** Maximum number of connections that wait to be accepted; null leaves it to the system. */
  readonly clientPortListenBacklog: number | null;
  /** Time that a leader waits for voters to agree on an epoch, in ms; null for initLimit. */
  readonly epochWaitMs: number | null;
  /** Silence after which a quorum replaces its leader, in ms; 0 leaves that to syncLimit. */
  readonly electionTimeoutMs: number;
  /** Whether new sessions are local: known only to the server that opened them. */
  readonly localSessionsEnabled: boolean;
  /** Whether a local session becomes global when it creates an ephemeral node. */
  readonly localSessionsUpgradingEnabled: boolean;
  /** Whether a server without a quorum serves reads to clients that ask for it. */
  readonly readOnlyModeEnabled: boolean;
  /** Idle time after which a connection that has no session is closed, in ms. @default 10000 */
  readonly sessionlessTimeoutMs: number;
  /** Longest frame or field accepted from a peer or client, in bytes. @default 1048575 */
  readonly juteMaxBufferBytes: number;
  /** The same limit of members that are ZooKeeper servers, in bytes. @default 1048575 */
  readonly zookeeperMaxBufferBytes: number;
  /** Limits on the requests that clients may have in flight. */
  readonly requestLimits: RequestLimitSettings;
  /** Whether clients' sockets have TCP keep-alive. @default false */
  readonly clientTcpKeepAlive: boolean;
  /** Threads that own clients' sockets; 0 leaves them to the main thread. */
  readonly clientWorkers: number;
  /** Whether the leader of a quorum accepts clients. @default true */
  readonly leaderServes: boolean;

  /**
   * Maximum number of transactions between two snapshots. The actual number is random, at least
   * half of this.
   * @default 100000
   */
  readonly snapCount: number;
  /** Whether large trees get fewer snapshots. True unless `snapCount` is set. */
  readonly snapCountGrows: boolean;
  /**
   * Largest size of the log between two snapshots, in KiB; 0 or less is unlimited. The actual size
   * is random, at least half of this.
   * @default 4194304
   */
  readonly snapSizeLimitKb: number;
  /** Compression of new snapshots; null for none. @default null */
  readonly snapshotCompression: "gz" | "snappy" | null;
  /** Encryption of logs and snapshots; null without a key file. */
  readonly diskEncryption: DiskEncryption | null;
  /** The file with the keys for session passwords; null for ZooKeeper's scheme. */
  readonly sessionKeyFile: string | null;
  /** Size at which a log file is closed, in KiB; 0 or less is unlimited. @default -1 */
  readonly txnLogSizeLimitKb: number;
  /** Step by which log files grow, in KiB. @default 65536 */
  readonly preAllocSizeKb: number;
  /** Whether a transaction is on disk before it is acknowledged. @default true */
  readonly forceSync: boolean;
  /** Duration from which an fsync is reported as slow, in ms. @default 1000 */
  readonly fsyncWarningThresholdMs: number;
  /**
   * Longest duration of an fsync, in ms. If one takes longer, a leader gives up leadership,
   * and any server is not ready.
   * @default syncLimit ticks
   */
  readonly diskStallLimitMs: number;
  /** Whether a diverged server sets its data aside and resynchronises. @default true */
  readonly resyncOnMismatch: boolean;
  /** Committed transactions kept in memory for learners that lag. @default 500 */
  readonly commitLogCount: number;
  /**
   * Largest size of the log that is sent to a learner instead of a snapshot, as a fraction of the
   * snapshot's size. 0 allows any size; below 0, the log is never sent.
   * @default 0.33
   */
  readonly snapshotSizeFactor: number;
  /**
   * Maximum size of the data that waits for a learner, in KiB. Above it, the learner is dropped.
   * @default 65536
   */
  readonly learnerQueueMaxKb: number;
  readonly memory: MemorySettings;
  /** Observers that may be sent a snapshot at the same time. @default 10 */
  readonly maxConcurrentSnapSyncs: number;
  /** Observers that may be sent missing transactions at the same time. @default 100 */
  readonly maxConcurrentDiffSyncs: number;
  /**
   * Port on which followers accept observers, and on which observers look for a follower; null when
   * observers learn from the leader.
   * @default null
   */
  readonly observerMasterPort: number | null;
  /**
   * Committed transactions kept in memory when `observerMasterPort` is set, in bytes.
   * @default 33554432
   */
  readonly observerMasterBytesMax: number;
  /** Longest random pause of an observer before it dials the leader, in ms. @default 0 */
  readonly observerReconnectDelayMs: number;
  /** Longest random pause of an observer before it looks for a leader again, in ms. @default 200 */
  readonly observerElectionDelayMs: number;
  /**
   * Whether old snapshots and logs are removed after each snapshot.
   * @default false, but true in files that Ensemble programs write
   */
  readonly autopurgeEnabled: boolean;
  /** Snapshots that each purge keeps, at least 3. @default 3 */
  readonly autopurgeSnapRetainCount: number;

  /** This server's id; null only when it is standalone without a `myid` file. */
  readonly myId: bigint | null;
  /**
   * Whether this server is part of a quorum, even if it is the only voter; otherwise it is
   * standalone.
   */
  readonly replicated: boolean;
  /** Members by server id, in ascending order; empty for a standalone server. */
  readonly servers: ReadonlyMap<bigint, ServerSpec>;
  /** Server ids by group of a hierarchical quorum; empty when a quorum is a simple majority. */
  readonly groups: ReadonlyMap<bigint, readonly bigint[]>;
  /** Weights by server id, of a hierarchical quorum. */
  readonly weights: ReadonlyMap<bigint, bigint>;
  /** Version of this membership, from the dynamic file's name; 0 when there is none. */
  readonly configVersion: bigint;
  /** Whether a server with an empty disk always votes, or only if there is an `initialize` file. */
  readonly bootstrap: "automatic" | "explicit";
  /** Identity that the ensemble must have; null for any. @default null */
  readonly ensembleId: string | null;
  /** Whether servers outside the membership may connect and learn. @default false */
  readonly takesJoiners: boolean;
  /** Whether the members may be changed while the servers run. @default false */
  readonly reconfigEnabled: boolean;
  /** Whether a single server runs standalone, without a quorum. @default true */
  readonly standaloneEnabled: boolean;
  /** Whether this server listens for peers on every interface. @default false */
  readonly quorumListenOnAllIps: boolean;
  /** Whether election sockets have TCP keep-alive. @default false */
  readonly tcpKeepAlive: boolean;

  /** Whether ACLs are ignored. @default false */
  readonly skipAcl: boolean;
  /** How clients authenticate, and whether they must. */
  readonly auth: AuthSettings;
  /** How servers log in to each other; null when they do not. */
  readonly quorumSasl: QuorumSaslSettings | null;
  /**
   * Whether ClickHouse Keeper's operations are supported; its writes need an Ensemble leader.
   * @default false
   */
  readonly clickHouse: boolean;
  /**
   * Whether the transaction that closes a session lists its ephemeral nodes. ZooKeeper servers read
   * this transaction according to their own setting. If their setting differs, they conclude that
   * the tree is wrong.
   * @default true
   */
  readonly closeSessionTxnEnabled: boolean;
  /** Whether a multi's transaction may have create2 parts. Null: if other servers send them. */
  readonly multiCreate2: boolean | null;
  /** Whether requests above a hard quota fail. @default false */
  readonly enforceQuota: boolean;
  /**
   * Maximum size of the paths of one session's ephemeral nodes in the transaction that closes the
   * session, in bytes; null for as much as every member can read.
   * @default null
   */
  readonly ephemeralBytesMax: number | null;
  /** Whether container, TTL and other extended nodes may be created. @default false */
  readonly extendedTypesEnabled: boolean;
  /**
   * Whether TTL nodes may have the format of ZooKeeper 3.5.3, which marked them differently.
   * @default false
   */
  readonly emulate353TtlNodes: boolean;
  /**
   * Pause between checks for container and TTL nodes that must be removed, in ms.
   * @default 60000
   */
  readonly containerCheckIntervalMs: number;
  /** Maximum number of container and TTL nodes that are removed per minute; null is unlimited. */
  readonly containerMaxPerMinute: number | null;
  /** How long a container may wait for its first child, in ms; 0 is unlimited. @default 0 */
  readonly containerMaxNeverUsedIntervalMs: number;

  readonly admin: AdminConfig;
  /** The main file's entries in their order, without secrets, for display. */
  readonly shownEntries: readonly (readonly [key: string, value: string])[];
  /**
   * Settings that are Java system properties in ZooKeeper, without secrets, for display. If a name
   * occurs twice, the later entry wins.
   */
  readonly shownProperties: readonly (readonly [key: string, value: string])[];
  /** How metrics are exported. */
  readonly metrics: MetricsConfig;
  /** File of the audit log; null when there is none. @default null */
  readonly auditFile: string | null;

  /** Warnings about the file for the user, a sentence each; the server works regardless. */
  readonly warnings: readonly ConfigWarning[];
}
