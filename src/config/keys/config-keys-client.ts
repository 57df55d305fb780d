/**
 * Keys about clients and administration, a part of the table in `config-keys.ts`. `config-key.ts`
 * explains the columns. Each list is roughly in alphabetical order.
 */
import { fromLine, noEffect, type ConfigKey } from "./config-key.ts";

const ADDED_AT_ONCE = "measurements are added up at once";

/** Keys about client connections, sessions and requests. */
export const CLIENT_KEYS: readonly ConfigKey[] = [
  {
    name: "4lw.commands.whitelist",
    kind: "text",
    default: "srvr",
    live: "fourLetterWords",
    doc: "The four-letter words that the server answers, separated by commas; * for all.",
  },
  {
    name: "clientPort",
    from: "line",
    kind: "integer",
    default: null,
    min: 0,
    max: 65535,
    doc: "The port for clients.",
  },
  {
    name: "clientPortAddress",
    from: "line",
    kind: "text",
    default: "every interface",
    doc: "The address to listen on for clients; 0.0.0.0 is every interface, by IPv4 and IPv6.",
  },
  {
    name: "clientPortListenBacklog",
    from: "line",
    kind: "integer",
    default: "-1",
    unit: "connections",
    doc: "Length of the queue for new connections; -1 uses the system's.",
  },
  {
    name: "clientTcpKeepAlive",
    kind: "boolean",
    default: "false",
    doc: "Whether clients' sockets have TCP keep-alive.",
  },
  noEffect(
    "enableEagerACLCheck",
    "Checks access before a write is forwarded.",
    "not supported yet",
  ),
  {
    name: "ensemble.clickhouse",
    kind: "boolean",
    default: "false",
    doc: "Whether to support ClickHouse Keeper's operations; its writes need an Ensemble leader.",
  },
  {
    name: "ensemble.clientWorkers",
    kind: "integer",
    isStrict: true,
    default: "0",
    unit: "threads",
    min: 0,
    max: 64,
    doc: "Threads for sockets and TLS, to [use more cores](../operate/cores.md); 0 is none.",
  },
  {
    name: "enforceQuota",
    kind: "boolean",
    default: "false",
    doc: "Whether writes above a hard quota fail; otherwise they are only reported.",
  },
  {
    name: "ensemble.ephemeralPathsMaxInBytes",
    formerName: "ephemeralNodes.total.byte.limit",
    kind: "integer",
    default: "as many as members read: twice the least jute.maxbuffer",
    unit: "bytes",
    min: 1,
    doc: "Total length of the paths of one session's ephemeral nodes, plus 4 for each.",
  },
  {
    name: "ensemble.replyMaxInBytes",
    kind: "integer",
    default: "67108864",
    unit: "bytes",
    min: 1,
    max: 2 ** 30,
    doc: "The longest reply to a multiRead. Twice jute.maxbuffer applies if that is more.",
  },
  noEffect("multiRead.*", "Limits of a multiRead.", "ensemble.replyMaxInBytes limits it"),
  {
    name: "jute.maxbuffer",
    from: "jvm",
    kind: "integer",
    default: "1048575",
    unit: "bytes",
    min: 1024,
    max: 0x7fffffff,
    doc: "The longest frame or field accepted.",
  },
  noEffect("jute.maxbuffer.extrasize", "Allowance above jute.maxbuffer for stored records."),
  {
    name: "leaderServes",
    word: "no",
    kind: "boolean",
    default: "yes",
    doc: "Whether the leader of a quorum accepts clients.",
  },
  {
    name: "localSessionsEnabled",
    from: "line",
    kind: "boolean",
    default: "false",
    doc:
      "Keeps new sessions on the server that their clients connect to. Opening and closing " +
      "them needs no transaction, and they cannot own ephemeral nodes. Use the same value " +
      "on all servers.",
  },
  {
    name: "localSessionsUpgradingEnabled",
    from: "line",
    kind: "boolean",
    default: "false",
    doc: "Makes a local session global when it creates its first ephemeral node.",
  },
  {
    name: "maxClientCnxns",
    from: "line",
    kind: "integer",
    default: "60",
    unit: "connections",
    live: "maxClientCnxns",
    doc: "Connections from one address; 0 is unlimited.",
  },
  {
    name: "maxCnxns",
    kind: "integer",
    default: "0",
    unit: "connections",
    min: 0,
    live: "maxCnxns",
    doc: "Total number of connections; 0 is unlimited.",
  },
  {
    name: "ensemble.maxFeeds",
    kind: "integer",
    default: "10",
    unit: "connections",
    min: 0,
    live: "feedsMax",
    doc: "Archivers that may get all data by the client ports at a time; 0 turns that off.",
  },
  {
    name: "ensemble.maxChangeReaders",
    kind: "integer",
    default: "10000",
    min: 0,
    live: "changeReadersMax",
    doc: "Loops over `client.changes` that a server feeds at a time; 0 turns that off.",
  },
  {
    name: "ensemble.reads",
    kind: "text",
    default: "local",
    live: "hasLinearizableReads",
    doc: "`linearizable` makes each read here show all writes that were acknowledged before it.",
  },
  {
    name: "ensemble.acl.inherit",
    kind: "text",
    default: null,
    live: "inheritingPaths",
    doc: "Paths, with commas. Below them, a new node with the open ACL gets its parent's ACL.",
  },
  {
    name: "maxSessionTimeout",
    from: "line",
    kind: "integer",
    default: "20 ticks",
    unit: "ms",
    live: "maxSessionTimeoutMs",
    doc: "The longest session timeout granted.",
  },
  {
    name: "minSessionTimeout",
    from: "line",
    kind: "integer",
    default: "2 ticks",
    unit: "ms",
    live: "minSessionTimeoutMs",
    doc: "The shortest session timeout granted.",
  },
  {
    name: "nio.sessionlessCnxnTimeout",
    kind: "integer",
    default: "10000",
    unit: "ms",
    min: 1,
    doc: "Silence after which a connection without a session is closed.",
  },
  {
    name: "readonlymode.enabled",
    from: "jvm",
    kind: "boolean",
    default: "false",
    doc:
      "Serves reads without a quorum, to clients that ask for read-only sessions. Starts " +
      "after two seconds (or a tick, if longer) without a leader.",
  },
];

/** Keys about the admin server, the audit log and metrics. */
export const ADMIN_KEYS: readonly ConfigKey[] = [
  {
    name: "admin.commandURL",
    kind: "text",
    default: "/commands",
    doc: "The path of the admin server's commands.",
  },
  {
    name: "admin.enableServer",
    word: "false",
    kind: "boolean",
    default: "true",
    doc: "Whether there is an admin server: commands and probes over HTTP.",
  },
  noEffect("admin.httpVersion", "The HTTP version of the admin server.", "it is 1.1"),
  {
    name: "admin.idleTimeout",
    below: 0,
    kind: "integer",
    default: "30000",
    unit: "ms",
    min: 0,
    doc: "Silence after which the admin server closes a connection.",
  },
  {
    name: "admin.rateLimiterIntervalInMS",
    isDecimal: true,
    below: 0,
    kind: "integer",
    default: "300000",
    unit: "ms",
    min: 0,
    doc:
      "The admin server sends one snapshot in a thousandth of this time, as in ZooKeeper: " +
      "0.3 s by default.",
  },
  {
    name: "admin.restore.enabled",
    kind: "boolean",
    default: "true",
    doc: "The admin command `restore` is always refused: with 501 if on, else with 503.",
  },
  {
    name: "admin.serverAddress",
    kind: "text",
    default: "127.0.0.1",
    doc: "The address of the admin server; 0.0.0.0 is every interface, by IPv4 and IPv6.",
  },
  {
    name: "admin.serverPort",
    isRangeStrict: true,
    kind: "integer",
    default: "8080",
    min: 0,
    max: 65535,
    doc: "The port of the admin server; 0 lets the system choose.",
  },
  {
    name: "admin.snapshot.enabled",
    kind: "boolean",
    default: "true",
    doc: "Whether the admin server sends snapshots.",
  },
  {
    name: "ensemble.admin.hostNames",
    kind: "text",
    default: null,
    doc:
      "Further names of the admin server, separated by commas. If set, commands under other " +
      "names are refused; * allows all, also to browsers on loopback.",
  },
  {
    name: "audit.enable",
    kind: "boolean",
    default: "false",
    doc: "Whether to write an audit log to the file in ensemble.audit.file.",
  },
  noEffect(
    "audit.impl.class",
    "The class that writes audit logs.",
    "Java classes cannot be loaded; records have the form of ZooKeeper's Slf4jAuditLogger",
  ),
  {
    name: "ensemble.audit.file",
    kind: "text",
    default: "zookeeper_audit.log in dataDir",
    doc: "The file of the audit log; ten earlier ones of 10 MB are kept beside it.",
  },
  {
    name: "ensemble.mntrLabels",
    kind: "boolean",
    default: "true",
    doc:
      "With the Prometheus provider: whether `mntr` has Prometheus's names and labels, which " +
      "telegraf cannot read. Members have `false`, unless `spec.config` names the provider.",
  },
  noEffect("messageTracker.*", "Keeps the last messages of a peer.", "not supported yet"),
  {
    name: "metricsProvider.className",
    from: "line",
    kind: "text",
    default: "org.apache.zookeeper.metrics.impl.DefaultMetricsProvider",
    doc: "ZooKeeper's default, null or Prometheus metrics provider, by the name of its class.",
  },
  {
    name: "metricsProvider.exportJvmInfo",
    from: "line",
    isStrict: false,
    kind: "boolean",
    default: "true",
    doc: "Whether Prometheus also gets the metrics of the process and of Node.js.",
  },
  {
    name: "metricsProvider.httpHost",
    from: "line",
    kind: "text",
    default: "0.0.0.0",
    doc: "The address to listen on for Prometheus.",
  },
  {
    name: "metricsProvider.httpPort",
    from: "line",
    isStrict: false,
    kind: "integer",
    default: "7000",
    doc: "The port for Prometheus, 0 to 65535; used only by its provider.",
  },
  ...[
    noEffect("metricsProvider.maxQueueSize", "Bounds a queue of measurements.", "there is none"),
    noEffect("metricsProvider.numWorkerThreads", "Threads for measurements.", ADDED_AT_ONCE),
    noEffect("metricsProvider.workerShutdownTimeoutMs", "Waits for threads.", ADDED_AT_ONCE),
    noEffect("metricsProvider.*", "How metrics are exported.", "only Prometheus's are exported"),
  ].map((key) => fromLine(key)),
];
