/** Prepares settings for display, without passwords and their digests. */
import { HIDDEN, hideSecrets } from "../base/index.ts";
import { SESSION_PASSWORDS_KEY } from "./keys/config-keys-encryption.ts";
import { findExactKey } from "./keys/index.ts";
import type { Property } from "./syntax/properties.ts";

type ShownEntry = readonly [key: string, value: string];

export function showEntry({ key, value }: Property): ShownEntry {
  // A key set may include private keys by mistake.
  if (isSecretSetting(key, value) || key.endsWith("ensemble.jwt.keys")) return [key, HIDDEN];
  // The query of a value ends with the value, not at a space.
  return [key, hideSecrets(value.replace(/^(https?:[^?]*\?).+/isu, `$1${HIDDEN}`))];
}

export function showEntries(entries: readonly Property[]): readonly ShownEntry[] {
  return entries.map(showEntry);
}

export function isSecretSetting(key: string, value: string): boolean {
  if (key.endsWith(SESSION_PASSWORDS_KEY)) return false;
  return value.startsWith("digest:") || /passw|secret|superDigest|operatorDigest/iu.test(key);
}

/** Lines that ZooKeeper's parser reads, but also passes on as system properties. */
const MEMBER_KEY = /^(server|group|weight)\./u;

/**
 * Returns the Java system properties that ZooKeeper would have: those of its command line, and
 * those that its parser sets from `lines`.
 */
export function showProperties(
  lines: readonly Property[],
  properties: readonly Property[],
): readonly ShownEntry[] {
  const fromLines = lines
    .filter(({ key }) => MEMBER_KEY.test(key) || findExactKey(key)?.from !== "line")
    .map((line) => ({ ...line, key: `zookeeper.${line.key}` }));
  return showEntries([...properties, ...fromLines]);
}
