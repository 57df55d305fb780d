/** Opens the data directories of a stopped member, for `recover` and `rejoin`. */
import { existsSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { EnsembleError, type Logger } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { Storage, readServerKeys, volumeFileOf, type DiskKeys } from "../../storage/index.ts";
import { DATA_FILE_MODE, writeAtomically } from "../../system/files/index.ts";
import { formatVolumeRecord, plainVolume, type VolumeRecord } from "../../wire/index.ts";
import { assertCommitKept } from "../../zab/index.ts";

export interface StoppedMember {
  readonly config: ServerConfig;
  readonly sid: bigint;
  readonly keys: DiskKeys;
  readonly logger: Logger;
  readonly volume: VolumeRecord;
  readonly saveVolume: (record: VolumeRecord, options?: { givesUp: boolean }) => void;
}

/**
 * Calls `use` with the member's directories locked, so that the server cannot start meanwhile.
 *
 * @throws StorageError, also if the server runs; EnsembleError if it is no member.
 */
export async function withStoppedMember<T>(
  config: ServerConfig,
  verb: "recover" | "rejoin",
  logger: Logger,
  use: (member: StoppedMember) => Promise<T>,
): Promise<T> {
  const { file, dataDir, dataLogDir, myId: sid } = config;
  if (!config.replicated || sid === null) {
    const why = verb === "recover" ? "it is a standalone server" : "it has no server.N lines";
    throw new EnsembleError("refused", `Cannot ${verb} ${file}: ${why}`);
  }
  if (!existsSync(dirname(volumeFileOf(dataDir)))) {
    const advice =
      verb === "recover" ? "Use a server that still has its data" : "Start it normally";
    throw new EnsembleError(
      "refused",
      `Cannot ${verb} ${file}: '${dataDir}' has no data. ${advice}`,
    );
  }
  const keys = readServerKeys(config.diskEncryption);
  const unused = { preAllocBytes: 0, snapRetainCount: 1, trustEmpty: false, forceSync: true };
  const folders = { dataDir, dataLogDir, createFolders: false };
  const storage = await Storage.open({ ...folders, ...unused, logger, keys });
  try {
    const volume = (await storage.readVolume()) ?? plainVolume;
    const saveVolume = (record: VolumeRecord, { givesUp } = { givesUp: false }): void => {
      assertCommitKept(volume, record, givesUp);
      // The server's user must stay the owner, no matter who runs the command.
      const target = volumeFileOf(dataDir);
      const { mode, uid, gid } =
        statSync(target, { throwIfNoEntry: false }) ?? statSync(dirname(target));
      writeAtomically(target, formatVolumeRecord(record), {
        mode: mode & DATA_FILE_MODE,
        uid,
        gid,
      });
    };
    return await use({ config, sid, keys, logger, volume, saveVolume });
  } finally {
    await storage.close();
  }
}
