/**
 * Rebuilds the configuration of a running member from the operator's newest settings and the
 * members in its server's own file. Writes nothing: the next start rewrites the file in the volume
 * (`prepare-member.ts`).
 */
import path from "node:path";
import { hashText } from "../../base/index.ts";
import {
  ConfigError,
  parseProperties,
  parseServerConfig,
  readTextFile,
} from "../../config/index.ts";
import type { ConfigSource, ServerConfig } from "../../config/index.ts";
import { findConfigKey, formatProperty } from "../../config/keys/index.ts";

/** Keys that define the members, or name the file that does. */
const MEMBER_KEYS: readonly string[] = ["server.*", "group.*", "weight.*", "dynamicConfigFile"];

/** Returns the path of the settings file in the directory that the operator writes. */
export function settingsFileOf(configFolder: string): string {
  return path.resolve(configFolder, "zoo.cfg");
}

/**
 * Reads the settings in `settingsFile` for the server that was started with `file`.
 *
 * @throws ConfigError when they cannot be used.
 */
export function rereadMember(
  settingsFile: string,
  file: string,
  source: ConfigSource = { isOwnFile: true },
  readFile = readTextFile,
): ServerConfig {
  const settings = readRequired(settingsFile);
  const members = parseProperties(readRequired(file), file)
    .filter(({ key }) => MEMBER_KEYS.includes(findConfigKey(key)?.name ?? ""))
    .map(({ key, value }) => formatProperty(key, value));
  const text = [settings.trimEnd(), ...members, ""].join("\n");
  const config = parseServerConfig(text, settingsFile, readFile, source);
  return { ...config, settingsDigest: hashText(settings) };
}

function readRequired(file: string): string {
  const text = readTextFile(file);
  if (text === null) throw new ConfigError({ file, expected: "an existing file" });
  return text;
}
