/**
 * Builds the tree from a server's disk: the newest good snapshot, then every logged transaction
 * after it. Used at the start, and again after the log was truncated or a leader's snapshot did not
 * arrive completely.
 */
import { randomBytes } from "node:crypto";
import { crc32 } from "node:zlib";
import type { Logger } from "../../base/index.ts";
import {
  StorageError,
  isCorruption,
  type RecoveredState,
  type Storage,
} from "../../storage/index.ts";
import {
  CONFIG_PATH,
  TreeRecovery,
  setHashSecret,
  setLongCrc32,
  type DataTree,
} from "../../tree/index.ts";
import { encodeSnapshotBody, formatHex, formatQuorumConfig } from "../../wire/index.ts";
import type { QuorumConfig } from "../../wire/index.ts";
import { findLastSeen, readState } from "../reconfig/index.ts";
import { treeDigestRecord } from "./snapshot-writer.ts";
import { restoreAclHistory } from "./acl-marks.ts";

export interface LoadOptions {
  /** Number of the newest transactions to keep in memory for learners. */
  readonly recentCount: number;
  /** The most bytes of them. @default no limit */
  readonly recentBytes?: number;
  /** Returns the configuration in force, for `/zookeeper/config`; null on a standalone server. */
  readonly activeConfig: () => QuorumConfig | null;
  /** Whether an empty disk may count as an empty ensemble. */
  readonly mayBeginEmpty: boolean;
  /** Whether TTL nodes may have the format of ZooKeeper 3.5.3. @default false */
  readonly reads353?: boolean;
  readonly logger: Logger;
}

/** The state that was loaded from the disk. */
export interface LoadedState {
  readonly tree: DataTree;
  readonly recovered: RecoveredState;
  /** Number of transactions replayed from the log. */
  readonly replayedCount: number;
  readonly replayedBytes: number;
  /** The last client write among them. */
  readonly writeZxid: bigint | undefined;
  /** See `TreeRecovery.sessionServers`. */
  readonly sessionServers: ReadonlySet<bigint>;
  /** See `TreeRecovery.gapBeforeZxid`. */
  readonly gapBeforeZxid: bigint | undefined;
  /**
   * Whether the tree has parts of later transactions, so that its digest is not right yet. These
   * transactions are all decided.
   */
  readonly isSettling: boolean;
  /** The text at `/zookeeper/config` that results from the snapshot and the log. */
  readonly configText: string;
  /** Whether the disk had neither a snapshot nor a transaction. */
  readonly isEmpty: boolean;
  /** See `PeerDisk.shownEpoch`. */
  readonly shownEpoch?: number;
  /** See `VolumeRecord.wrongDigestZxid`. */
  readonly mismatchSince?: bigint | undefined;
}

/**
 * Loads the state at the start, like `loadState`. If the history is corrupt and other servers have
 * it, it is moved aside. The server then begins without a history, and has no vote until a leader
 * has sent it everything.
 * @throws StorageError with instructions, when no other server has the data.
 */
export async function loadStateOrQuarantine(
  storage: Storage,
  options: LoadOptions & { readonly othersHaveIt: boolean },
): Promise<LoadedState> {
  try {
    const loaded = await loadState(storage, options);
    if (options.othersHaveIt || !storage.isQuarantined) return loaded;
    throw new StorageError(
      "corrupt-log",
      storage.isDamaged
        ? "The corrupt data was moved to 'quarantine-<n>', and there is no other server to " +
            "resync from: repair it there, move it back, and remove the file 'quarantined'"
        : "The data was set aside, and there is no other server to resync from: list the other " +
            "servers, or restore the directory 'version-2/given-up-<n>' with 'ensemble restore'",
    );
  } catch (error) {
    if (!isCorruption(error)) throw error;
    if (!options.othersHaveIt) throw storage.isQuarantined ? error : withInstructions(error);
    if (await mayHaveOwnWrites(storage)) throw withInstructions(error, REJOIN_ADVICE);
    await storage.quarantine(error);
    return loadState(storage, options);
  }
}

const REJOIN_ADVICE =
  "This server may have run alone. To discard its writes since then, run " +
  "'ensemble rejoin zoo.cfg --accept-data-loss' instead, and start it again.";

/** No other server has a sole voter's writes. Without a volume record, this may have been one. */
async function mayHaveOwnWrites(storage: Storage): Promise<boolean> {
  const volume = await storage.readVolume();
  if (volume === null) return storage.hasLogNote();
  return volume.branch?.isAlone === true && volume.givesWay !== true;
}

function withInstructions(error: StorageError, ...more: string[]): StorageError {
  const { code, file = "", offset, message } = error;
  const lines = [
    message,
    "No other server has this data, so it must be repaired manually:",
    "1. Copy the data directories, and work on the copy.",
    "2. 'ensemble inspect verify <dataDir> [<dataLogDir>]' shows what is readable.",
  ];
  if (code === "corrupt-log") {
    lines.push(
      `3. 'ensemble inspect log --recover ${file}' shows which transactions a repair would keep;`,
      `   with --yes it writes them to '${file}.repaired', which can replace the log.`,
    );
  } else {
    lines.push("3. Restore the directory from a backup, or remove the file if it is not needed.");
  }
  return new StorageError(code, [...lines, ...more].join("\n"), {
    file,
    ...(offset === undefined ? {} : { offset }),
    cause: error,
  });
}

/** @throws StorageError when the history on the disk is incomplete. */
export async function loadState(storage: Storage, options: LoadOptions): Promise<LoadedState> {
  setHashSecret(randomBytes(8));
  setLongCrc32(crc32);
  const target = new TreeRecovery(options.reads353);
  const recovered = await storage.recover(target, options.recentCount, options.recentBytes);
  const { tree, mismatchCount, replayedCount, replayedBytes, sessionServers } = target;
  const isFuzzy =
    options.activeConfig() !== null &&
    target.mayBeFuzzy((await storage.readVolume())?.committedZxid);
  const isSettling = target.isSettling || isFuzzy;
  const gapBeforeZxid = isFuzzy ? undefined : target.gapBeforeZxid;
  if (mismatchCount > 0 && !isFuzzy) {
    options.logger.error("Digest mismatch: the recovered tree's digest is not the logged one", {
      zxid: formatHex(recovered.lastZxid),
      transactions: mismatchCount,
    });
  }
  restoreAclHistory(tree, recovered);
  const configText = writeConfigNode(tree, options.activeConfig());
  const isEmpty = recovered.snapshotZxid < 0n && recovered.lastZxid === 0n;
  const replayed = { replayedCount, replayedBytes, gapBeforeZxid, writeZxid: target.writeZxid };
  const state = { tree, ...replayed, sessionServers, isSettling, isEmpty, configText };
  if (isEmpty && (!options.mayBeginEmpty || storage.isQuarantined)) {
    const uninitialised = { ...recovered, lastZxid: UNINITIALISED_ZXID };
    return { ...state, recovered: uninitialised };
  }
  if (recovered.snapshotZxid < 0n) await writeFirstSnapshot(storage, tree);
  return { ...state, recovered };
}

/**
 * The last zxid of a server whose empty disk must not count as an empty ensemble. Such a server
 * gets everything from a leader.
 */
const UNINITIALISED_ZXID = -1n;

/**
 * Writes the configuration in force into `tree`, and returns the text that was there before. Each
 * server does this for itself when no transaction has written the configuration: for the first one,
 * for one from a file, and for one that it learned from other servers.
 *
 * A newer configuration in the tree stays, because a transaction has written it, with its time. The
 * exception is a server where no configuration in force ever had a version. Then the tree is a
 * backup of another ensemble, and its configuration is replaced.
 *
 * @param active null on a standalone server.
 */
export function writeConfigNode(tree: DataTree, active: QuorumConfig | null): string {
  const before = tree.getNode(CONFIG_PATH)?.data?.toString("utf8") ?? "";
  if (active === null || findLastSeen(active, before) !== undefined) return before;
  const text = formatQuorumConfig(active);
  if (before === text) return before;
  tree.setConfig(Buffer.from(text, "utf8"), { zxid: active.version, timeMs: 0 });
  return before;
}

/**
 * Replaces an older configuration that came with the leader's transactions. In a copy of an
 * ensemble, it names the members of the source.
 */
export function renewConfigNode(tree: DataTree, active: QuorumConfig | null): void {
  const inState = readState(tree.getNode(CONFIG_PATH)?.data?.toString("utf8") ?? "");
  if (inState && active && inState.version < active.version) writeConfigNode(tree, active);
}

/**
 * Writes the first snapshot, because a log counts as a whole history only if a snapshot marks where
 * it begins.
 */
async function writeFirstSnapshot(storage: Storage, tree: DataTree): Promise<void> {
  await storage.writeSnapshot(encodeSnapshotBody(tree), {
    lastProcessedZxid: tree.lastProcessedZxid,
    digest: () => treeDigestRecord(tree),
  });
}
