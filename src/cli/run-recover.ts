/**
 * Runs `ensemble recover`. The command prints what data there is and what may be lost. With
 * `--accept-data-loss` it writes a configuration in which this server is the only voter. The data
 * stays unchanged, and the old configuration is kept. A single rename puts the new configuration in
 * force.
 */
import { readFileSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { writeAtomically } from "../files/index.ts";
import { TreeRecovery } from "../tree/index.ts";
import type { ServerConfig } from "../config/index.ts";
import { Storage, readServerKeys, verifyFolders } from "../storage/index.ts";
import type { DiskKeys } from "../storage/index.ts";
import type { Logger } from "../observe/index.ts";
import { formatHex, zxidEpoch } from "../wire/index.ts";
import { loadMeantConfig } from "./did-you-mean.ts";
import { printingLogger } from "./printing-logger.ts";
import type { RecoverDeps } from "./recover/recover-deps.ts";
import { RecoverError } from "./recover/recover-error.ts";
import {
  recoveredMainFile,
  recoveredMembership,
  recoveredVersion,
} from "./recover/recovered-config.ts";
import type { Survivor } from "./recover/recovered-config.ts";

/**
 * @throws ConfigError or StorageError when the configuration or the data cannot be used, or when
 *     the server is running; RecoverError when the command has changed nothing for another reason.
 */
export async function runRecover(
  file: string,
  isAccepted: boolean,
  deps: RecoverDeps,
): Promise<void> {
  const { print } = deps;
  const config = loadMeantConfig(file, deps.loadServerConfig);
  if (!config.replicated || config.myId === null) {
    throw new RecoverError("no-survivor", `Cannot recover ${file}: it has no quorum to lose`);
  }
  // The storage stays open to the end, so that nobody can start the server in the meantime.
  const logger = printingLogger(print);
  const keys = readServerKeys(config.diskEncryption);
  const storage = await Storage.open({ ...storageOptions(config, logger), keys });
  try {
    const survivor = await examine(storage, config, config.myId, { print, logger, keys });
    printLosses(survivor, print);
    if (!isAccepted) {
      throw new RecoverError(
        "not-accepted",
        "Nothing was changed. To accept the loss, add --accept-data-loss",
      );
    }
    writeConfig(file, survivor, print);
  } finally {
    await storage.close();
  }
}

function storageOptions(config: ServerConfig, logger: Logger) {
  const { dataDir, dataLogDir } = config;
  const unused = { preAllocBytes: 0, snapRetainCount: 1, trustEmpty: false, forceSync: true };
  return { dataDir, dataLogDir, logger, createFolders: false, ...unused };
}

interface Examiner {
  readonly print: (line: string) => void;
  readonly logger: Logger;
  readonly keys: DiskKeys;
}

/**
 * Prints and returns the survivor's state.
 *
 * @throws RecoverError when the server's disk is empty or incomplete.
 */
async function examine(
  storage: Storage,
  config: ServerConfig,
  sid: bigint,
  { print, logger, keys }: Examiner,
): Promise<Survivor> {
  const target = new TreeRecovery();
  const { dataDir, dataLogDir, servers, configVersion } = config;
  const found = await verifyFolders({ dataDir, dataLogDir, logger, keys }, target);
  const volume = await storage.readVolume();
  const isEmpty = found.snapshotZxid < 0n && found.lastZxid === 0n;
  if (isEmpty || volume?.isIncomplete === true) {
    throw new RecoverError(
      "no-survivor",
      `Cannot recover from '${dataDir}': the disk ` +
        `${isEmpty ? "is empty" : "was never made whole"}, so it is no survivor`,
    );
  }
  const { tree } = target;
  print(`server: ${sid}, of ${[...servers.keys()].join(", ")}`);
  print(`ensemble: ${volume?.ensembleId ?? "without an identity"}`);
  print(`lastZxid: ${formatHex(found.lastZxid)}`);
  print(
    `epochs: accepted ${found.acceptedEpoch ?? "none"}, current ${found.currentEpoch ?? "none"}`,
  );
  print(`nodes: ${tree.nodeCount - 1}`);
  print(`sessions: ${tree.globalSessions.size}`);
  const acceptedEpoch = Math.max(found.acceptedEpoch ?? 0, found.currentEpoch ?? 0);
  return { sid, servers, configVersion, lastZxid: found.lastZxid, acceptedEpoch };
}

function printLosses({ sid, servers, lastZxid }: Survivor, print: (line: string) => void): void {
  const others = [...servers.keys()].filter((other) => other !== sid).join(", ");
  print("");
  print(`What may be lost: everything acknowledged after ${formatHex(lastZxid)} (epoch`);
  print(`${zxidEpoch(lastZxid)}), which servers ${others} may have had and this one not, and the`);
  print(
    "sessions opened since. What this server has logged last may never have been acknowledged.",
  );
  print("If another disk can be saved, run this command on it as well, and go on with the one of");
  print("the highest lastZxid. The other servers must never start with their old disks again: two");
  print("of them would be an ensemble of their own.");
}

function writeConfig(file: string, survivor: Survivor, print: (line: string) => void): void {
  const main = resolve(file);
  const bytes = readFileSync(main);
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
  print("");
  print(`Written: ${main}, which was ${backup}`);
  print(
    `Server ${survivor.sid} is the only voter now, and will lead when it is started. Start the`,
  );
  print(
    "others with empty disks, ensemble.bootstrap=explicit and these lines, as observers at first:",
  );
  print("");
  for (const line of recoveredMembership(survivor).trimEnd().split("\n")) print(line);
}
