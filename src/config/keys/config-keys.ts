/**
 * The table of configuration keys: every key in the administrator's guide of ZooKeeper 3.9, and how
 * this server treats it. Parsing (kind, range, default), the warnings about unknown and ineffective
 * keys, the documentation and the types of the values (`key-types.ts`) all use this table.
 *
 * A key is *used*, has *no effect*, or is *refused*. For a key without effect, the server logs the
 * reason when it starts. A key is refused if it would be less safe to start without the requested
 * feature than not to start.
 *
 * Names are those in the file. Further columns (`config-key.ts`) describe where ZooKeeper looks for
 * a key and how it reads the value. This server does the same.
 */
import { nearestName } from "../../base/index.ts";
import { ADMIN_KEYS, CLIENT_KEYS } from "./config-keys-client.ts";
import { SECURITY_KEYS } from "./config-keys-security.ts";
import type { ConfigKey } from "./config-key.ts";
import { IDENTITY_LIMIT_KEYS } from "./config-keys-identities.ts";
import { LIMIT_KEYS } from "./config-keys-limits.ts";
import { OBSERVER_KEYS } from "./config-keys-observers.ts";
import { FOREIGN_KEYS, JVM_KEYS } from "./config-keys-foreign.ts";
import { ENCRYPTION_KEYS, SESSION_KEYS } from "./config-keys-encryption.ts";
import { WORKLOAD_KEYS } from "./config-keys-workloads.ts";
import { DISK_KEYS } from "./config-keys-disk.ts";
import { QUORUM_KEYS } from "./config-keys-server.ts";
import { PORT_TLS_KEYS } from "./config-keys-tls.ts";

const SECTIONS = [
  { title: "Clients", keys: CLIENT_KEYS },
  { title: "Throttles and limits", keys: LIMIT_KEYS },
  { title: "Limits per identity", keys: IDENTITY_LIMIT_KEYS },
  { title: "Disk", keys: [...DISK_KEYS, ...ENCRYPTION_KEYS] },
  { title: "Quorum", keys: QUORUM_KEYS },
  { title: "Observers", keys: OBSERVER_KEYS },
  { title: "Authentication, access and encryption", keys: [...SECURITY_KEYS, ...SESSION_KEYS] },
  { title: "URIs and tokens as identities", keys: WORKLOAD_KEYS },
  { title: "TLS between servers, HTTPS and revocation", keys: PORT_TLS_KEYS },
  { title: "Administration and observation", keys: ADMIN_KEYS },
  { title: "Details of the Java server", keys: JVM_KEYS },
  { title: "Settings of clients", keys: FOREIGN_KEYS },
] as const;

/** The union of all rows, each with its own name, kind and default. */
export type KeyRow = (typeof SECTIONS)[number]["keys"][number];

/** The fields of `LiveSettings`. */
export type LiveField = Extract<KeyRow, { live: string }>["live"];

/** The table, divided into the sections of the documentation. */
export const CONFIG_SECTIONS: readonly { title: string; keys: readonly ConfigKey[] }[] = SECTIONS;

/** Every known key. */
export const CONFIG_KEYS: readonly ConfigKey[] = CONFIG_SECTIONS.flatMap(({ keys }) => keys);

/** The keys whose new values a running server applies, under all their names. */
export const LIVE_KEYS: readonly string[] = CONFIG_KEYS.filter(
  ({ live }) => live !== undefined,
).flatMap(({ name, aliases = [] }) => [name, ...aliases]);

const keysByName = new Map(CONFIG_KEYS.map((key) => [key.name, key]));
const keysByAlias = new Map(
  CONFIG_KEYS.flatMap((key) => (key.aliases ?? []).map((alias) => [alias, key] as const)),
);
const securityKeys = new Set<ConfigKey>([...SECURITY_KEYS, ...PORT_TLS_KEYS]);
const families = CONFIG_KEYS.filter(({ name }) => name.endsWith(".*"));

/** Returns the row of the key with exactly this name, or null. Aliases do not count. */
export function findExactKey(name: string): ConfigKey | null {
  const exact = keysByName.get(name);
  if (exact !== undefined) return exact;
  return families.find((family) => name.startsWith(family.name.slice(0, -1))) ?? null;
}

/**
 * Returns the row of the key that a name stands for, or null if the name is unknown. The name may
 * have ZooKeeper's prefix, or be an alias. `find-setting.ts` decides whether ZooKeeper would find
 * the key under that name.
 */
export function findConfigKey(name: string): ConfigKey | null {
  const plain = name.startsWith("zookeeper.") ? name.slice("zookeeper.".length) : name;
  return keysByAlias.get(plain) ?? findExactKey(plain) ?? findExactKey(name);
}

/** Returns the live setting that a key determines; undefined if a new value needs a restart. */
export function liveFieldOf(name: string): LiveField | undefined {
  return findConfigKey(name)?.live as LiveField | undefined;
}

/** Whether the server uses a key's value exactly as it was written, such as a password. */
export function isUsedText({ kind, support }: ConfigKey): boolean {
  return kind === "text" && (support === undefined || support === "used");
}

export function isSecurityKey(key: ConfigKey): boolean {
  return securityKeys.has(key);
}

/** Returns the key that a name probably misspells, if it is unknown or in an ignored family. */
export function suggestConfigKey(name: string): string | null {
  const plain = name.startsWith("zookeeper.") ? name.slice("zookeeper.".length) : name;
  const row = findConfigKey(name);
  if (row !== null && !(row.support === "noEffect" && families.includes(row))) return null;
  if (plain.includes(".") && keysByName.has(`ensemble.${plain}`)) return `ensemble.${plain}`;
  // A long common prefix would make all keys of a family look alike.
  const prefix = row?.name.slice(0, -1) ?? "";
  const keys = CONFIG_KEYS.filter((key) => key.name.startsWith(prefix) && !families.includes(key));
  const nearest = nearestName(
    plain.slice(prefix.length),
    keys.map((key) => key.name.slice(prefix.length)),
  );
  return (
    (row === null ? suggestFamily(plain) : null) ?? (nearest === null ? null : prefix + nearest)
  );
}

/** Corrects the prefix of a key such as `authprovider.1`. */
function suggestFamily(name: string): string | null {
  const parts = name.split(".");
  const prefix = [["authProvider"], ["superUser"], ["ensemble", "limits"]].find((words) =>
    words.every((word, at) => at + 1 < parts.length && nearestName(parts[at]!, [word]) !== null),
  );
  return prefix?.concat(parts.slice(prefix.length)).join(".") ?? null;
}
