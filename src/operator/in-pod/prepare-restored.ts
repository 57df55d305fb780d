/**
 * Replaces the data of a member's volume with data from an archive, before its server starts. What
 * the volume had is put aside. A crash in the middle leaves a volume without the new identity, and
 * the next start continues.
 */
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { assertDefined, type Logger } from "../../base/index.ts";
import { recoveredVersion } from "../../config/index.ts";
import {
  Folder,
  VERSION_FOLDER,
  nodeFiles,
  parseSnapshotNames,
  peekVolume,
  readVolumeRecord,
  saveActiveConfig,
  saveVolumeRecord,
  setFoldersAside,
} from "../../storage/index.ts";
import {
  formatQuorumConfig,
  makeQuorumConfig,
  participantsOf,
  type QuorumConfig,
} from "../../wire/index.ts";
import { readRestoreTls, type MountedSettings } from "./mounted.ts";
import { stage } from "./staged-data.ts";

/** The offering pod may be replaced meanwhile. */
const ATTEMPTS_MAX = 60;
const PAUSE_MS = 1000;

export interface Restoring {
  readonly settings: MountedSettings;
  /** The identity that the restore gives the ensemble. */
  readonly ensembleUid: string;
  readonly logger: Logger;
  /** Ends the wait for the data. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Makes staged data that of a voter. All voters have the same data and get the same arguments, so
 * they arrive at the same membership.
 *
 * @param knownEpoch the highest epoch of the ensemble that is replaced.
 */
export async function switchToStaged(
  staged: Folder,
  members: QuorumConfig,
  knownEpoch: number,
  restoring: Restoring,
): Promise<void> {
  const [snapshot] = parseSnapshotNames(await staged.names());
  const { zxid: lastZxid } = assertDefined(snapshot, "Restored data has a snapshot");
  const version = recoveredVersion({ lastZxid, acceptedEpoch: knownEpoch, configVersion: 0n });
  const servers = participantsOf(members);
  await saveActiveConfig(staged, formatQuorumConfig(makeQuorumConfig({ servers, version })));
  const { ensembleUid: ensembleId, settings } = restoring;
  // Pods that were replaced on lost nodes stay fenced, also after an interrupted switch.
  const { fenced } = (await peekVolume(settings)) ?? (await readVolumeRecord(staged)) ?? {};
  await saveVolumeRecord(staged, { ensembleId, isIdSettled: true, isIncomplete: false, fenced });
  await putInUse(staged, restoring);
}

/**
 * Gets the data only now, for a member that begins alone.
 *
 * @throws BackupError when nobody offers the data for a minute; StorageError.
 */
export async function takeRestored(
  mounted: Folder,
  source: string,
  restoring: Restoring,
): Promise<void> {
  const { settings, ensembleUid, logger } = restoring;
  logger.warn("Downloading the restored data", { folder: settings.dataDir });
  const { isAskedToWait } = await import("../../backup/index.ts");
  for (let failures = 0; ;) {
    const tls = await readRestoreTls(mounted);
    const staged = await stage(settings, { ensembleUid, source, tls }).catch((error: unknown) => {
      if (!isAskedToWait(error) && ++failures === ATTEMPTS_MAX) throw error;
      return null;
    });
    if (staged !== null) return putInUse(staged, restoring);
    await sleep(PAUSE_MS, null, { signal: restoring.signal });
  }
}

async function putInUse(staged: Folder, restoring: Restoring): Promise<void> {
  const { settings, ensembleUid, logger } = restoring;
  const formerData = `before-${ensembleUid}`;
  await setFoldersAside(settings, formerData);
  const data = new Folder(nodeFiles, path.resolve(settings.dataDir));
  await data.rename(path.basename(staged.path), VERSION_FOLDER);
  logger.warn("Replaced the data on the volume with the restored data", {
    folder: data.path,
    formerData,
  });
}
