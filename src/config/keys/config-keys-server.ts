/**
 * Keys about the quorum, a part of the table in `config-keys.ts`. `config-key.ts` explains the
 * columns. The keys are roughly in alphabetical order.
 */
import { checkedLine, fromLine, noEffect, refused, type ConfigKey } from "./config-key.ts";

const ONE_ADDRESS = "each server has one address";

/** Keys about communication and replication between servers. */
export const QUORUM_KEYS = [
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
    doc: "Connect timeout for a peer's election port.",
  },
  checkedLine(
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
    doc: "File with the server lines. Its suffix is the configuration version.",
  },
  fromLine(refused("electionAlg", "The election's algorithm.", "only algorithm 3 exists", ["3"])),
  {
    name: "electionPortBindRetry",
    kind: "integer",
    default: "3",
    unit: "attempts",
    min: 0,
    doc: "Attempts to bind the election port, one per second, before exiting; 0 is unlimited.",
  },
  {
    name: "ensemble.bootstrap",
    kind: "text",
    default: "automatic",
    choices: ["automatic", "explicit"],
    doc:
      "When empty disks begin an ensemble: `automatic` (once all voters are present, and no " +
      "commit can be missing) or `explicit` (only with an `initialize` file).",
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
    name: "ensemble.runAlone",
    kind: "boolean",
    default: "false",
    doc:
      "Lets the disk of a quorum's member start without the other voters, as a separate " +
      "history. Needed for one start. The variable `ENSEMBLE_RUN_ALONE` sets it too.",
  },
  {
    name: "ensemble.multiCreate2",
    kind: "boolean",
    default: "false",
    doc:
      "Logs a create2 inside a multi as create2 instead of create, so that clients of ZooKeeper " +
      "members get its stat. ZooKeeper before 3.7.2, and 3.8.0 and 3.8.1, lose such entries.",
  },
  {
    name: "ensemble.joiners",
    kind: "boolean",
    default: "false",
    doc:
      "Opens the quorum port as in ZooKeeper: any server or archiver gets all data, and may " +
      "write, whatever the ACLs are. Adding a server does not need it.",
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
    doc: "The jute.maxbuffer of ZooKeeper members. It caps the request size in a mixed ensemble.",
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
    doc: "Maximum interval between vote retransmissions, capped at five times the minimum.",
  },
  {
    name: "fastleader.minNotificationInterval",
    kind: "integer",
    default: "200",
    unit: "ms",
    min: 1,
    doc: "Initial interval between vote retransmissions.",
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
      "Send queue size at which a slow learner is dropped; four times as much if the quorum " +
      "depends on it. The default is lower with less than 2 GiB of memory.",
  },
  {
    name: "group.*",
    from: "line",
    kind: "text",
    default: null,
    separator: ":",
    doc: "A group of a hierarchical quorum: server ids separated by colons.",
  },
  {
    name: "initLimit",
    from: "line",
    kind: "integer",
    default: null,
    unit: "ticks",
    doc: "Timeout for a learner to connect and synchronise; required unless standalone.",
  },
  {
    name: "ensemble.election.timeout",
    kind: "integer",
    default: "a tenth of syncLimit, at least 1000",
    unit: "ms",
    min: 0,
    doc:
      "A leader is replaced when a quorum has missed it for this long (400 or more; lower values " +
      "are raised). 0 turns off fast failure detection and connection leases, as in ZooKeeper.",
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
  checkedLine(
    noEffect("multiAddress.enabled", "Gives a server several addresses.", ONE_ADDRESS),
    "boolean",
  ),
  checkedLine(
    noEffect("multiAddress.reachabilityCheckEnabled", "Probes each address.", ONE_ADDRESS),
    "boolean",
  ),
  checkedLine(
    noEffect("multiAddress.reachabilityCheckTimeoutMs", "Probe timeout.", ONE_ADDRESS),
    "integer",
  ),
  fromLine(refused("oraclePath", "Tiebreaker for two servers.", "quorums are majorities", [""])),
  {
    name: "peerType",
    from: "line",
    kind: "text",
    default: "participant",
    doc: "This server's role, participant or observer. Its server line takes precedence.",
  },
  checkedLine(noEffect("quorum.cnxn.threads.size", "Threads for authentication."), "integer"),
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
  checkedLine(
    noEffect("syncEnabled", "Lets observers keep a log and snapshots.", "always done"),
    "boolean",
  ),
  noEffect("observer.syncEnabled", "Overrides syncEnabled.", "always done"),
  {
    name: "syncLimit",
    from: "line",
    kind: "integer",
    default: null,
    unit: "ticks",
    doc: "Heartbeat timeout after which a peer is considered down; required unless standalone.",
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
    doc: "A server's weight in its group of a hierarchical quorum. Default: 1.",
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
    default: null,
    unit: "nodes",
    min: 1,
    doc: "Maximum container and TTL znodes deleted per minute. Default: no limit.",
  },
] as const satisfies readonly ConfigKey[];
