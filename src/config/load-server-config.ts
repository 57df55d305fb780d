/** Reads a server's configuration from disk. No other file of this directory opens files. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { TextError, decodeText, errnoOf } from "../base/index.ts";
import { pathExists } from "../system/files/index.ts";
import { readUserBytes, readFailureReason } from "../system/files/user-files.ts";
import { decodeProperties } from "./syntax/decode-properties.ts";
import { ConfigError } from "./config-error.ts";
import type { ConfigSource } from "./config-source.ts";
import { parseServerConfig, type ServerConfig } from "./parse-server-config.ts";
import type { TextFileKind } from "./read-text-file.ts";

const CONFIG_FILE_BYTES_MAX = 1024 * 1024;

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

/**
 * Returns the text of a file, or null when the file does not exist.
 *
 * @throws ConfigError when the file cannot be read, is not text, or is too long for a
 * configuration.
 */
export function readTextFile(path: string, kind?: TextFileKind): string | null {
  let bytes: Buffer;
  try {
    bytes = readUserBytes(path, CONFIG_FILE_BYTES_MAX);
  } catch (error) {
    const code = readFailureReason(error);
    if (code === "ENOENT" || code === "ENOTDIR") return null;
    const expected = `a file that can be read (${code})`;
    throw new ConfigError({ file: path, expected }, { cause: error });
  }
  try {
    return kind === "properties" ? decodeProperties(bytes, path) : decodeText(bytes, path);
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    const { line, expected } = error;
    throw new ConfigError({ file: path, line, expected }, { cause: error });
  }
}
