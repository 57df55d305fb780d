/**
 * Detects missing snapshots or transaction logs at startup. A sole voter would serve an empty or
 * stale tree. Members that all miss their data, by the same mistake, would begin a new ensemble.
 */
import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { EnsembleError } from "../base/index.ts";
import { generalWarning, type ConfigWarning, type ServerConfig } from "../config/index.ts";
import { VERSION_FOLDER, hasLostLog } from "../storage/index.ts";
import { hasVoterBesides, zxidEpoch } from "../wire/index.ts";
import { IMAGES, type ChosenImage, type ImageChoice } from "./choose-image.ts";
import { namesIn, storedFiles } from "./stored-files.ts";

/** Where the data is if its volume is mounted one level too high or too low. */
const NEARBY = ["var/lib/zookeeper", "data/data", "bitnami", "bitnami/data", "bitnami/zookeeper"];

/** @throws EnsembleError `refused`, or StorageError. */
export async function checkMissingData(
  config: ServerConfig,
  chosen: ChosenImage,
  choice: ImageChoice,
): Promise<ConfigWarning[]> {
  const isAlone = !hasVoterBesides(config, config.myId);
  const remarks = [
    findDataElsewhere(config, chosen, choice),
    isAlone ? await findMissingLog(config, choice.root) : null,
  ];
  return remarks.flatMap((one) => (one === null ? [] : [generalWarning("data_folder", one)]));
}

function findDataElsewhere(
  { dataDir }: ServerConfig,
  { image, variables }: ChosenImage,
  { like, root }: ImageChoice,
): string | null {
  if (hasSnapshots(dataDir)) return null;
  const usual = image.pathsOf(new Map(), root).dataDir;
  const known = IMAGES.flatMap((one) =>
    [new Map<string, string>(), variables].map((set) => one.pathsOf(set, root).dataDir),
  );
  const found = [...new Set([...known, ...NEARBY.map((one) => join(root, one))])].filter(
    hasSnapshots,
  );
  if (found.length === 0) return null;
  const problem = `'${dataDir}' has no data, but data exists in '${found.join("' and '")}'`;
  const own = join(dataDir, VERSION_FOLDER);
  // Choosing an image explicitly rules out the other images' directories.
  const isDecided =
    like !== undefined && found.every((one) => one !== usual && known.includes(one));
  if (isDecided || existsSync(own)) return `${problem}, which is not used`;
  throw refusal(
    `${problem}. Correct the variables or the mount path. To start without data, create ` +
      `the directory '${own}'`,
  );
}

async function findMissingLog(config: ServerConfig, root: string): Promise<string | null> {
  const { dataDir, dataLogDir } = config;
  const consent = join(dataDir, "initialize");
  if (existsSync(consent)) return null;
  const problem = `'${dataDir}' has snapshots, but their transaction log is not in '${dataLogDir}'`;
  const lost = (fix: string): Error =>
    refusal(
      `${problem}. ${fix}. If it is lost, create the file '${consent}' to start without the ` +
        "writes since the last snapshot",
    );
  if (await hasLostLog(config)) throw lost("Mount its volume");
  const { snapshots, logs } = storedFiles(dataDir);
  const newest = snapshots.at(-1);
  if (newest === undefined || logs.length + storedFiles(dataLogDir).logs.length > 0) return null;
  const beside = namesIn(dirname(dataDir)).map((name) => resolve(dirname(dataDir), name));
  const found = [...beside, join(root, "datalog")].find((folder) => {
    const last = storedFiles(folder).logs.at(-1);
    // Logs of earlier epochs are those from before a restore.
    return last !== undefined && zxidEpoch(last) >= zxidEpoch(newest) && !hasSnapshots(folder);
  });
  if (found !== undefined) throw lost(`Found one in '${found}': set that as the log directory`);
  // A restore leaves one snapshot, and a start one of zxid 0. Further ones come from logged writes.
  if (snapshots.filter((zxid) => BigInt.asUintN(32, zxid) > 0n).length > 1) {
    throw lost("Mount its volume, and set it as the log directory");
  }
  return `${problem}. This is safe only if nothing was written since the last snapshot`;
}

function hasSnapshots(folder: string): boolean {
  return storedFiles(folder).snapshots.length > 0;
}

function refusal(why: string): Error {
  return new EnsembleError("refused", `Cannot start: ${why}`);
}
