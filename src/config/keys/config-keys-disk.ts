/**
 * Keys about files and the log, a part of the table in `config-keys.ts`. `config-key.ts` explains
 * the columns. The keys are roughly in alphabetical order.
 */
import { noEffect, type ConfigKey } from "./config-key.ts";

/** Keys about files and the log. */
export const DISK_KEYS = [
  {
    name: "autopurge.purgeInterval",
    from: "line",
    kind: "integer",
    default: "0",
    unit: "hours",
    takesUnit: true,
    doc:
      "0 turns purging off. Any other value removes old files at the start and after each " +
      "snapshot. It may end in `ms`, `s`, `m`, `h` or `d`, as in ZooKeeper 3.10.",
  },
  {
    name: "autopurge.snapRetainCount",
    from: "line",
    kind: "integer",
    default: "3",
    unit: "snapshots",
    doc: "Number of snapshots to retain, with the logs they need; at least 3.",
  },
  {
    name: "commitLogCount",
    isDecimal: true,
    least: 500,
    kind: "integer",
    default: "500",
    unit: "transactions",
    min: 1,
    doc: "Committed transactions kept in memory for learners that lag.",
  },
  {
    name: "dataDir",
    from: "line",
    kind: "text",
    default: null,
    doc: "Directory for snapshots, epoch files and myid; required.",
  },
  {
    name: "dataLogDir",
    from: "line",
    kind: "text",
    default: "dataDir",
    isDescribed: true,
    doc: "Directory for transaction logs.",
  },
  {
    name: "datadir.autocreate",
    kind: "boolean",
    default: "true",
    doc: "Creates missing data directories. If false, they must already contain `version-2`.",
  },
  {
    name: "db.autocreate",
    kind: "boolean",
    default: "true",
    doc: "With `false`, the same as `ensemble.bootstrap=explicit`.",
  },
  noEffect(
    "digest.enabled",
    "Adds a digest of the tree to transactions and snapshots.",
    "they always have one",
  ),
  noEffect(
    "flushDelay",
    "Delays fsync to batch more transactions.",
    "transactions that arrive during an fsync are batched into the next one, so waiting would " +
      "only add latency",
  ),
  {
    name: "ensemble.disk.stallLimit",
    kind: "integer",
    default: "syncLimit ticks",
    unit: "ms",
    min: 100,
    doc: "If an fsync takes longer, a leader steps down and any server reports not ready.",
  },
  {
    name: "ensemble.resyncOnMismatch",
    kind: "boolean",
    default: "true",
    doc:
      "Whether a diverged server sets its data aside and resynchronises from the leader. If " +
      "false, it only reports the mismatch, and may be elected with its diverged data.",
  },
  {
    name: "forceSync",
    word: "no",
    kind: "boolean",
    default: "yes",
    doc: "Whether to fsync each transaction before acknowledging it.",
  },
  {
    name: "fsync.warningthresholdms",
    from: "either",
    kind: "integer",
    default: "1000",
    unit: "ms",
    doc: "Threshold for the slow fsync warning.",
  },
  noEffect(
    "maxBatchSize",
    "Maximum transactions per fsync.",
    "each fsync covers all pending transactions",
  ),
  noEffect(
    "maxWriteQueuePollTime",
    "Time to wait for more transactions before an fsync.",
    "fsync starts as soon as a transaction is pending",
  ),
  {
    name: "preAllocSize",
    isDecimal: true,
    kind: "integer",
    default: "65536",
    unit: "KiB",
    max: 4194304,
    doc: "Preallocation block size for transaction log files.",
  },
  noEffect(
    "serializeLastProcessedZxid.enabled",
    "Ends snapshots with the last zxid that they hold.",
    "they always do; earlier ZooKeeper versions can read them too",
  ),
  {
    name: "snapCount",
    below: 2,
    kind: "integer",
    default: "100000",
    unit: "transactions",
    min: 2,
    doc:
      "Maximum transactions between snapshots, randomised down to half. If unset, a tree with " +
      "over a million znodes uses a tenth of its znode count.",
  },
  {
    name: "snapSizeLimitInKb",
    kind: "integer",
    default: "4194304",
    unit: "KiB",
    doc: "Maximum log size between snapshots, randomised down to half; 0 or less is unlimited.",
  },
  {
    name: "snapshot.compression.method",
    kind: "text",
    default: null,
    choices: ["gz", "snappy"],
    doc: "Compression of new snapshots: gz, snappy, or none if empty. All kinds are readable.",
  },
  {
    name: "snapshot.trust.empty",
    kind: "boolean",
    default: "false",
    doc: "Whether transaction logs without any snapshot are accepted.",
  },
  {
    name: "snapshotSizeFactor",
    most: 1,
    kind: "number",
    default: "0.33",
    doc:
      "A learner gets the log instead of a snapshot if the log is smaller than this share " +
      "of the snapshot. 0: any size; below 0: never.",
  },
  {
    name: "txnLogSizeLimitInKb",
    kind: "integer",
    default: "-1",
    unit: "KiB",
    doc: "Size at which the transaction log rolls over; 0 or less is unlimited.",
  },
] as const satisfies readonly ConfigKey[];
