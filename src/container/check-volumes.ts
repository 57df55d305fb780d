/** Notices data directories that do not outlive their container. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { EnsembleError } from "../base/index.ts";
import { generalWarning, type ConfigWarning, type ServerConfig } from "../config/index.ts";
import { VERSION_FOLDER } from "../storage/index.ts";
import { storageOf, type ChosenImage } from "./choose-image.ts";

const PROBLEMS = {
  container: "is not on a volume: its data is lost with the container",
  unnamed: "is on an anonymous volume: its data is lost on 'compose down', or with its pod",
};

export function checkVolumes(
  config: ServerConfig,
  { image }: ChosenImage,
  root: string,
): ConfigWarning[] {
  const hint =
    image.name === "confluent" ? ". Only the -root tag keeps Confluent's anonymous volumes" : "";
  return findEphemeral(config, root).map(([folder, problem]) =>
    generalWarning("data_folder", `${folder} ${problem}${hint}`),
  );
}

/** A new container gets new anonymous volumes, so a command would miss the server's data. */
export function rejectEphemeral(config: ServerConfig, root: string): void {
  const [folder] =
    findEphemeral(config, root).find(([one]) => !existsSync(join(one, VERSION_FOLDER))) ?? [];
  if (folder === undefined) return;
  throw new EnsembleError(
    "refused",
    `Cannot use '${folder}': it is empty and not on a persistent volume. Mount the server's ` +
      "volume there, or run this command with 'docker run --volumes-from CONTAINER'",
  );
}

function findEphemeral({ dataDir, dataLogDir }: ServerConfig, root: string): [string, string][] {
  return [...new Set([dataDir, dataLogDir])].flatMap((folder) => {
    const storage = storageOf(folder, root) ?? "volume";
    return storage === "volume" ? [] : [[folder, PROBLEMS[storage]]];
  });
}
