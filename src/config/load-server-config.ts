/** Reads a server's configuration from disk. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { errnoOf } from "../base/index.ts";
import { pathExists } from "../system/files/index.ts";
import { ConfigError } from "./config-error.ts";
import type { ConfigSource } from "./config-source.ts";
import { parseServerConfig, type ServerConfig } from "./parse-server-config.ts";
import { readTextFile } from "./read-text-file.ts";

/**
 * Loads the configuration in `file`, its dynamic file and `myid`. Relative paths are relative to
 * the working directory, as in ZooKeeper.
 *
 * @throws ConfigError when a file cannot be read or used.
 */
export function loadServerConfig(
  file: string,
  source: ConfigSource = {},
  readFile = readTextFile,
): ServerConfig {
  const text = readTextFile(file, "properties");
  if (text === null) throw new ConfigError({ file, expected: "an existing configuration file" });
  return parseServerConfig(text, file, readFile, { holdsData, ...source });
}

function holdsData(folder: string, nameEncoding?: "latin1"): boolean {
  const versioned = Buffer.from(join(folder, "version-2"), nameEncoding);
  try {
    return pathExists(versioned) && readdirSync(versioned).length > 0;
  } catch (error) {
    // Tools read the configuration as users to whom the data is closed.
    if (errnoOf(error) === "EACCES") return true;
    throw error;
  }
}
