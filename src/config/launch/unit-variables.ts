/** The variables that `ensemble.service` passes to its server. */
import type { ReadTextFile } from "../read-text-file.ts";

export const UNIT_VARIABLES_FILE = "/etc/default/ensemble";
const UNIT = "/etc/systemd/system/ensemble.service";

/** Unlike a shell, systemd expands nothing, and an unquoted value ends with its line. */
const ASSIGNMENT =
  /^[ \t]*(\w+)[ \t]*=[ \t]*(?:'([^']*)'|"((?:\\.|[^"\\])*)"|((?:\\.|[^\\\n])*))/gmsu;

/** Whether `file`, an absolute path, is the unit's configuration. */
export function isOfUnit(file: string, readFile: ReadTextFile): boolean {
  const namesFile = (unit: string): boolean => (readFile(unit) ?? "").split(/\s/u).includes(file);
  return file.startsWith("/etc/zookeeper/") || [UNIT, `${UNIT}.d/override.conf`].some(namesFile);
}

export function readUnitVariables(readFile: ReadTextFile): Record<string, string> {
  const text = readFile(UNIT_VARIABLES_FILE) ?? "";
  const variables: Record<string, string> = {};
  for (const [, name = "", literal, quoted, bare = ""] of text.matchAll(ASSIGNMENT)) {
    const escapes = quoted === undefined ? /\\(?:\n|(.))/gu : /\\(?:\n|(["$\\`]))/gu;
    variables[name] = literal ?? (quoted ?? bare.trimEnd()).replaceAll(escapes, "$1");
  }
  return variables;
}
