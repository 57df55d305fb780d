/**
 * Finds out about this server's disk before the server takes part: which ensemble its data belongs
 * to, and whether the data is complete. An empty disk is recorded as incomplete before other
 * servers hear of this one. So a crash half-way through the synchronisation does not make it a
 * voter.
 */
import type { Logger } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { StorageError, missingLog, type Storage } from "../../storage/index.ts";
import { epochsUpTo, formatHex, formatVolumeRecord, plainVolume } from "../../wire/index.ts";
import { volumeStateOf, withState, zxidEpoch, type VolumeRecord } from "../../wire/index.ts";
import { assertCommitKept, resolveAdoption } from "../../zab/index.ts";
import { beginsByItself, hasOtherVoters } from "./create-peer.ts";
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
 * configured one, and `missing-log` when the only voter's log lacks committed transactions.
 */
export async function settleVolume(
  storage: Storage,
  config: ServerConfig,
  found: FoundDisk,
  logger: Logger,
): Promise<{ readonly volume: VolumeRecord; readonly isTruncated: boolean }> {
  const { loaded } = found;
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
  // A start saves an empty snapshot, so a later one knows such a disk only by its epoch.
  const hasSnapshot = former !== undefined || beginsByItself(config);
  const { lastZxid, currentEpoch } = former ?? loaded.recovered;
  const isBlank = loaded.isEmpty || (hasSnapshot && lastZxid === 0n && currentEpoch === 0);
  if (isBlank && !wasInitialised(volume, loaded)) volume = checkEmptyDisk(volume, found, start);
  volume = checkLog(volume, lastZxid, found, start);
  if (isBlank && found.isInitial) volume = noteInitialised(volume, config);
  if (!hasOtherVoters(config)) volume = await beginAlone(volume, start);
  // `memberLines` supersedes `owner`.
  if (found.memberRecord) volume = { ...volume, ...found.memberRecord, owner: undefined };
  const isReplaced = former !== undefined || before?.adopting !== undefined;
  const givesUp = isReplaced || found.isInitial || acceptsShortLog(config);
  assertCommitKept(before ?? plainVolume, volume, givesUp);
  const isChanged = before === null || formatVolumeRecord(volume) !== formatVolumeRecord(before);
  if (isChanged) await storage.saveVolume(volume);
  return { volume, isTruncated: former !== undefined };
}

/** Keeps the effect of the file `initialize` on a blank disk, which each start examines. */
function noteInitialised(volume: VolumeRecord, config: ServerConfig): VolumeRecord {
  const isNeeded = !volume.isIncomplete && beginsByItself(config) && hasOtherVoters(config);
  return isNeeded ? { ...volume, committedZxid: 0n } : volume;
}

/** The note lasts until a leader names the history, or the files are deleted. */
function wasInitialised(volume: VolumeRecord, loaded: LoadedState): boolean {
  const { committedZxid, historyId, isIncomplete } = volume;
  return committedZxid === 0n && historyId === undefined && !isIncomplete && !loaded.isEmpty;
}

/** Takes the vote from a disk without a history, which may have replaced that of a voter. */
function checkEmptyDisk(volume: VolumeRecord, found: FoundDisk, start: Start): VolumeRecord {
  const { config, storage, loaded } = start;
  if (found.mayBeginEmpty && (found.isInitial || !hasOtherVoters(config)))
    return volumeStateOf(volume) === "empty" ? withState(volume, "complete") : volume;
  if (volume.cause !== undefined) return volume;
  if (storage.isQuarantined) return withState(volume, "discarded");
  const hadData = loaded.isEmpty && (volume.committedZxid ?? 0n) > 0n;
  return withState(volume, hadData ? "lost" : "empty");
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
  if (storage.isQuarantined || state === "empty") return volume;
  if (found.isInitial) {
    const accepted = { committedZxid: undefined, wrongDigestZxid: loaded.gapBeforeZxid };
    return { ...withState(volume, "complete"), ...accepted };
  }
  if (acceptsShortLog(config)) return { ...volume, committedZxid: undefined };
  if (!hasOtherVoters(config)) {
    if (volume.committedZxid !== undefined) throw shortLog(config, loaded, committedZxid);
    // ZooKeeper's digests can be wrong without a gap. `status` reports the mismatch.
    return { ...volume, wrongDigestZxid: loaded.gapBeforeZxid };
  }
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
  return !config.forceSync;
}

function shortLog(config: ServerConfig, loaded: LoadedState, committedZxid: bigint): StorageError {
  const { dataDir, dataLogDir } = config;
  const { lastZxid } = loaded.recovered;
  const missing =
    committedZxid > lastZxid
      ? `ends at ${formatHex(lastZxid)}, but transactions up to ${formatHex(committedZxid)} ` +
        "were acknowledged"
      : `lacks acknowledged transactions before ${formatHex(loaded.gapBeforeZxid ?? lastZxid)}`;
  return missingLog(`in '${dataLogDir}' ${missing}`, dataLogDir, dataDir);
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
