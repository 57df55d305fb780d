/** Settings that a server's storage is opened with, and the results that it returns. */
import type { Logger } from "../base/index.ts";
import type { DiskKeys } from "./encryption/disk-keys.ts";
import type { Epochs } from "./epoch-files.ts";
import type { FileOps } from "./folders/file-ops.ts";
import type { TxnLogStats } from "./log/txn-log.ts";
import type { AclMarks } from "./log/retained-logs.ts";
import type { RecoveredHistory } from "./recovery/recovery.ts";
import type { SnapshotCompression } from "./snapshots/snapshot-compression.ts";
import type { SnapshotStats } from "./snapshots/snapshot-store.ts";

/** Settings of one server's storage. */
export interface StorageOptions {
  /** Directory for snapshots and epochs. */
  readonly dataDir: string;
  /** Directory for the transaction log; may be the same directory. */
  readonly dataLogDir: string;
  readonly logger: Logger;
  /** Bytes by which log files are extended at a time; 0 for none. ZooKeeper's default is 64 MiB. */
  readonly preAllocBytes: number;
  /** Number of snapshots that `purge` keeps, at least 1. */
  readonly snapRetainCount: number;
  /** Compression of new snapshots; all kinds can be read. @default null, uncompressed */
  readonly snapshotCompression?: SnapshotCompression | null;
  /** Whether logs without a snapshot count as a complete history (`snapshot.trust.empty`). */
  readonly trustEmpty: boolean;
  /** Whether missing directories are created, including `version-2`. @default true */
  readonly createFolders?: boolean;
  /**
   * What follows if logs are lost: the disk counts as incomplete, the start is refused, or the
   * files count as the whole history, also after an earlier loss.
   * @default nobody looks for a loss
   */
  readonly lostLog?: "incomplete" | "refuse" | "accept" | undefined;
  /** Whether `checkFiles` and `close` write deleted files again. @default false */
  readonly keepsFiles?: boolean;
  /** Whether `sync` waits for the disk. If not, a power failure loses acknowledged writes. */
  readonly forceSync: boolean;
  /** Size in bytes at which a log file is followed by a new one. @default 0, no limit */
  readonly txnLogSizeLimitBytes?: number;
  /** Milliseconds after which an fsync of the log is logged as slow. @default 1000 */
  readonly fsyncWarningThresholdMs?: number;
  /** The keys of logs and snapshots. @default none */
  readonly keys?: DiskKeys;
  /** The file system of the directories. @default the machine's */
  readonly files?: FileOps;
}

/** The result of `recover`. */
export interface RecoveredState extends RecoveredHistory, Epochs {
  readonly aclMarks?: AclMarks | undefined;
}

/** Metrics: durations in milliseconds, counts since the start. */
export interface StorageStats extends Readonly<TxnLogStats>, Readonly<SnapshotStats> {}
