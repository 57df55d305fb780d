/**
 * Reads the settings of a running ZooKeeper server, as it reports them. Unlike
 * `parseServerConfig`, it needs no other file, and skips the entries that Ensemble would refuse.
 */
import { warnOfUnknownWords } from "./checks/warn-of-settings.ts";
import { ConfigError } from "./config-error.ts";
import type { ConfigWarning } from "./config-warning.ts";
import { findExactKey } from "./keys/index.ts";
import type { ServerConfig } from "./parse-server-config.ts";
import { ConfigValues } from "./syntax/config-values.ts";
import { parseProperties, type Property } from "./syntax/properties.ts";
import { sortEntries } from "./syntax/sort-entries.ts";

const FILE = "zoo.cfg";
const MEMBER_KEY = /^zookeeper\.(server|group|weight)\./u;

/**
 * @param text - the content of the server's file.
 * @param properties - all its Java system properties. They cause no warnings, because ZooKeeper
 *     makes most of them from the file's lines.
 * @throws ConfigError if the text has the wrong syntax.
 */
export function readReportedSettings(
  text: string,
  properties: ReadonlyMap<string, string> = new Map(),
): Pick<ServerConfig, "settings" | "warnings"> {
  const lines = parseProperties(text, FILE).filter((line) => isAccepted([line], []));
  const { values, warnings } = sort(lines, []);
  warnOfUnknownWords(values, warnings);
  // Ensemble reads two keys from lines that ZooKeeper takes from its command line only.
  const effective = lines.filter(({ key }) => findExactKey(key)?.from !== "jvm");
  return {
    settings: sort(effective, acceptedFlags(properties)).values.texts(),
    warnings,
  };
}

/**
 * Reads the settings of a server that tells only its system properties. They lack the keys that
 * ZooKeeper reads from lines, but include the lines that it does not know, with its prefix.
 */
export function readReportedProperties(
  properties: ReadonlyMap<string, string>,
): Pick<ServerConfig, "settings" | "warnings"> {
  const flags = acceptedFlags(properties).filter(({ key }) => !MEMBER_KEY.test(key));
  const { values, warnings } = sort([], flags);
  warnOfUnknownWords(values, warnings);
  // Nothing tells whether a property comes from a line or from a flag.
  const plain = warnings.map((warning) => {
    const { key, remark } = warning;
    return key === null
      ? warning
      : { ...warning, message: `${key.replace(/^zookeeper\./u, "")}: ${remark}` };
  });
  return { settings: values.texts(), warnings: plain };
}

function acceptedFlags(properties: ReadonlyMap<string, string>): Property[] {
  const flags = Array.from(properties, ([key, value]) => ({ key, value, line: 0, origin: "" }));
  return flags.filter((flag) => isAccepted([], [flag]));
}

function sort(lines: readonly Property[], properties: readonly Property[]) {
  const sorting = {
    values: new ConfigValues(FILE),
    serverLines: [],
    isZooKeeper: true,
    warnings: [] as ConfigWarning[],
  };
  sortEntries(lines, { properties }, sorting);
  return sorting;
}

function isAccepted(lines: readonly Property[], properties: readonly Property[]): boolean {
  try {
    sort(lines, properties);
    return true;
  } catch (error) {
    if (error instanceof ConfigError) return false;
    throw error;
  }
}
