/**
 * Keys about clients and administration, a part of the table in `config-keys.ts`. `config-key.ts`
 * explains the columns. Each list is roughly in alphabetical order.
 */
import { fromLine, noEffect, type ConfigKey } from "./config-key.ts";

const ADDED_AT_ONCE = "metrics are aggregated immediately";

export const EXTERNAL_PORT_KEY = "ensemble.externalPort";
export const ADVERTISED_KEY = "ensemble.advertisedAddress";

/** Keys about client connections, sessions and requests. */
export const CLIENT_KEYS = [
  {
    name: "4lw.commands.whitelist",
    kind: "text",
    default: "srvr",
    live: "fourLetterWords",
    doc: "Comma-separated four-letter words to enable; * enables all.",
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
    isDescribed: true,
    doc: "Client listen address; 0.0.0.0 means all IPv4 and IPv6 interfaces.",
  },
  {
    name: "clientPortListenBacklog",
    from: "line",
    kind: "integer",
    default: "-1",
    unit: "connections",
    doc: "TCP listen backlog; -1 uses the system default.",
  },
  {
    name: "clientTcpKeepAlive",
    kind: "boolean",
    default: "false",
    doc: "Enables TCP keep-alive on client connections.",
  },
  noEffect("enableEagerACLCheck", "Checks ACLs before a write is forwarded.", "not supported yet"),
  {
    name: EXTERNAL_PORT_KEY,
    kind: "integer",
    default: null,
    min: 1,
    max: 65535,
    doc: "A client port for [clients behind NAT](../operate/machines.md#clients-behind-nat).",
  },
  {
    name: ADVERTISED_KEY,
    kind: "text",
    default: null,
    live: "advertised",
    doc: "The `HOST:PORT` of each member for clients of that port, with `{id}` or `{name}` in it.",
  },
  {
    name: `${ADVERTISED_KEY}.*`,
    kind: "text",
    default: null,
    live: "advertised",
    doc: "The advertised address of the server with this id; it overrides the pattern.",
  },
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
    kind: "integer",
    default: "as many as members read: twice the least jute.maxbuffer",
    unit: "bytes",
    min: 1,
    doc: "Maximum total length of a session's ephemeral znode paths, plus 4 bytes each.",
  },
  {
    name: "ensemble.replyMaxInBytes",
    kind: "integer",
    default: "67108864",
    unit: "bytes",
    min: 1,
    max: 2 ** 30,
    doc: "Maximum multiRead response size. Twice jute.maxbuffer applies if that is larger.",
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
    doc: "Maximum frame or field size, which limits the size of a znode.",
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
    doc: "Maximum connections per client IP address; 0 is unlimited.",
  },
  {
    name: "maxCnxns",
    kind: "integer",
    default: "0",
    unit: "connections",
    min: 0,
    live: "maxCnxns",
    doc: "Maximum total connections; 0 is unlimited.",
  },
  {
    name: "ensemble.maxFeeds",
    kind: "integer",
    default: "10",
    unit: "connections",
    min: 0,
    live: "feedsMax",
    doc: "Maximum concurrent archiver feeds on the client ports; 0 disables them.",
  },
  {
    name: "ensemble.maxChangeReaders",
    kind: "integer",
    default: "10000",
    min: 0,
    live: "changeReadersMax",
    doc: "Maximum concurrent `client.changes` streams per server; 0 disables them.",
  },
  {
    name: "ensemble.reads",
    kind: "text",
    default: "local",
    choices: ["local", "linearizable"],
    isCaseSensitive: true,
    live: "hasLinearizableReads",
    doc: "With `linearizable`, each read on this server sees all previously acknowledged writes.",
  },
  {
    name: "ensemble.acl.inherit",
    kind: "text",
    default: null,
    live: "inheritingPaths",
    doc: "Comma-separated paths below which a new znode with the open ACL inherits its parent's.",
  },
  {
    name: "maxSessionTimeout",
    from: "line",
    kind: "integer",
    default: "20 ticks",
    unit: "ms",
    live: "maxSessionTimeoutMs",
    doc: "Maximum negotiated session timeout.",
  },
  {
    name: "minSessionTimeout",
    from: "line",
    kind: "integer",
    default: "2 ticks",
    unit: "ms",
    live: "minSessionTimeoutMs",
    doc: "Minimum negotiated session timeout.",
  },
  {
    name: "nio.sessionlessCnxnTimeout",
    kind: "integer",
    default: "10000",
    unit: "ms",
    min: 1,
    doc: "Idle timeout for connections without a session.",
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
] as const satisfies readonly ConfigKey[];

/** Keys about the admin server, the audit log and metrics. */
export const ADMIN_KEYS = [
  {
    name: "admin.commandURL",
    kind: "text",
    default: "/commands",
    doc: "URL path prefix for admin commands.",
  },
  {
    name: "admin.enableServer",
    word: "false",
    kind: "boolean",
    default: "true",
    doc: "Enables the admin server, which serves commands and probes over HTTP.",
  },
  noEffect("admin.httpVersion", "The HTTP version of the admin server.", "it is 1.1"),
  {
    name: "admin.idleTimeout",
    below: 0,
    kind: "integer",
    default: "30000",
    unit: "ms",
    min: 0,
    doc: "Idle timeout for admin connections.",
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
      "Minimum interval between snapshot downloads. As in ZooKeeper, the value is divided by " +
      "1000, so the default is 0.3 s.",
  },
  {
    name: "admin.restore.enabled",
    kind: "boolean",
    default: "true",
    doc: "The `restore` admin command is always rejected: with 501 if true, otherwise with 503.",
  },
  {
    name: "admin.serverAddress",
    kind: "text",
    default: "127.0.0.1",
    doc: "Admin listen address; 0.0.0.0 means all IPv4 and IPv6 interfaces.",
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
    doc: "Allows snapshot downloads from the admin server.",
  },
  {
    name: "ensemble.admin.hostNames",
    kind: "text",
    default: null,
    doc:
      "Additional admin host names, comma-separated. If set, commands with any other Host header " +
      "are rejected; * allows all, even for browsers on loopback.",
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
    isDescribed: true,
    doc: "Audit log file. It is rotated at 10 MB, and ten old files are kept.",
  },
  {
    name: "ensemble.mntrLabels",
    kind: "boolean",
    default: "true",
    doc:
      "With the Prometheus provider: whether `mntr` has Prometheus's names and labels, which " +
      "telegraf cannot read. Members have `false`, unless `spec.config` names the provider.",
  },
  noEffect("messageTracker.*", "Records recent quorum messages.", "not supported yet"),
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
    doc: "Exports process and Node.js metrics to Prometheus.",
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
    noEffect("metricsProvider.maxQueueSize", "Size of the metrics queue.", "there is none"),
    noEffect("metricsProvider.numWorkerThreads", "Metrics worker threads.", ADDED_AT_ONCE),
    noEffect("metricsProvider.workerShutdownTimeoutMs", "Shutdown timeout.", ADDED_AT_ONCE),
    noEffect("metricsProvider.*", "How metrics are exported.", "only Prometheus is supported"),
  ].map((key) => fromLine(key)),
] as const satisfies readonly ConfigKey[];
