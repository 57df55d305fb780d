/** Files of variables in systemd's syntax, such as the one of `ensemble.service`. */
import type { ReadTextFile } from "../read-text-file.ts";

export const UNIT_VARIABLES_FILE = "/etc/default/ensemble";
export const SERVICE = "ensemble.service";
const UNIT = `/etc/systemd/system/${SERVICE}`;

/** Unlike a shell, systemd expands nothing, and an unquoted value ends with its line. */
const ASSIGNMENT =
  /^[ \t]*(\w+)[ \t]*=[ \t]*(?:'([^']*)'|"((?:\\.|[^"\\])*)"|((?:\\.|[^\\\n])*))/gmsu;

/** Whether `file`, an absolute path, is the unit's configuration. */
export function isOfUnit(file: string, readFile: ReadTextFile): boolean {
  const namesFile = (unit: string): boolean => (readFile(unit) ?? "").split(/\s/u).includes(file);
  return file.startsWith("/etc/zookeeper/") || [UNIT, `${UNIT}.d/override.conf`].some(namesFile);
}

/** Whether systemd would use every line that is no comment. */
export function hasOnlyAssignments(text: string): boolean {
  return !/^[ \t]*[^\s#;]/mu.test(text.replaceAll(ASSIGNMENT, ""));
}

export function parseUnitVariables(text: string): Record<string, string> {
  const variables: Record<string, string> = {};
  for (const [, name = "", literal, quoted, bare = ""] of text.matchAll(ASSIGNMENT)) {
    const escapes = quoted === undefined ? /\\(?:\n|(.))/gu : /\\(?:\n|(["$\\`]))/gu;
    variables[name] = literal ?? (quoted ?? bare.trimEnd()).replaceAll(escapes, "$1");
  }
  return variables;
}
