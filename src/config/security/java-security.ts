/**
 * Refuses the security settings of the JVM itself, which apply to ZooKeeper without its knowledge.
 * Those that restrict nothing, or only a feature that is off, are accepted.
 */
import { ConfigError } from "../config-error.ts";
import type { ConfigSource } from "../config-source.ts";
import type { ConfigWarning } from "../config-warning.ts";
import type { ReadTextFile } from "../read-text-file.ts";
import type { ConfigValues } from "../syntax/config-values.ts";
import { parseProperties, type Property } from "../syntax/properties.ts";
import { SECURITY_FILE_KEY, SECURITY_PROPERTIES } from "./java-restrictions.ts";
import { SYSTEM_PROPERTIES, type JavaFeature, type Restriction } from "./java-restrictions.ts";
import { jaasPathOf } from "./sasl-settings.ts";

/** @throws ConfigError for the first setting that would restrict one of the `features`. */
export function refuseJavaSecurity(
  { properties = [], unapplied = [] }: ConfigSource,
  features: Readonly<Record<JavaFeature, boolean>>,
  readFile: ReadTextFile,
): void {
  const find = (table: readonly Restriction[], key: string): Restriction | undefined =>
    table.find(({ name, of }) => name.test(key) && of.some((feature) => features[feature]));
  const refuse = (table: readonly Restriction[], entries: readonly Property[]): void => {
    for (const entry of new Map(entries.map((one) => [one.key, one])).values()) {
      const restriction = find(table, entry.key);
      const value = entry.value.trim();
      if (restriction === undefined || (restriction.harmless ?? /^$/u).test(value)) continue;
      throw errorAt(entry, restriction.expected);
    }
  };

  for (const entry of unapplied) {
    const { key, value, isMeant = false, why = "" } = entry;
    const restriction = find(SYSTEM_PROPERTIES, key);
    // A computed value is empty here.
    const isHarmless = value !== "" && restriction?.harmless?.test(value) === true;
    const matters = key === SECURITY_FILE_KEY || (restriction !== undefined && !isHarmless);
    const isOverridden = properties.some((one) => one.key === key);
    if (isMeant && matters && !isOverridden)
      throw errorAt(entry, `a plain assignment, because ${why}`);
  }
  refuse(SYSTEM_PROPERTIES, properties);
  const flag = properties.findLast(({ key }) => key === SECURITY_FILE_KEY);
  if (flag !== undefined) refuse(SECURITY_PROPERTIES, readSecurityFile(flag, readFile));
}

/** Says so if the file of `java.security.properties` is missing, in place of a general warning. */
export function warnOfMissingSecurityFile(
  { properties = [] }: ConfigSource,
  values: ConfigValues,
  readFile: ReadTextFile,
): ConfigWarning[] {
  const flag = properties.findLast(({ key }) => key === SECURITY_FILE_KEY);
  if (flag === undefined || readFile(securityFileOf(flag), "properties") !== null) return [];
  values.insertedFlags.add(`-D${SECURITY_FILE_KEY}`);
  return [values.warning("no_effect", flag, "has no effect: its file does not exist")];
}

function securityFileOf(flag: Property): string {
  const file = jaasPathOf(flag.value) ?? "";
  if (/^[a-z]{2,}:/iu.test(file)) throw errorAt(flag, "the path of a local file");
  return file;
}

/** Like Java, takes a missing file for an empty one. */
function readSecurityFile(flag: Property, readFile: ReadTextFile): Property[] {
  const file = securityFileOf(flag);
  const text = readFile(file, "properties") ?? "";
  return parseProperties(text, file).map((entry) => ({ ...entry, origin: file }));
}

function errorAt({ key, line, origin = "" }: Property, expected: string): ConfigError {
  return new ConfigError({ file: origin, key, expected, ...(line > 0 && { line }) });
}
