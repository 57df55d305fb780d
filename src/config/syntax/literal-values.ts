/**
 * Values that a properties file does not read as people expect. It keeps quotes, comments and
 * variables as text, and drops a backslash. In a password, nobody would see the difference.
 */
import { formatProperty } from "../keys/format-property.ts";

/** The escapes whose meaning is beyond doubt. */
const ESCAPES = /\\\\|\\u[\dA-Fa-f]{4}|^\\["'$#;/\u2018\u201c]|(?<=\s)\\[#;/]/gu;

const MISTAKES: readonly (readonly [pattern: RegExp, expected: string])[] = [
  [/\\/u, String.raw`each backslash to be doubled (\\), because a single one starts an escape`],
  [
    /^(?:".*"|'.*'|\u2018.*\u2019|\u201c.*\u201d)$/su,
    "a value without quotes; if they belong to it, put a backslash before the first",
  ],
  [
    /^\$\{.*\}$/su,
    String.raw`a value, because variables are not expanded; if this is the value, start it with \$`,
  ],
];

const COMMENT = /\s(?:[#;]|\/\/)/u;

/** Returns what is expected of an entry's first line instead, without quoting it; or null. */
export function findMisreading(line: string): string | null {
  const entry = line.trim();
  if (COMMENT.test(entry))
    return "a comment on its own line; in a value, put a backslash before #, ; or //";
  const written = entry.slice(entry.search(/[=:\s]|$/u)).trimStart();
  const value = written.replace(/^[=:]/u, "");
  const rest = value.trimStart().replaceAll(ESCAPES, "_");
  return MISTAKES.find(([pattern]) => pattern.test(rest))?.[1] ?? null;
}

/** Like `formatProperty`, for a line that `findMisreading` accepts. `key` must need no escape. */
export function formatLiteral(key: string, value: string): string {
  const line = formatProperty(key, value);
  if (findMisreading(line) === null) return line;
  const escape = (character: string): string =>
    `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return `${key}=${value.replaceAll(/\W/g, escape)}`;
}
