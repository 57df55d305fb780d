/**
 * The systems in docs/develop/systems: the znodes that identify each, and the server settings that
 * it requires.
 */

export interface KnownSystem {
  readonly name: string;
  /** Its page in docs/develop/systems, without the ending. */
  readonly page: string;
  /** Names that the system's node has among its children, wherever it is. */
  readonly children?: readonly string[];
  /** The default paths of a system whose children have no telling names. */
  readonly paths?: readonly string[];
  /** The node below which its processes have ephemeral nodes; the system's node unless set. */
  readonly presence?: string;
  /** The session timeout that it asks for by default, and its key for that if it has one. */
  readonly session: { readonly timeoutMs: number; readonly key?: string };
  /** The effect of session expiry. Completes "When a session expires, …". */
  readonly onExpiry: string;
  readonly words?: { readonly names: readonly string[]; readonly neededBy: string };
  /** The `jute.maxbuffer` with which it starts its own ZooKeeper servers. */
  readonly bufferBytes?: number;
}

export const KNOWN_SYSTEMS: readonly KnownSystem[] = [
  {
    name: "Solr",
    page: "solr",
    children: ["live_nodes", "collections"],
    presence: "live_nodes",
    session: { timeoutMs: 30_000, key: "zkClientTimeout" },
    onExpiry: "a node's replicas are marked down",
    words: { names: ["ruok", "mntr", "conf"], neededBy: "its ZK Status page" },
  },
  {
    name: "HBase",
    page: "hbase",
    children: ["hbaseid", "rs"],
    presence: "rs",
    session: { timeoutMs: 90_000, key: "zookeeper.session.timeout" },
    onExpiry: "a region server aborts",
    words: { names: ["stat"], neededBy: "zk_dump" },
  },
  {
    name: "HDFS",
    page: "hadoop",
    paths: ["/hadoop-ha"],
    session: { timeoutMs: 10_000, key: "ha.zookeeper.session-timeout.ms" },
    onExpiry: "the NameNodes fail over",
  },
  {
    name: "YARN",
    page: "hadoop",
    paths: ["/yarn-leader-election"],
    session: { timeoutMs: 10_000, key: "hadoop.zk.timeout-ms" },
    onExpiry: "the resource managers fail over",
  },
  {
    name: "Kafka",
    page: "kafka",
    children: ["brokers", "controller_epoch"],
    presence: "brokers/ids",
    session: { timeoutMs: 18_000, key: "zookeeper.session.timeout.ms" },
    onExpiry: "a broker loses leadership of its partitions",
  },
  {
    name: "Pulsar",
    page: "pulsar",
    children: ["managed-ledgers", "loadbalance"],
    presence: "loadbalance/brokers",
    session: { timeoutMs: 30_000, key: "metadataStoreSessionTimeoutMillis" },
    onExpiry: "a broker loses its topics",
    bufferBytes: 10_485_760,
  },
  {
    name: "BookKeeper",
    page: "pulsar",
    children: ["available", "LAYOUT"],
    presence: "available",
    session: { timeoutMs: 10_000, key: "zkTimeout" },
    onExpiry: "a bookie is considered lost",
  },
  {
    name: "Flink",
    page: "flink",
    paths: ["/flink"],
    session: { timeoutMs: 60_000, key: "high-availability.zookeeper.client.session-timeout" },
    onExpiry: "the jobs restart",
  },
  {
    name: "Spark",
    page: "spark",
    children: ["leader_election", "master_status"],
    presence: "leader_election",
    session: { timeoutMs: 60_000 },
    onExpiry: "the active master exits",
  },
  {
    name: "ClickHouse",
    page: "clickhouse",
    paths: ["/clickhouse"],
    session: { timeoutMs: 30_000, key: "session_timeout_ms" },
    onExpiry: "replicated tables become read-only",
  },
  {
    name: "Patroni",
    page: "patroni",
    children: ["initialize", "members", "config"],
    presence: "members",
    session: { timeoutMs: 30_000, key: "ttl" },
    onExpiry: "a replica may be promoted while the primary still takes writes",
  },
  {
    name: "Dubbo",
    page: "dubbo",
    paths: ["/dubbo"],
    session: { timeoutMs: 60_000, key: "session" },
    onExpiry: "a provider drops out of the registry",
  },
];

/** The four-letter words that any of the systems sends. */
export const SYSTEM_WORDS: readonly string[] = KNOWN_SYSTEMS.flatMap(
  ({ words }) => words?.names ?? [],
);

/** Returns the systems whose node has this path and these children. */
export function recogniseSystems(path: string, names: readonly string[]): KnownSystem[] {
  return KNOWN_SYSTEMS.filter(
    ({ children, paths }) =>
      paths?.includes(path) ?? children?.every((child) => names.includes(child)),
  );
}
