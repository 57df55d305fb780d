/** Reads the snapshots and logs of a server as its start would, but keeps no tree. */
import { nullLogger } from "../../../base/index.ts";
import type { ServerConfig } from "../../../config/index.ts";
import {
  StorageError,
  isCorruption,
  peekFolders,
  readServerKeys,
  verifyFolders,
} from "../../../storage/index.ts";

const ignore = (): void => undefined;
const NULL_SINK = {
  beginSnapshot: () => ({ sink: { session: ignore, acl: ignore, node: ignore }, finish: ignore }),
  replay: ignore,
};

/** Returns why the history cannot be read; null if it can, or if there is none. */
export async function findCorruption(config: ServerConfig): Promise<string | null> {
  const { dataDir, dataLogDir, snapshotTrustEmpty: trustEmpty } = config;
  try {
    if ((await peekFolders(config)).isUnused) return null;
    const keys = readServerKeys(config.diskEncryption);
    await verifyFolders({ dataDir, dataLogDir, trustEmpty, keys, logger: nullLogger }, NULL_SINK);
    return null;
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    // Problems with permissions and keys are reported by `checkEnvironment`.
    const isLacking = error.code === "missing-snapshot";
    return isLacking || isCorruption(error) ? error.message : null;
  }
}
