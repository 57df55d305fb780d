/** The variables that `ensemble.service` passes to its server. */
import type { ReadTextFile } from "../read-text-file.ts";

export const UNIT_VARIABLES_FILE = "/etc/default/ensemble";
const UNIT = "/etc/systemd/system/ensemble.service";

/** Unlike a shell, systemd expands nothing, and an unquoted value ends with its line. */
const ASSIGNMENT =
  /^[ \t]*(\w+)[ \t]*=[ \t]*(?:'([^']*)'|"((?:\\.|[^"\\])*)"|((?:\\.|[^\\\n])*))/gmsu;

/** Returns no variables unless `file`, an absolute path, is the unit's configuration. */
export function readUnitVariables(file: string, readFile: ReadTextFile): Record<string, string> {
  const namesFile = (unit: string): boolean => (readFile(unit) ?? "").split(/\s/u).includes(file);
  const isOfUnit =
    file.startsWith("/etc/zookeeper/") || [UNIT, `${UNIT}.d/override.conf`].some(namesFile);
  const text = isOfUnit ? (readFile(UNIT_VARIABLES_FILE) ?? "") : "";
  const variables: Record<string, string> = {};
  for (const [, name = "", literal, quoted, bare = ""] of text.matchAll(ASSIGNMENT)) {
    const escapes = quoted === undefined ? /\\(?:\n|(.))/gu : /\\(?:\n|(["$\\`]))/gu;
    variables[name] = literal ?? (quoted ?? bare.trimEnd()).replaceAll(escapes, "$1");
  }
  return variables;
}
