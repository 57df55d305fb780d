/**
 * Sorts the entries of a configuration: the values of known keys, interpreted as ZooKeeper does,
 * and the lines of members. An entry without effect causes one warning.
 */
import { nearestName } from "../../base/index.ts";
import { ConfigError } from "../config-error.ts";
import type { ConfigSource } from "../config-source.ts";
import { findConfigKey, suggestConfigKey, type ConfigKey } from "../keys/index.ts";
import type { KeyName } from "../keys/key-types.ts";
import type { ConfigPlace, ConfigValues } from "./config-values.ts";
import { findLine, findProperty, isOwnKey, mayProtect, type Setting } from "./find-setting.ts";
import type { Property } from "./properties.ts";
import { readOwnValue, readValue } from "./read-value.ts";
import { generalWarning, type ConfigWarning, type WarningCode } from "../config-warning.ts";

export interface Sorting {
  readonly values: ConfigValues;
  /** Lines of members: `server.N`, `group.N` and `weight.N`. */
  readonly serverLines: Property[];
  readonly warnings: ConfigWarning[];
  /** Set if the warnings describe a ZooKeeper server. */
  readonly isZooKeeper?: boolean;
}

/** Java flags that set no key. A JAAS file may still refer to them. */
export interface OtherFlags {
  readonly flags: readonly string[];
  /** The place of their warning: after those of other flags, and before those of lines. */
  readonly warningAt: number;
}

const MEMBER_KEYS: readonly string[] = ["server.*", "group.*", "weight.*"];

/** Defaults that apply only to files that Ensemble's own programs write. */
const OWN_DEFAULTS = new Map<KeyName, string>([
  ["autopurge.purgeInterval", "1"],
  ["ssl.protocol", "TLS"],
]);

/**
 * Sorts the `lines` of a file, and the Java system properties, which lines override.
 *
 * @throws ConfigError for an entry that must not be ignored.
 */
export function sortEntries(
  lines: readonly Property[],
  { properties = [], unusedFlags = [], isOwnFile = false }: ConfigSource,
  sorting: Sorting,
): OtherFlags {
  // If ZooKeeper looks for both names, the one with its prefix wins. It comes last here, because
  // later entries override earlier ones.
  const isPrefixed = ({ key }: Property): number => Number(key.startsWith("zookeeper."));
  const inOrder = [...properties].sort((left, right) => isPrefixed(left) - isPrefixed(right));
  const unused = [...unusedFlags];
  for (const property of inOrder) {
    const setting = findProperty(property.key);
    if (setting !== null) addEntry(property, setting, sorting);
    else if (isMisspeltFlag(property.key)) warnOfUnknown(property, sorting);
    else unused.push(`-D${property.key}`);
  }
  const others = { flags: unused, warningAt: sorting.warnings.length };
  const last = new Map(lines.map((line) => [line.key, line]));
  for (const line of lines) {
    // As in Java, only the last line of a key counts; earlier lines are not even parsed.
    const counting = last.get(line.key) ?? line;
    if (counting !== line) {
      const remark = `overrides the one on line ${line.line}`;
      sorting.warnings.push(sorting.values.warning("overridden", counting, remark));
      continue;
    }
    const own = isOwnFile ? findConfigKey(line.key) : null;
    const setting = isOwnFile ? own && { key: own, remark: null } : findLine(line.key);
    if (setting === null) addUnknown(line, sorting);
    else addEntry(line, setting, sorting, isOwnFile);
  }
  if (!isOwnFile) return others;
  for (const [key, value] of OWN_DEFAULTS) {
    if (!sorting.values.has(key)) sorting.values.set(key, { key, value, line: 0 });
  }
  return others;
}

/** Warns of the flags that no file has referred to. Call it after all files are read. */
export function warnOfUnusedFlags(
  { flags, warningAt }: OtherFlags,
  values: ConfigValues,
  warnings: ConfigWarning[],
): void {
  const unused = flags.filter((flag) => !values.insertedFlags.has(flag));
  if (unused.length === 0) return;
  // The options of an agent may have a password.
  const shown = new Set(unused.map((flag) => flag.replace(/^(-(?:java)?agent[^=]*)=.*/su, "$1")));
  const message = `${[...shown].join(" ")}: no effect: this server is not a Java program`;
  warnings.splice(warningAt, 0, generalWarning("not_needed", message));
}

function addEntry(
  property: Property,
  setting: Exclude<Setting, null>,
  sorting: Sorting,
  isOwnFile = false,
): void {
  const { values, serverLines, warnings } = sorting;
  const warn = (code: WarningCode, remark: string): void => {
    warnings.push(values.warning(code, property, remark));
  };
  const { key } = setting;
  if (key === null) {
    warn("no_effect", `has no effect: ${setting.reason}`);
    return;
  }
  if (MEMBER_KEYS.includes(key.name)) {
    serverLines.push(property);
    return;
  }
  const name = key.name.endsWith(".*") ? property.key : key.name;
  if (setting.remark !== null && values.entry(name)?.line === 0) {
    warn("no_effect", "has no effect: a JVM flag overrides it");
    return;
  }
  const isOwn = isOwnFile || isOwnKey(key);
  const { text, remark } = isOwn
    ? readOwnValue(key, property.value)
    : readValue(key, property.value);
  const refusal = refusalOf(key, text ?? "", values.placeOf(property));
  if (refusal !== null) throw refusal;
  const replaced = values.set(name, text === null ? null : { ...property, value: text });
  if (!isOwn) values.check(key, name);
  if (key.support === "noEffect") {
    const code = key.isMisleading === true ? "no_effect" : "not_needed";
    if (suggestConfigKey(property.key) === null) warn(code, `has no effect: ${key.reason ?? ""}`);
    else warnOfUnknown(property, sorting);
  } else if (remark !== null) warn("odd_value", `'${property.value}' ${remark}`);
  else if (isEmptyProtection(key, property) && sorting.isZooKeeper !== true)
    warn("empty_value", `is empty, so it ${key.kind === "text" ? "counts as not set" : "is off"}`);
  else if (setting.remark !== null) {
    const effect = sorting.isZooKeeper === true ? "has no effect:" : "applies in Ensemble, but";
    warn("zookeeper_differs", `${effect} ${setting.remark}`);
  }
  if (replaced !== null && replaced.line > 0) {
    warn("overridden", `overrides the one on line ${replaced.line}`);
  }
}

/** A store may have an empty password, and ZooKeeper documents an empty type as "detect it". */
function isEmptyProtection({ name, kind, support }: ConfigKey, { value }: Property): boolean {
  const mayBeEmpty = support === "refused" || /Store\.(?:password|type)$/u.test(name);
  return value === "" && ["text", "boolean"].includes(kind) && !mayBeEmpty && mayProtect(name);
}

/** Returns the error for a refused key, or null if the key or its value is accepted. */
function refusalOf(
  { support, harmless = [], reason = "" }: ConfigKey,
  text: string,
  place: ConfigPlace,
): ConfigError | null {
  if (support !== "refused" || harmless.includes(text.toLowerCase())) return null;
  const allowed = harmless.filter((word) => word !== "").join(" or ");
  const expected = `it ${allowed === "" ? "not to be set" : `to be ${allowed}`} (${reason})`;
  return new ConfigError({ ...place, expected, found: text });
}

function addUnknown(property: Property, sorting: Sorting): void {
  const [, kind = "", id = ""] =
    /^(server|group|weight)[.\-_]?([0-9]+)$/iu.exec(property.key) ?? [];
  if (kind !== "") {
    const expected = `the key to be spelled ${kind.toLowerCase()}.${id}`;
    throw new ConfigError({ ...sorting.values.placeOf(property), expected });
  }
  warnOfUnknown(property, sorting);
}

function isMisspeltFlag(name: string): boolean {
  if (/^(?:zookeeper\.)?ensemble\./u.test(name)) return true;
  const meant = suggestConfigKey(name);
  if (meant === null || name.startsWith("zookeeper.")) return meant !== null;
  if (findConfigKey(meant)?.support === "noEffect") return false;
  // Java's own properties, such as `java.security.krb5.kdc`, differ from ours in the last part.
  const endOf = (key: string): string => key.slice(key.lastIndexOf(".") + 1);
  return nearestName(endOf(meant), [endOf(name)]) !== null;
}

function warnOfUnknown(property: Property, { values, warnings }: Sorting): void {
  const suggestion = suggestConfigKey(property.key);
  if (suggestion !== null) values.noteMisspelt(suggestion, property);
  const hint = suggestion === null ? "" : `; did you mean '${suggestion}'?`;
  const warning = values.warning("unknown_key", property, `unknown key is ignored${hint}`);
  warnings.push(suggestion === null ? warning : { ...warning, suggestion });
}
