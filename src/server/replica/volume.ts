/**
 * Finds out about this server's disk before the server takes part: which ensemble its data belongs
 * to, and whether the data is complete. An empty disk that must not start an ensemble is recorded
 * as incomplete before other servers hear of this one. So a crash half-way through the
 * synchronisation does not make it a voter.
 */
import type { Logger } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { StorageError, type Storage } from "../../storage/index.ts";
import { epochsUpTo, formatHex, formatVolumeRecord, plainVolume } from "../../wire/index.ts";
import { volumeStateOf, withState, zxidEpoch, type VolumeRecord } from "../../wire/index.ts";
import { assertCommitKept, resolveAdoption } from "../../zab/index.ts";
import { hasOtherVoters } from "./create-peer.ts";
import type { LoadedState } from "./load-state.ts";
import { beginAlone, replaceLostRecord, settleRestore, rollBackBranch } from "./start-branch.ts";
import type { Start } from "./start-branch.ts";

/** The result of the recovery. */
export interface FoundDisk {
  readonly loaded: LoadedState;
  /** Whether an empty disk may count as an empty ensemble. */
  readonly mayBeginEmpty: boolean;
  /** Whether a person has accepted the files as they are, by the file `initialize`. */
  readonly isInitial: boolean;
  readonly memberRecord?: Pick<VolumeRecord, "memberLines" | "isUnproven"> | undefined;
}

/**
 * Reads or creates the disk's record, and makes it durable. With `isTruncated`, the log has changed
 * and must be loaded again.
 *
 * @throws StorageError `wrong-ensemble` when the disk belongs to another ensemble than the
 * configured one.
 */
export async function settleVolume(
  storage: Storage,
  config: ServerConfig,
  found: FoundDisk,
  logger: Logger,
): Promise<{ readonly volume: VolumeRecord; readonly isTruncated: boolean }> {
  const { loaded, mayBeginEmpty } = found;
  const before = await storage.readVolume();
  let volume = resolveAdoption(before ?? plainVolume, loaded.recovered.lastZxid);
  if (config.ensembleId !== null) volume = withId(volume, config.ensembleId, config.dataDir);
  // The record may have outlived the history that it names.
  if (loaded.isEmpty)
    volume = { ...volume, historyId: undefined, branch: undefined, ancestry: undefined };
  volume = settleRestore(volume, loaded);
  const start = { storage, config, loaded, logger };
  if (before === null && hasOtherVoters(config)) volume = await replaceLostRecord(volume, start);
  const former = hasOtherVoters(config) ? await rollBackBranch(volume, start) : undefined;
  if (former !== undefined) {
    const { historyId, branch, committedZxid } = former;
    const ancestry = { epochs: epochsUpTo(volume.ancestry, former.lastZxid) };
    volume = { ...volume, historyId, branch, committedZxid, ancestry };
  }
  const isEmpty = loaded.isEmpty || (former?.lastZxid === 0n && former.currentEpoch === 0);
  if (isEmpty && !mayBeginEmpty && volume.cause === undefined) {
    const state = (volume.committedZxid ?? 0n) > 0n ? "lost" : "empty";
    volume = withState(volume, storage.isQuarantined ? "discarded" : state);
  }
  if (!hasOtherVoters(config)) volume = await beginAlone(volume, start);
  volume = checkLog(volume, (former ?? loaded.recovered).lastZxid, found, start);
  // `memberLines` supersedes `owner`.
  if (found.memberRecord) volume = { ...volume, ...found.memberRecord, owner: undefined };
  if (!volume.isIncomplete && isEmpty && config.replicated && config.bootstrap === "automatic") {
    logger.warn(
      "The disk is empty, but this server votes, as ZooKeeper servers do. If the disk was " +
        "lost, acknowledged writes may be lost too. With ensemble.bootstrap=explicit it " +
        "would not vote",
    );
  }
  const isReplaced = former !== undefined || before?.adopting !== undefined;
  const givesUp = isReplaced || found.isInitial || acceptsShortLog(config);
  assertCommitKept(before ?? plainVolume, volume, givesUp);
  const isChanged = before === null || formatVolumeRecord(volume) !== formatVolumeRecord(before);
  if (isChanged) await storage.saveVolume(volume);
  return { volume, isTruncated: former !== undefined };
}

/** Takes the vote from a disk that has lost committed transactions, as when logs were deleted. */
function checkLog(saved: VolumeRecord, end: bigint, found: FoundDisk, start: Start): VolumeRecord {
  const { config, storage, logger, loaded } = start;
  const state = volumeStateOf(saved);
  // A disk stays short only while its log is. After that, it needs a leader like any other.
  const volume = withState(saved, state === "short" ? "lost" : state);
  const { committedZxid = -1n, wrongDigestZxid } = volume;
  const hasGap = loaded.gapBeforeZxid !== undefined && loaded.gapBeforeZxid !== wrongDigestZxid;
  if (!hasGap && committedZxid <= end) {
    // A sole voter has committed all that it has logged. Epoch 0 is a standalone ZooKeeper's.
    const wasAlone = volume.branch?.isAlone === true || (end > 0n && zxidEpoch(end) === 0);
    return wasAlone && hasOtherVoters(config) ? { ...volume, committedZxid: end } : volume;
  }
  if (storage.isQuarantined) return volume;
  if (found.isInitial) {
    const accepted = { committedZxid: undefined, wrongDigestZxid: loaded.gapBeforeZxid };
    return { ...withState(volume, "complete"), ...accepted };
  }
  if (acceptsShortLog(config)) return { ...volume, committedZxid: undefined };
  logger.error("Committed transactions are missing from the log: were files deleted?", {
    committedZxid: formatHex(volume.committedZxid ?? 0n),
    advice:
      "If most members have lost them, see 'ensemble docs operate/recovery#a-lost-datalogdir'",
  });
  const isShort = !hasGap && zxidEpoch(committedZxid) === zxidEpoch(end);
  if (state !== "complete" && state !== "short") return volume;
  return withState(volume, isShort ? "short" : "lost");
}

/** Without fsync, a power failure may truncate the logs of all servers. */
function acceptsShortLog(config: ServerConfig): boolean {
  return !hasOtherVoters(config) || !config.forceSync;
}

/**
 * Gives the configured id to a disk that has none.
 *
 * @throws StorageError `wrong-ensemble` if it has another one.
 */
export function withId(volume: VolumeRecord, ensembleId: string, dataDir: string): VolumeRecord {
  const { ensembleId: onDisk, isIdSettled } = volume;
  if (onDisk !== null && onDisk !== ensembleId && isIdSettled) {
    throw new StorageError(
      "wrong-ensemble",
      `Cannot use '${dataDir}': its data belongs to ensemble '${onDisk}', but ensemble.id is ` +
        `'${ensembleId}'; is it the right disk?`,
      { file: dataDir },
    );
  }
  return { ...volume, ensembleId, isIdSettled: true };
}
