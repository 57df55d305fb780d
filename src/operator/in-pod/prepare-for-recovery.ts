/**
 * Prepares a member's volume for an ensemble that has got a new identity, by a restore or by a
 * recovery from the loss of its quorum (`src/operator/plan/recover.ts`). This happens before the
 * member's server starts:
 * - A voter of a restored ensemble switches to the data that it has staged.
 * - The survivor's volume becomes the volume of the new ensemble, with the survivor as its only
 *   voter. If it is to get the data of an archive, it does so first.
 * - The volumes of a copy keep their data, until the copy serves.
 * - Any other volume of the lost ensemble, and any used volume without an identity, is put aside,
 *   so that its member starts empty and without a vote.
 * - A volume with the new identity stays as it is, because an earlier start has prepared it. A
 *   crash in the middle leaves the old identity.
 *
 * A survivor is a quorum by itself. So while there is one, only pods that were created for the
 * recovery prepare their volumes. So it is for a copy: older pods have the source's certificates.
 */
import { EnsembleError, type Logger } from "../../base/index.ts";
import { ConfigError, recoveredVersion } from "../../config/index.ts";
import {
  Storage,
  peekFolders,
  peekVolume,
  readServerKeys,
  setFoldersAside,
  verifyFolders,
} from "../../storage/index.ts";
import type { Folder, StorageOptions } from "../../storage/index.ts";
import { TreeRecovery } from "../../tree/index.ts";
import { formatHex, formatQuorumConfig, makeQuorumConfig } from "../../wire/index.ts";
import type { QuorumConfig } from "../../wire/index.ts";
import { isFormer, parseRecoveryOrder, parseSwitchOrder } from "../desired/member-orders.ts";
import type { RecoveryOrder } from "../desired/member-orders.ts";
import { awaitVerdict } from "./await-verdict.ts";
import { takeCopy } from "./copied-volume.ts";
import {
  TEXT_BYTES_MAX,
  openMounted,
  parseMembers,
  readMembers,
  readSettings,
  type MountedSettings,
} from "./mounted.ts";
import { switchToStaged, takeRestored, type Restoring } from "./prepare-restored.ts";
import { findStaged } from "./staged-data.ts";

type Survivor = NonNullable<RecoveryOrder["survivor"]>;

/** The member whose volume is prepared, and the recovery that it belongs to. */
export interface RecoveryOptions {
  readonly id: number;
  /** The identity of the recovery for which the pod was created; undefined if there was none. */
  readonly ensembleUid: string | undefined;
  readonly logger: Logger;
  /** Ends the wait for restored data. */
  readonly signal?: AbortSignal;
}

/**
 * Prepares the volume of member `id` for the recovered ensemble.
 *
 * @param configFolder - the directory that the operator writes.
 * @throws ConfigError when the settings do not belong to that ensemble; EnsembleError when the
 *     survivor's volume is not the expected one; StorageError.
 */
export async function prepareForRecovery(
  configFolder: string,
  options: RecoveryOptions,
): Promise<void> {
  const { id, logger } = options;
  await awaitVerdict(configFolder, options);
  const mounted = openMounted(configFolder);
  const settings = await readSettings(mounted);
  const order = await readOrder(mounted, settings, options);
  const { ensembleId: ensembleUid } = settings;
  // The settings may have been replaced between the two readings.
  if (order === null || ensembleUid === null || isFormer(order, ensembleUid)) return;
  const { isUnused } = await peekFolders(settings);
  const { ensembleId: uid = null, fenced } = (await peekVolume(settings)) ?? {};
  // A volume of another ensemble holds somebody's data and stays as it is; the server refuses it.
  if (uid !== null && !isFormer(order, uid)) return;
  const restoring = { settings, ensembleUid, logger, signal: options.signal };
  const { survivor } = order;
  const epoch = parseSwitchOrder((await mounted.readText("switch", TEXT_BYTES_MAX)) ?? "");
  const staged = await findStaged(settings.dataDir, ensembleUid);
  if (epoch !== null && staged !== null) {
    const members = await readMembers(mounted);
    const isVoter = members.servers.get(BigInt(id))?.role === "participant";
    if (isVoter) return switchToStaged(staged, members, epoch, restoring);
  }
  if (survivor?.source !== undefined && id === survivor.sid) {
    await takeRestored(mounted, survivor.source, restoring);
    return prepareSurvivor(mounted, survivor, restoring, fenced);
  }
  if (isUnused) return;
  if (uid === order.lostUid && order.isCopy === true) {
    await takeCopy(mounted, id, settings);
    logger.warn("Assigned a new identity to the copied volume", { from: uid, ensembleUid });
    return;
  }
  if (uid === order.lostUid && id === survivor?.sid) {
    return prepareSurvivor(mounted, survivor, restoring, fenced);
  }
  const name = `before-${ensembleUid}`;
  await setFoldersAside(settings, name);
  logger.warn("Moved the old data aside: it predates a restore or recovery of the ensemble", {
    folder: settings.dataDir,
    name,
  });
}

/** Returns the order that this pod must follow; null if there is none. @throws ConfigError */
async function readOrder(
  mounted: Folder,
  { ensembleId }: MountedSettings,
  { ensembleUid: podsUid }: RecoveryOptions,
): Promise<RecoveryOrder | null> {
  const order = parseRecoveryOrder((await mounted.readText("recovery", TEXT_BYTES_MAX)) ?? "");
  const isForAll = order?.survivor === null && order.isCopy !== true;
  if (isForAll && (podsUid === undefined || isFormer(order, podsUid))) return order;
  if (podsUid === undefined) return null;
  if (ensembleId !== podsUid) {
    throw new ConfigError({
      file: mounted.fileOf("zoo.cfg"),
      key: "ensemble.id",
      expected: `'${podsUid}': the recovered ensemble's settings are not mounted yet`,
      found: ensembleId ?? "",
    });
  }
  if (order !== null) return order;
  const expected = "recovery instructions from the operator";
  throw new ConfigError({ file: mounted.fileOf("recovery"), expected });
}

async function prepareSurvivor(
  mounted: Folder,
  survivor: Survivor,
  { settings, ensembleUid, logger }: Restoring,
  fenced: readonly string[] | undefined,
): Promise<void> {
  const { dataDir, dataLogDir } = settings;
  const unused = { preAllocBytes: 0, snapRetainCount: 1, trustEmpty: false, forceSync: true };
  // Archived data comes without a log.
  const createFolders = survivor.source !== undefined;
  const keys = readServerKeys(settings.encryption);
  const folders = { dataDir, dataLogDir, logger, createFolders, keys };
  const storage = await Storage.open({ ...folders, ...unused });
  try {
    const config = await singleVoterConfig(await readMembers(mounted), storage, survivor, folders);
    await storage.saveActiveConfig(formatQuorumConfig(config));
    // Saving the new identity marks the preparation as done. Replaced pods stay fenced.
    const whole = { isIdSettled: true, isIncomplete: false };
    await storage.saveVolume({ ensembleId: ensembleUid, ...whole, fenced });
    logger.warn("Recovering with this member as the only voter", {
      fromZxid: formatHex(survivor.zxid),
      ensembleUid,
    });
  } finally {
    await storage.close();
  }
}

/**
 * Returns a membership with the survivor alone.
 *
 * @throws EnsembleError when the survivor's data is not the expected data.
 */
async function singleVoterConfig(
  members: QuorumConfig,
  storage: Storage,
  { sid, zxid }: Survivor,
  folders: Pick<StorageOptions, "dataDir" | "dataLogDir" | "logger" | "keys">,
): Promise<QuorumConfig> {
  const { dataDir } = folders;
  const own = members.servers.get(BigInt(sid));
  const volume = await storage.readVolume();
  const refuse = (why: string): never => {
    throw new EnsembleError("refused", `Cannot recover from '${dataDir}': ${why}`);
  };
  if (own === undefined) return refuse(`expected a line server.${sid} for this member`);
  if (volume?.isIncomplete === true || storage.isQuarantined) return refuse("it has lost its data");
  const recovery = new TreeRecovery();
  const found = await verifyFolders(folders, recovery);
  recovery.warnIfFuzzy(volume, folders.logger);
  if (found.lastZxid < zxid) {
    return refuse(`its last zxid is ${formatHex(found.lastZxid)}, expected ${formatHex(zxid)}`);
  }
  const active = await storage.readActiveConfig();
  const version = recoveredVersion({
    lastZxid: found.lastZxid,
    acceptedEpoch: Math.max(found.acceptedEpoch ?? 0, found.currentEpoch ?? 0),
    configVersion: active === null ? 0n : parseMembers(active, dataDir).version,
  });
  return makeQuorumConfig({ servers: [{ ...own, role: "participant" }], version });
}
