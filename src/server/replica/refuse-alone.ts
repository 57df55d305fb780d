/**
 * Keeps a member that has lost its `server.N` lines from serving beside its quorum (decision 0032).
 * A ZooKeeper member's disk looks like that of a server which was made standalone long ago, epoch
 * files included. Only the sessions in its newest transactions can tell them apart.
 */
import { EnsembleError } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { StorageError, peekEpochs, peekFolders, peekVolume } from "../../storage/index.ts";
import { hasVoterBesides, newOrigin, type VolumeRecord } from "../../wire/index.ts";
import { readState } from "../reconfig/index.ts";
import { hasOtherVoters } from "./create-peer.ts";

/** A standalone ZooKeeper reports the id 0, and opens sessions as server 1. Neither is foreign. */
const STANDALONE_SIDS = [0n, 1n];

export interface DiskRecords {
  readonly volume: VolumeRecord;
  readonly activeConfig: string | null;
  readonly currentEpoch: number;
  /** See `LoadedState.sessionServers`. Absent until the log is read. */
  readonly sessionServers?: ReadonlySet<bigint>;
}

/** @throws EnsembleError `refused` if the only voter has a member's disk, and no consent. */
export function refuseMemberAlone(config: ServerConfig, disk: DiskRecords): void {
  if (config.runAlone || !hasLeftQuorum(config, disk)) return;
  throw new EnsembleError(
    "refused",
    `Cannot start: '${config.dataDir}' belongs to a member of a quorum, but the configuration ` +
      "names no other voter. If the others still serve, two clients could hold one lock. Put the " +
      "server.N lines back. To run alone, stop the others, and start once with " +
      "ensemble.runAlone=true or the variable ENSEMBLE_RUN_ALONE=true",
  );
}

/**
 * The same for directories that are not open yet. It comes before every refusal that advises the
 * file `initialize`, which would stay and let a short log vote once the lines are back.
 *
 * @throws EnsembleError `refused`.
 */
export async function refuseMemberFolders(config: ServerConfig): Promise<void> {
  if (hasOtherVoters(config)) return;
  const disk = await peekRecords(config).catch((error: unknown) => {
    // Opening the directories explains what is wrong with them.
    if (error instanceof StorageError) return null;
    throw error;
  });
  if (disk !== null) refuseMemberAlone(config, disk);
}

async function peekRecords(config: ServerConfig): Promise<DiskRecords | null> {
  const volume = await peekVolume(config);
  if (volume === null) return null;
  const { activeConfig } = await peekFolders(config);
  const { currentEpoch } = await peekEpochs(config);
  return { volume, activeConfig, currentEpoch };
}

/** Whether the disk was last used beside other voters, and nothing has removed them since. */
export function hasLeftQuorum(config: ServerConfig, disk: DiskRecords): boolean {
  const { volume, activeConfig, currentEpoch } = disk;
  // Without an epoch, the server has only waited for the others.
  if (currentEpoch === 0) return false;
  if (volume.branch?.isAlone === true || newOrigin(volume) !== undefined) return false;
  // Only a reconfiguration or a recovery gives a list of members a version.
  if (config.replicated && (activeConfig !== null || config.configVersion > 0n)) return false;
  if (volume.branch !== undefined) return true;
  // A ZooKeeper leader names no branch.
  const last = readState(volume.memberLines ?? "");
  return last === undefined ? hasForeignSession(config, disk) : hasVoterBesides(last, config.myId);
}

/**
 * Whether a server that the configuration lacks has opened a session since the newest snapshot.
 * ZooKeeper writes one at each standalone start, so that session is not from before a conversion.
 */
function hasForeignSession({ myId, servers }: ServerConfig, disk: DiskRecords): boolean {
  const sids = [...STANDALONE_SIDS, myId ?? 0n, ...servers.keys()];
  const known = new Set(sids.map((sid) => BigInt.asUintN(8, sid)));
  return disk.sessionServers?.values().some((sid) => !known.has(sid)) === true;
}
