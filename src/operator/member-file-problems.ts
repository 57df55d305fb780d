/**
 * Finds out whether members could start with the files that their settings name: the key file, the
 * JAAS file and keytabs. Running members keep what they have read, so a loss would otherwise show
 * only when they restart. Messages quote nothing from these files.
 */
import { ConfigError, SESSION_KEY_FILE_KEY, findLoginFiles } from "../config/index.ts";
import { StorageError, parseKeys, parseSessionKeys } from "../storage/index.ts";
import { GENERATED_KEY, ZOOKEEPER_KEY, lackingKeys, noSessionKeys } from "../wire/index.ts";
import type { SessionKeyIds } from "../wire/index.ts";
import { JAAS_KEY, KEY_FILE_KEY, SASL_STEP_KEYS, saslStepOf } from "./login-settings.ts";
import { readSettings, type Settings } from "./member-settings.ts";

/** A file as members would find it. Some volumes are opaque to the operator. */
export type MemberFile =
  | { readonly kind: "found"; readonly text: string }
  | { readonly kind: "missing"; readonly why: string }
  | { readonly kind: "unknown" };

export type FileFinder = (path: string) => MemberFile;

/** What members need now, whatever the spec says. */
export interface MemberNeeds {
  /** The recorded step of SASL between servers. */
  readonly saslStep: number;
  /** The ids of the keys that their disks need. */
  readonly diskKeys: readonly string[];
  /** Of each running member; undefined for one without a key file. */
  readonly sessionKeys?: readonly (SessionKeyIds | undefined)[];
}

/** Returns the needs of members with these reports. */
export function needsOf(
  saslStep: number | undefined,
  reports: Iterable<{
    readonly diskKeys?: readonly string[] | undefined;
    readonly sessionKeys?: SessionKeyIds | undefined;
  }>,
): MemberNeeds {
  const all = [...reports];
  const sessionKeys = [...new Set(all.map((report) => report.sessionKeys))];
  const diskKeys = new Set(all.flatMap((report) => report.diskKeys ?? []));
  return { saslStep: saslStep ?? 0, diskKeys: [...diskKeys].sort(), sessionKeys };
}

/** Returns a sentence for each problem. */
export function findFileProblems(config: Settings, needs: MemberNeeds, find: FileFinder): string[] {
  const settings = readSettings(config);
  return [
    ...findKeyFileProblems(settings[KEY_FILE_KEY], needs, find),
    ...findSessionKeyProblems(settings[SESSION_KEY_FILE_KEY], needs, find).map(
      (why) => `Session keys: ${why}. See 'ensemble docs security/session-keys'`,
    ),
    ...findLoginProblems(settings, needs, find),
  ];
}

/** Returns the content of the files that a server reads only at startup. */
export function readStartupFiles(config: Settings, find: FileFinder): string[] {
  const settings = readSettings(config);
  const { [JAAS_KEY]: jaas, "java.security.krb5.conf": krb5 = "/etc/krb5.conf" } = settings;
  const files = jaas === undefined ? [] : [find(jaas), find(krb5)];
  return files.flatMap((file) => (file.kind === "found" ? file.text : []));
}

function findKeyFileProblems(
  path: string | undefined,
  { diskKeys }: MemberNeeds,
  find: FileFinder,
): string[] {
  const field = `spec.config.${KEY_FILE_KEY}`;
  const needed = (ids: readonly string[]): string =>
    `the members' disks need the key ${ids.join(" and ")}`;
  if (path === undefined) {
    if (diskKeys.length === 0) return [];
    const fix = "Set ensemble.encryption.decryptOnly until no file needs a key";
    return [`${field}: must stay set, because ${needed(diskKeys)}. ${fix}`];
  }
  const file = find(path);
  if (file.kind !== "found") return file.kind === "missing" ? [`${field}: ${file.why}`] : [];
  try {
    const { all } = parseKeys(file.text, path);
    const lacking = diskKeys.filter((id) => !all.some((key) => key.id === id));
    if (lacking.length === 0) return [];
    return [`${field}: ${needed(lacking)}, which ${path} lacks. Restore the key`];
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    return [`${field}: ${error.message}`];
  }
}

/** Sessions must be able to move between the running members and the restarted ones. */
function findSessionKeyProblems(
  path: string | undefined,
  { sessionKeys = [] }: MemberNeeds,
  find: FileFinder,
): string[] {
  const file: MemberFile = path === undefined ? { kind: "found", text: ZOOKEEPER_KEY } : find(path);
  if (file.kind !== "found") return file.kind === "missing" ? [file.why] : [];
  try {
    const ids = parseSessionKeys(file.text, path ?? "").map(({ id }) => id);
    const firsts = [GENERATED_KEY, ZOOKEEPER_KEY];
    if (sessionKeys.includes(undefined) && !firsts.includes(ids[0]!))
      return [`the first line must be '${firsts.join("' or '")}' until all members have the file`];
    const running = sessionKeys.map((keys) => keys ?? noSessionKeys);
    return lackingKeys(ids, running).map((id) => `sessions still use the key '${id}'`);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    return [error.message];
  }
}

function findLoginProblems(settings: Settings, needs: MemberNeeds, find: FileFinder): string[] {
  const field = `spec.config.${JAAS_KEY}`;
  const path = settings[JAAS_KEY];
  if (path === undefined) {
    if (needs.saslStep === 0) return [];
    return [`${field}: must stay set until SASL between the members is off`];
  }
  const file = find(path);
  if (file.kind !== "found") return file.kind === "missing" ? [`${field}: ${file.why}`] : [];
  const isUsed = needs.saslStep + saslStepOf(settings) > 0;
  try {
    const further = findLoginFiles(
      { ...settings, [SASL_STEP_KEYS[0]]: `${isUsed}` },
      () => file.text,
    );
    return further
      .map(find)
      .flatMap((one) => (one.kind === "missing" ? `${field}: ${one.why}` : []));
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const line = error.line === null ? "" : `:${error.line}`;
    const place =
      error.file === path ? `${field}: ${path}${line}` : `spec.config.${error.key ?? ""}`;
    return [`${place}: expected ${error.expected}`];
  }
}
