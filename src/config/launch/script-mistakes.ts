/** Finds the mistakes in the text of a shell script with which it loses or garbles flags. */
import { ConfigError } from "../config-error.ts";

/** Bash keeps the carriage return in a value, so `true` would not be `true`. */
export function findCarriageReturn(file: string, text: string): ConfigError[] {
  const index = text.split("\n").findIndex((line) => /^[^#]*\r$/u.test(line));
  const expected = "LF line ends, not CRLF";
  return index < 0 ? [] : [new ConfigError({ file, line: index + 1, expected })];
}

/** Returns what is expected in place of `NAME = VALUE` or `NAME=-Da -Db`, or else null. */
export function findMisplacedSpace(words: readonly string[]): string | null {
  const [first = "", ...rest] = words[0] === "export" ? words.slice(1) : words;
  const [second = ""] = rest;
  const isApart = /^[A-Z_][A-Z\d_]*$/u.test(first) && /^\+?=/u.test(second);
  // A flag's value may be a word of its own, as in `-name zookeeper -Da`.
  const continues = /^\w+\+?=-/u.test(first) && rest.some((word) => word.startsWith("-D"));
  const isUnquoted = continues || (/^\w+\+?=/u.test(first) && /^["']?-/u.test(second));
  return isApart || isUnquoted
    ? 'NAME="VALUE", with the quotes and without spaces around "="'
    : null;
}
