/**
 * Makes a stopped server the only voter of its ensemble. The data stays unchanged, and the old
 * configuration is kept. A single rename puts the new configuration in force.
 */
import { randomUUID } from "node:crypto";
import { resolve } from "node:path";
import { statSync } from "node:fs";
import { EnsembleError, type Logger } from "../../base/index.ts";
import { recoveredMainFile, recoveredMembership, recoveredVersion } from "../../config/index.ts";
import type { ServerConfig, Survivor } from "../../config/index.ts";
import { MARK_NAME, VERSION_FOLDER, forgetNewestLog, verifyFolders } from "../../storage/index.ts";
import { pathExists, readUserBytes, writeAtomically } from "../../system/files/index.ts";
import { TreeRecovery } from "../../tree/index.ts";
import { plainVolume, zxidEpoch } from "../../wire/index.ts";
import { recoveredVolume } from "../../zab/index.ts";
import { withStoppedMember, type StoppedMember } from "./stopped-member.ts";

/** Server ids are decimal text, as in a configuration. */
export interface RecoveryReport {
  readonly server: string;
  readonly servers: readonly string[];
  readonly ensemble: string | null;
  readonly lastZxid: bigint;
  readonly acceptedEpoch: number | null;
  readonly currentEpoch: number | null;
  readonly nodes: number;
  readonly sessions: number;
  /** Null if nothing was changed. */
  readonly written: Written | null;
}

export interface Written {
  readonly file: string;
  /** The copy of the former file. */
  readonly backup: string;
  /** The lines that the other servers need. */
  readonly membership: readonly string[];
}

/**
 * Reports what data there is. Writes the configuration only if the loss is accepted.
 *
 * @param check runs before any change, and throws to prevent it.
 * @throws ConfigError or StorageError when the configuration or the data cannot be used, or when
 *     the server is running; EnsembleError when the command has changed nothing for another reason.
 */
export async function recoverServer(
  config: ServerConfig,
  isAccepted: boolean,
  logger: Logger,
  check?: () => Promise<void>,
): Promise<RecoveryReport> {
  return withStoppedMember(config, "recover", logger, async (member) => {
    const { survivor, state, wrongDigestZxid } = await examine(member);
    if (!isAccepted) return { ...state, written: null };
    await check?.();
    const epoch = zxidEpoch(recoveredVersion(survivor));
    const branch = { name: randomUUID(), zxid: survivor.lastZxid, epoch };
    // The configuration comes first: if it cannot be written, the disk must stay a member's.
    const written = writeConfig(config.file, survivor);
    const record = recoveredVolume({ ...member.volume, wrongDigestZxid }, branch);
    member.saveVolume(record, { givesUp: true });
    // A hot copy may name a log that it lacks, which would stop a sole voter.
    await forgetNewestLog(config);
    return { ...state, written };
  });
}

/**
 * Returns the survivor's state.
 *
 * @throws EnsembleError when the server's disk is empty.
 */
async function examine({ config, sid, volume, logger, keys }: StoppedMember): Promise<{
  readonly survivor: Survivor;
  readonly state: Omit<RecoveryReport, "written">;
  /** Follows a gap in the log, whose loss is accepted too. */
  readonly wrongDigestZxid: bigint | undefined;
}> {
  const target = new TreeRecovery();
  const { dataDir, dataLogDir, servers, configVersion } = config;
  const found = await verifyFolders({ dataDir, dataLogDir, logger, keys }, target);
  const isEmpty = found.lastZxid === 0n && (found.snapshotZxid < 0n || volume.isIncomplete);
  // A server in quarantine deletes its unfinished copy of the leader's data at startup.
  if (isEmpty || pathExists(resolve(dataDir, VERSION_FOLDER, MARK_NAME))) {
    const message = `Cannot recover from '${dataDir}': the disk is empty. Use another server`;
    throw new EnsembleError("refused", message);
  }
  target.warnIfFuzzy(volume === plainVolume ? null : volume, logger);
  const { tree } = target;
  const { lastZxid, currentEpoch } = found;
  const state = {
    server: String(sid),
    servers: [...servers.keys()].map(String),
    ensemble: volume.ensembleId,
    lastZxid,
    acceptedEpoch: found.acceptedEpoch,
    currentEpoch,
    nodes: tree.nodeCount - 1,
    sessions: tree.globalSessions.size,
  };
  const acceptedEpoch = Math.max(found.acceptedEpoch ?? 0, currentEpoch ?? 0);
  const survivor = { sid, servers, configVersion, lastZxid, acceptedEpoch };
  return { survivor, state, wrongDigestZxid: target.gapBeforeZxid };
}

function writeConfig(file: string, survivor: Survivor): Written {
  const main = resolve(file);
  const bytes = readUserBytes(main);
  // The new files get the owner and mode of the old one: they may hold passwords, and the server's
  // user must be able to read them, no matter who runs this command.
  const access = statSync(main);
  const version = recoveredVersion(survivor).toString(16);
  const dynamicFile = `${main}.dynamic.${version}`;
  const backup = `${main}.before-${version}`;
  writeAtomically(backup, bytes, access);
  writeAtomically(dynamicFile, recoveredMembership(survivor), access);
  // Only this puts the new configuration in force.
  writeAtomically(main, recoveredMainFile(bytes, main, dynamicFile), access);
  return { file: main, backup, membership: recoveredMembership(survivor).trimEnd().split("\n") };
}
