/** The benchmarks that `npm run bench` can start, by name. */

/** A program that measures something. It reads its options from `process.argv`. */
export interface Benchmark {
  /** Its path below `bench/`. */
  readonly file: string;
  readonly measures: string;
  /** Whether it answers `--help`. Otherwise the comment at the top of its file is the help. */
  readonly hasHelp?: boolean;
  /** Whether it uses `dist/` without building it. */
  readonly needsBuild?: boolean;
  readonly env?: Readonly<Record<string, string>>;
}

/** The benchmark that runs if none is named. */
export const DEFAULT_NAME = "rows";

/** All benchmarks. docs/internals/benchmarks.md names each of them. */
export const BENCHMARKS: ReadonlyMap<string, Benchmark> = new Map(
  Object.entries<Benchmark>({
    rows: { file: "run.ts", measures: "requests, beside ZooKeeper and etcd", hasHelp: true },
    backups: { file: "backups.ts", measures: "archiving, checking and restoring a large tree" },
    clickhouse: { file: "clickhouse-inserts.ts", measures: "real inserts, beside ZooKeeper" },
    clients: { file: "clients.ts", measures: "the client library beside two others" },
    commands: { file: "commands.ts", measures: "the CPU time of commands", needsBuild: true },
    console: {
      file: "console.ts",
      measures: "the console in Chromium",
      needsBuild: true,
      env: { ENSEMBLE_TEST_PROGRAM: "dist/main/ensemble.js" },
    },
    cores: { file: "cores.ts", measures: "workers for clients" },
    counts: { file: "counts/main.ts", measures: "the instructions and allocations of a request" },
    "exactly-once": {
      file: "exactly-once.ts",
      measures: "the client with and without exactlyOnce",
    },
    failover: {
      file: "failover/main.ts",
      measures: "leader failures, beside ZooKeeper and etcd",
      hasHelp: true,
    },
    "failover-sessions": {
      file: "failover-sessions.ts",
      measures: "many sessions that lose their leader",
      hasHelp: true,
    },
    growth: { file: "growth/main.ts", measures: "how CPU and memory grow", hasHelp: true },
    join: { file: "join.ts", measures: "a leader that sends its tree to a follower" },
    lifecycle: { file: "lifecycle/main.ts", measures: "a large ensemble, from start to restore" },
    neighbours: { file: "neighbours/main.ts", measures: "a quiet team beside a noisy one" },
    operator: {
      file: "operator.ts",
      measures: "the operator with 500 Ensembles and 2,000 tenants",
    },
    queue: { file: "queue.ts", measures: "the cost of a queue's item, beside Curator" },
    restart: { file: "restart.ts", measures: "a start with a large tree" },
    sites: { file: "sites.ts", measures: "the cost of distance between data centres" },
    sizes: { file: "sizes.ts", measures: "the memory of nodes, watches and sessions" },
    stampedes: { file: "stampedes/main.ts", measures: "work that comes all at once" },
    testing: { file: "testing.ts", measures: "the time of startEnsemble", needsBuild: true },
    tls: { file: "tls.ts", measures: "the CPU of a request with and without TLS" },
  }),
);
