/**
 * Keys about the quorum, a part of the table in `config-keys.ts`. `config-key.ts` explains the
 * columns. The keys are roughly in alphabetical order.
 */
import { fromLine, noEffect, refused, type ConfigKey } from "./config-key.ts";

const ONE_ADDRESS = "each server has one address";

/** Keys about communication and replication between servers. */
export const QUORUM_KEYS: readonly ConfigKey[] = [
  {
    name: "closeSessionTxn.enabled",
    kind: "boolean",
    default: "true",
    doc:
      "Whether the transaction that ends a session lists its ephemeral nodes. Use the same " +
      "value on all servers.",
  },
  {
    name: "cnxTimeout",
    isDecimal: true,
    kind: "integer",
    default: "5000",
    unit: "ms",
    min: 1,
    doc: "Time to open a connection to a peer's election port.",
  },
  fromLine(
    noEffect(
      "connectToLearnerMasterLimit",
      "Time for a learner to reach its leader.",
      "a learner tries 20 times, 50 ms apart",
    ),
    "integer",
  ),
  {
    name: "dynamicConfigFile",
    from: "line",
    kind: "text",
    default: null,
    doc: "The file with the members' lines. Its name ends with their version.",
  },
  fromLine(refused("electionAlg", "The election's algorithm.", "only algorithm 3 exists", ["3"])),
  {
    name: "electionPortBindRetry",
    kind: "integer",
    default: "3",
    unit: "attempts",
    min: 0,
    doc:
      "How often a starting server tries to open its election port, once a second, before " +
      "it ends. 0: without limit.",
  },
  {
    name: "ensemble.bootstrap",
    kind: "text",
    default: "automatic",
    doc:
      "Whether an empty disk votes: automatic, as in ZooKeeper, " +
      "or explicit: only once, with an `initialize` file.",
  },
  {
    name: "ensemble.id",
    kind: "text",
    default: null,
    doc:
      "Identity of the ensemble. The server refuses a disk with another identity, and " +
      "writes it on a disk without one.",
  },
  {
    name: "ensemble.multiCreate2",
    kind: "boolean",
    default: null,
    doc:
      "Whether a create2 inside a multi is logged as create2, which ZooKeeper before 3.7.2, " +
      "3.8.0 and 3.8.1 lose, or as create. If not set: only for the clients of ZooKeeper " +
      "members, which otherwise get no stat.",
  },
  {
    name: "ensemble.joiners",
    kind: "boolean",
    default: "false",
    doc: "Whether servers that are not members may connect and learn.",
  },
  {
    name: "emulate353TTLNodes",
    kind: "boolean",
    default: "false",
    doc:
      "With extendedTypesEnabled: whether to recognise TTL nodes of ZooKeeper 3.5.3. " +
      "Server ids must then be below 128.",
  },
  {
    name: "ensemble.zookeeperMaxBuffer",
    kind: "integer",
    default: "1048575, or -Djute.maxbuffer",
    unit: "bytes",
    min: 1024,
    max: 0x7fffffff,
    doc: "The jute.maxbuffer of ZooKeeper members. With one of them, no request may be longer.",
  },
  {
    name: "extendedTypesEnabled",
    kind: "boolean",
    default: "false",
    doc: "Whether TTL nodes may be created; server ids must then be below 255.",
  },
  {
    name: "fastleader.maxNotificationInterval",
    kind: "integer",
    default: "60000",
    unit: "ms",
    min: 1,
    doc: "The longest pause between repeated votes. It is never above five times the shortest.",
  },
  {
    name: "fastleader.minNotificationInterval",
    kind: "integer",
    default: "200",
    unit: "ms",
    min: 1,
    doc: "The first pause between repeated votes.",
  },
  {
    name: "ensemble.memoryGuard",
    kind: "boolean",
    default: "true",
    live: "isMemoryGuarded",
    doc: "Whether a leader refuses writes before the data outgrows a voter's memory.",
  },
  {
    name: "ensemble.memoryLimitInMb",
    kind: "integer",
    default: null,
    unit: "MiB",
    min: 1,
    doc: "The memory that this server may use; by default that of its cgroup or machine.",
  },
  {
    name: "ensemble.learnerQueueMaxInKb",
    kind: "integer",
    default: "65536",
    unit: "KiB",
    min: 1024,
    doc:
      "Data that may wait for a slow learner before it is dropped; four times as much if " +
      "the quorum needs it. The default is less below 2 GiB of memory.",
  },
  {
    name: "group.*",
    from: "line",
    kind: "text",
    default: null,
    doc: "A group of a hierarchical quorum: server ids separated by colons.",
  },
  {
    name: "initLimit",
    from: "line",
    kind: "integer",
    default: null,
    unit: "ticks",
    doc: "Time for a learner to connect and synchronise; required in a quorum.",
  },
  {
    name: "leader.maxTimeToWaitForEpoch",
    aliases: ["maxTimeToWaitForEpoch"],
    kind: "integer",
    default: "-1",
    unit: "ms",
    doc: "How long an elected leader waits for a quorum to connect; -1 is as long as initLimit.",
  },
  {
    name: "leader.maxConcurrentSnapSyncs",
    aliases: ["maxConcurrentSnapSyncs"],
    kind: "integer",
    default: "10",
    unit: "learners",
    min: 1,
    doc: "Number of observers that receive a snapshot at the same time. Voters never wait.",
  },
  {
    name: "leader.maxConcurrentDiffSyncs",
    aliases: ["maxConcurrentDiffSyncs"],
    kind: "integer",
    default: "100",
    unit: "learners",
    min: 1,
    doc: "Number of observers that receive missing transactions at the same time.",
  },
  fromLine(
    noEffect("multiAddress.enabled", "Gives a server several addresses.", ONE_ADDRESS),
    "boolean",
  ),
  fromLine(
    noEffect("multiAddress.reachabilityCheckEnabled", "Tries them before use.", ONE_ADDRESS),
    "boolean",
  ),
  fromLine(
    noEffect("multiAddress.reachabilityCheckTimeoutMs", "Time for that.", ONE_ADDRESS),
    "integer",
  ),
  fromLine(refused("oraclePath", "Decides between two servers.", "quorums are majorities", [""])),
  {
    name: "peerType",
    from: "line",
    kind: "text",
    default: "participant",
    doc: "This server's role, participant or observer; its server line decides.",
  },
  fromLine(noEffect("quorum.cnxn.threads.size", "Threads for authentication."), "integer"),
  noEffect("quorumCnxnTimeoutMs", "Read timeout of election connections."),
  {
    name: "quorumListenOnAllIPs",
    from: "line",
    kind: "boolean",
    default: "false",
    doc: "Whether to listen for peers on every interface.",
  },
  {
    name: "reconfigEnabled",
    from: "line",
    kind: "boolean",
    default: "false",
    doc: "Lets clients with write access to /zookeeper/config change the members.",
  },
  {
    name: "server.*",
    from: "line",
    kind: "text",
    default: null,
    doc: "A server: host:quorumPort:electionPort[:role][;[clientHost:]clientPort].",
  },
  {
    name: "standaloneEnabled",
    from: "line",
    kind: "boolean",
    default: "true",
    doc: "Whether a single server line makes the server standalone.",
  },
  fromLine(
    noEffect("syncEnabled", "Lets observers keep a log and snapshots.", "always done"),
    "boolean",
  ),
  noEffect("observer.syncEnabled", "The same, and wins over it.", "always done"),
  {
    name: "syncLimit",
    from: "line",
    kind: "integer",
    default: null,
    unit: "ticks",
    doc: "Silence after which a peer counts as down; required in a quorum.",
  },
  {
    name: "tcpKeepAlive",
    kind: "boolean",
    default: "false",
    doc: "Whether election sockets have TCP keep-alive.",
  },
  {
    name: "tickTime",
    from: "line",
    kind: "integer",
    default: "3000",
    unit: "ms",
    min: 1,
    doc: "The unit of time for other settings.",
  },
  {
    name: "weight.*",
    from: "line",
    kind: "text",
    default: null,
    doc: "A server's weight in its group of a hierarchical quorum; 1 unless set.",
  },
  {
    name: "znode.container.checkIntervalMs",
    from: "jvm",
    kind: "integer",
    default: "60000",
    unit: "ms",
    min: 1,
    doc: "Interval at which the leader searches for container and TTL nodes to remove.",
  },
  {
    name: "znode.container.maxNeverUsedIntervalMs",
    from: "jvm",
    kind: "integer",
    default: "0",
    unit: "ms",
    min: 0,
    doc: "How long a container may exist without ever having a child; 0: without limit.",
  },
  {
    name: "znode.container.maxPerMinute",
    from: "jvm",
    kind: "integer",
    default: "10000",
    unit: "nodes",
    min: 1,
    doc: "Container and TTL nodes that are removed in a minute.",
  },
];
