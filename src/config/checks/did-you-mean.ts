/**
 * Suggests the right path when a user confuses the files of `ensemble up`. It keeps the settings of
 * a member beside the directory that holds the files of the member's server.
 */
import { existsSync, readdirSync, statSync } from "node:fs";
import path from "node:path";
import { ConfigError } from "../config-error.ts";
import type { ServerConfig } from "../parse-server-config.ts";

/**
 * Loads the configuration of a server.
 *
 * @throws ConfigError when the file cannot be used. The error names the file that was probably
 *     meant, if there is one.
 */
export function loadConfigWithHint(
  file: string,
  load: (file: string) => ServerConfig,
): ServerConfig {
  try {
    return load(file);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const folder = isFolder(file) ? file : path.dirname(file);
    const meant = path.join(folder, "data", "zoo.cfg");
    if (!existsSync(path.join(folder, "members")) || !existsSync(meant)) throw error;
    const expected = `a server configuration file; did you mean '${meant}'?`;
    throw new ConfigError({ file, expected }, { cause: error });
  }
}

/** Returns the directories below or above `folder` that are the `dataDir` of a server. */
export function findDataFolders(folder: string): string[] {
  if (path.basename(folder) === "version-2") return [path.dirname(folder)];
  const members = isFolder(folder) ? readdirSync(folder).filter(isMemberName).sort() : [];
  const candidates = ["data", ...members.map((name) => path.join(name, "data"))];
  return candidates
    .map((name) => path.join(folder, name))
    .filter((candidate) => isFolder(path.join(candidate, "version-2")));
}

function isMemberName(name: string): boolean {
  return /^member-\d+$/u.test(name);
}

export function isFolder(file: string): boolean {
  return statSync(file, { throwIfNoEntry: false })?.isDirectory() === true;
}
