/** Keeps a server from running alone although its variables name other servers. */
import type { ServerConfig } from "../config/index.ts";
import { StorageError, peekEpochs, peekMembers, type Epochs } from "../storage/index.ts";
import { wrongVariable, type Draft } from "./draft.ts";
import { storedFiles } from "./stored-files.ts";

/**
 * Returns whether the server is the only voter.
 *
 * @throws ConfigError if the server would run alone, and seems not meant to.
 */
export async function checkRunningAlone(config: ServerConfig, draft: Draft): Promise<boolean> {
  const { hasOtherVoters, areChosen } = await peekMembers(config);
  if (hasOtherVoters) return false;
  if (!config.runAlone && !areChosen) refuseUnusedList(config, draft);
  return true;
}

/** Whether a server has promised or stored anything, so that its id must stay. */
export async function hasTakenPart(dataDir: string): Promise<boolean> {
  const { acceptedEpoch, currentEpoch } = await readEpochsOf(dataDir);
  const { snapshots, logs } = storedFiles(dataDir);
  return acceptedEpoch + currentEpoch + logs.length > 0 || snapshots.some((zxid) => zxid !== 0n);
}

export async function readEpochsOf(dataDir: string): Promise<Epochs> {
  const epochs = await peekEpochs({ dataDir }).catch(ignoreStorageError);
  return epochs ?? { acceptedEpoch: 0, currentEpoch: 0 };
}

function refuseUnusedList({ file, servers }: ServerConfig, draft: Draft): void {
  const why = `this server would run standalone, which requires ENSEMBLE_RUN_ALONE=true`;
  const listed = [...draft.lines].flatMap(([key, { variable }]) =>
    key.startsWith("server.") && variable !== null ? [variable] : [],
  );
  if (listed.length > 1 && servers.size < 2) {
    throw wrongVariable(listed[0]!, `its servers in ${file}, which is not regenerated: ${why}`);
  }
  for (const [name, value] of draft.unused) {
    if (!name.endsWith("_SERVERS") || value.split(/:\d+:\d+/u).length <= 2) continue;
    throw wrongVariable(name, `ENSEMBLE_LIKE to name its image: ${why}`);
  }
  const numbered = draft.unused.map(([name]) => name).filter((name) => /_SERVER_\d+$/u.test(name));
  if (numbered.length > 1) {
    const list = draft.id[0].startsWith("ZOOKEEPER_") ? "ZOOKEEPER_SERVERS" : "ZOO_SERVERS";
    throw wrongVariable(numbered.join(", "), `${list} instead: ${why}`);
  }
}

/** Ignores a storage error: the server hits it too, and reports it with a fix. */
export function ignoreStorageError(error: unknown): null {
  if (error instanceof StorageError) return null;
  throw error;
}
