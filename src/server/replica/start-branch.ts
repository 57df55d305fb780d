/**
 * Keeps a server started without its former voters from overriding their history (decision 0032).
 * Such a start needs consent. It begins a branch, which is rolled back if they return before any
 * client has written.
 */
import { randomUUID } from "node:crypto";
import type { Logger } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { StorageError, isCorruption, type Storage } from "../../storage/index.ts";
import {
  MARK_PATH,
  UNRECORDED_KEY,
  isClientWrite,
  newOrigin,
  zxidEpoch,
} from "../../wire/index.ts";
import { decodeTxn, effectiveParts, formatHex, hasVoterBesides } from "../../wire/index.ts";
import type { BranchOrigin, Standing, VolumeRecord } from "../../wire/index.ts";
import { readState } from "../reconfig/index.ts";
import type { LoadedState } from "./load-state.ts";
import { hasLeftQuorum, refuseMemberAlone, type DiskRecords } from "./refuse-alone.ts";

export interface Start {
  readonly storage: Storage;
  readonly config: ServerConfig;
  readonly loaded: LoadedState;
  readonly logger: Logger;
}

/**
 * Reconciles the restore record with the data. Drops it if ZooKeeper has served the data since.
 * Recreates it if 0.2.0 made the restore, or if only the snapshot was copied.
 */
export function settleRestore(volume: VolumeRecord, loaded: LoadedState): VolumeRecord {
  if (volume.historyId !== undefined) return volume;
  const { currentEpoch, lastZxid } = loaded.recovered;
  const epoch = newOrigin(volume)?.epoch ?? zxidEpoch(lastZxid);
  const isUnused = loaded.replayedCount === 0 && currentEpoch <= epoch;
  if (newOrigin(volume) !== undefined) return isUnused ? volume : { ...volume, branch: undefined };
  const isMarked = lastZxid > 0n && loaded.tree.getNode(MARK_PATH)?.mzxid === lastZxid;
  if (!isUnused || !isMarked || epoch === 0 || volume.isIncomplete) return volume;
  const from = { history: null, zxid: 0n, epoch, key: UNRECORDED_KEY, replaces: [] };
  return { ...volume, branch: { isSettled: false, origin: { cause: "restore", ...from } } };
}

/**
 * Returns a replacement for a deleted volume record. The server may have run alone, so its history
 * id matches only other disks that have lost their record.
 */
export async function replaceLostRecord(volume: VolumeRecord, start: Start): Promise<VolumeRecord> {
  const { storage, loaded, logger } = start;
  if (loaded.isEmpty || volume.branch !== undefined || !(await storage.hasLogNote())) return volume;
  logger.error("The file volume.json was deleted, so this disk's history is unknown", {
    advice: "If this server does not join the quorum, run 'ensemble status' for the options",
  });
  return { ...volume, historyId: "unknown", branch: { isSettled: true } };
}

/**
 * Returns the record for a start as the only voter.
 *
 * @throws EnsembleError `refused` for the disk of a quorum's member, without consent.
 */
export async function beginAlone(volume: VolumeRecord, start: Start): Promise<VolumeRecord> {
  const { historyId, branch, committedZxid } = volume;
  if (volume.isIncomplete || branch?.isAlone === true) return volume;
  const { currentEpoch, acceptedEpoch, lastZxid } = start.loaded.recovered;
  const before = { historyId, branch, currentEpoch, lastZxid, committedZxid };
  const alone = { isSettled: false, ...branch, isAlone: true };
  if (start.loaded.isEmpty || newOrigin(volume) !== undefined) {
    return { ...volume, branch: { ...alone, before } };
  }
  const activeConfig = await start.storage.readActiveConfig();
  const disk = { volume, activeConfig, currentEpoch, sessionServers: start.loaded.sessionServers };
  refuseMemberAlone(start.config, disk);
  if (!hadOtherVoters(disk, start)) return { ...volume, branch: alone };
  start.logger.warn(
    "This server runs alone, but its data comes from an ensemble whose other voters may have " +
      "later writes. If this is a mistake, stop it and add their server.N lines: it rejoins " +
      "automatically unless a client has written here",
    { fromZxid: formatHex(lastZxid) },
  );
  const key = randomUUID();
  const from = { history: historyId ?? null, zxid: lastZxid, epoch: acceptedEpoch + 1 };
  const origin: BranchOrigin = { cause: "alone", ...from, key, replaces: [] };
  return { ...volume, historyId: key, branch: { isSettled: true, isAlone: true, origin, before } };
}

/**
 * Rolls back what a server has logged alone, unless a client has written. Returns the former
 * history if it did; the caller must save its record, and load the state again.
 */
export async function rollBackBranch(
  { branch }: VolumeRecord,
  { storage, loaded, logger }: Start,
): Promise<Standing | undefined> {
  const before = branch?.before;
  if (before === undefined) return undefined;
  const { lastZxid } = loaded.recovered;
  try {
    if (!(await hasNoWrites(storage, before.lastZxid, lastZxid))) return undefined;
    await storage.truncate(before.lastZxid);
  } catch (error) {
    const isPurged = error instanceof StorageError && error.code === "missing-snapshot";
    if (isPurged || isCorruption(error)) return undefined;
    throw error;
  }
  await storage.outdateSessionKey();
  await storage.saveCurrentEpoch(before.currentEpoch);
  // It has promised the later epochs only to itself.
  if (branch?.origin?.cause === "alone") await storage.saveAcceptedEpoch(branch.origin.epoch - 1);
  logger.info("No client has written while this server ran alone: reverting to its old history", {
    zxid: formatHex(before.lastZxid),
  });
  return before;
}

function hadOtherVoters(disk: DiskRecords, { config, loaded }: Start): boolean {
  const { volume, activeConfig: recorded } = disk;
  // Only a reconfiguration or a recovery gives a list of members a version.
  if (config.replicated && recorded !== null) return false;
  if (volume.branch !== undefined || hasLeftQuorum(config, disk)) return true;
  if (config.replicated && config.configVersion > 0n) return false;
  // The disk is from ZooKeeper or from 0.2.0, or has only followed them.
  const servers = readState(recorded ?? loaded.configText)?.servers;
  return servers !== undefined && servers.size > 1 && hasVoterBesides({ servers }, config.myId);
}

/** Whether the log has all transactions after `from` up to `to`, and no write of a client. */
async function hasNoWrites(storage: Storage, from: bigint, to: bigint): Promise<boolean> {
  if (to <= from) return to === from;
  // A purge keeps the logs after each retained snapshot, and truncating needs one up to `from`.
  const log = await storage.openHistory(from, true);
  if (log === null) return false;
  try {
    if (log.position !== from) return false;
    for (let txns = await log.read(); txns.length > 0; txns = await log.read()) {
      const parts = txns.flatMap(({ payload }) => effectiveParts(decodeTxn(payload).txn));
      if (parts.some(({ type }) => isClientWrite(type))) return false;
    }
    return log.position === to;
  } finally {
    await log.close();
  }
}
