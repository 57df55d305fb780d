/**
 * Finds the key that an entry sets. ZooKeeper looks for each key under one exact name: in the file,
 * among the Java system properties, or in both. It ignores an entry under any other name, and so
 * does this server. Two keys are an exception, because Ensemble's own documentation told users to
 * write them as lines.
 */
import { isSecurityKey } from "../keys/config-keys.ts";
import { findConfigKey, findExactKey, type ConfigKey } from "../keys/index.ts";
import { isJavaRestriction } from "../security/java-restrictions.ts";

/** The key that an entry sets, or the reason why it sets none; null for an unknown name. */
export type Setting =
  | { readonly key: ConfigKey; readonly remark: string | null }
  | { readonly key: null; readonly reason: string }
  | null;

const PREFIX = "zookeeper.";
const TAKEN_AS_LINES: readonly string[] = ["jute.maxbuffer", "java.security.auth.login.config"];

/** Finds the setting of a line in a `zoo.cfg`. */
export function findLine(name: string): Setting {
  const known = findExactKey(name);
  if (known !== null) return settingOfLine(known, name);
  const meant = findConfigKey(name);
  if (meant === null) return null;
  if (isOwnKey(meant)) return { key: meant, remark: null };
  const right = meant.name.endsWith(".*") ? withoutPrefix(name) : meant.name;
  return { key: null, reason: `ZooKeeper does not know this name: ${waysToSet(meant, right)}` };
}

/** Finds the setting of a Java system property; `name` is the part after `-D`. */
export function findProperty(name: string): Setting {
  const meant = findConfigKey(name);
  if (meant === null) return null;
  if (isOwnKey(meant)) return { key: meant, remark: null };
  const plain = withoutPrefix(name);
  const isPrefixed = plain !== name;
  const from = meant.from ?? "property";
  const isRead = from === "either" || from === (isPrefixed ? "property" : "jvm");
  if (isRead && findExactKey(plain) !== null) return { key: meant, remark: null };
  const right = meant.name.endsWith(".*") ? plain : meant.name;
  return { key: null, reason: `ZooKeeper does not read this property: ${waysToSet(meant, right)}` };
}

/** Whether a key is Ensemble's own, so that ZooKeeper's rules do not apply to it. */
export function isOwnKey({ name }: ConfigKey): boolean {
  return name.startsWith("ensemble.");
}

/** Whether a key is a security setting, or one of Ensemble's own, of which most are. */
export function mayProtect(key: string): boolean {
  const row = findConfigKey(key);
  if (row === null) return key.includes("ensemble.") || isJavaRestriction(key);
  return isSecurityKey(row) || isOwnKey(row);
}

function settingOfLine(key: ConfigKey, name: string): Setting {
  if (key.from !== "jvm") return { key, remark: null };
  const way = `ZooKeeper reads it only as a JVM flag: -D${name}=…`;
  if (!TAKEN_AS_LINES.includes(name)) return { key: null, reason: way };
  return { key, remark: way };
}

function waysToSet({ from = "property" }: ConfigKey, name: string): string {
  if (from === "jvm") return `use -D${name}=… on the command line or in SERVER_JVMFLAGS`;
  return `add the line ${name}=…`;
}

function withoutPrefix(name: string): string {
  return name.startsWith(PREFIX) ? name.slice(PREFIX.length) : name;
}
