/** Compares a configuration with the Java system properties of a ZooKeeper that runs. */
import { findConfigKey } from "../keys/index.ts";
import type { ServerConfig } from "../parse-server-config.ts";
import { showEntry } from "../shown-entries.ts";
import { isOwnKey } from "../syntax/find-setting.ts";
import { meaningOf } from "./property-meaning.ts";

/** ZooKeeper derives these properties from lines of its configuration file. */
const MADE_BY_ZOOKEEPER = /^zookeeper\.(?:server\.|group\.|weight\.|authProvider\.x509$)/u;

/** Returns a sentence for each setting that would change when this server takes its place. */
export function compareProperties(
  { file, settings, settingSources }: ServerConfig,
  running: ReadonlyMap<string, string>,
): string[] {
  const differences: string[] = [];
  const theirs = new Set<string>();
  const shown = (key: string, value: string): string => showEntry({ key, value, line: 0 })[1];
  const isLine = (name: string): boolean =>
    settingSources.get(name)?.replace(/:\d+$/u, "") === file;
  for (const [property, value] of running) {
    const meaning = MADE_BY_ZOOKEEPER.test(property) ? null : meaningOf({ key: property, value });
    if (meaning === null) continue;
    const { key, name, text } = meaning;
    theirs.add(name);
    // A line overrides the flag in ZooKeeper, too. In a family of keys, it has no prefix.
    if (key.from !== "jvm" && isLine(name.replace(/^zookeeper\./u, ""))) continue;
    const own = settings.get(name);
    const isSame = (own ?? key.default) === (text ?? key.default);
    if (isSame || (own !== undefined && /^\*+$/u.test(value))) continue;
    const here = own === undefined ? "is not set here" : `is ${shown(name, own)} here`;
    differences.push(`it runs with -D${property}=${shown(property, value)}, which ${here}`);
  }
  for (const [name, value] of settings) {
    const key = findConfigKey(name);
    if (key === null || key.from === "line" || key.support === "noEffect" || isOwnKey(key))
      continue;
    const isShared = theirs.has(name) || (key.from !== "jvm" && isLine(name));
    if (isShared || value === key.default || MADE_BY_ZOOKEEPER.test(name)) continue;
    const source = settingSources.get(name) ?? file;
    differences.push(`it runs without ${name}=${shown(name, value)}, which ${source} sets here`);
  }
  return differences;
}
