/**
 * Splits a line of the shell into words by the rules of ZooKeeper's zkCli (`ZooKeeperMain`,
 * `ARGS_PATTERN`), so that a script stores the same data with both. A quote counts only at the
 * start of a word, and the text that it encloses is one word. A backslash is an ordinary character.
 * A quote that begins a word and is not closed is left out, and `findOpenQuote` finds it.
 * `read-line.ts` decides when the rules of a Unix shell apply instead.
 */
import { parseJson } from "../../base/index.ts";

/** The range from `\t` to `\r` and the space are Java's white space. */
const wordPattern = /(?:(?<![ \t-\r])[ \t-\r]+)?([^"'][^ \t-\r]*|"[^"]*"|'[^']*')[ \t-\r]*/gu;

/**
 * Matches quotes around text that Java's `.` matches. zkCli keeps the quotes around any other text.
 */
const quotedPattern = /^(["'])([^\n\r\u0085\u2028\u2029]*)\1$/u;

/** Returns the words of a line; none for a blank line. */
export function splitLine(line: string): string[] {
  if (line.trim() === "") return [];
  return Array.from(line.matchAll(wordPattern), ([, word = ""]) => {
    return quotedPattern.exec(word)?.[2] ?? word;
  });
}

/**
 * Splits a line by the rules of a Unix shell: quotes count anywhere, and outside single quotes a
 * backslash keeps the next character. Returns null if a quote is not closed.
 */
export function splitEscapedLine(line: string): string[] | null {
  const words: string[] = [];
  let word: string | null = null;
  let quote = "";
  for (let at = 0; at < line.length; at++) {
    const character = line.charAt(at);
    if (character === "\\" && quote !== "'" && at + 1 < line.length) {
      word = (word ?? "") + line.charAt(++at);
    } else if (character === quote || (quote === "" && `"'`.includes(character))) {
      quote = quote === "" ? character : "";
      word ??= "";
    } else if (quote === "" && /[ \t-\r]/u.test(character)) {
      if (word !== null) words.push(word);
      word = null;
    } else word = (word ?? "") + character;
  }
  if (quote !== "") return null;
  return word === null ? words : [...words, word];
}

/** Returns the rest of the line from the first quote on that is not closed; null without one. */
export function findOpenQuote(line: string): string | null {
  const text = line.trim();
  let end = 0;
  for (const match of text.matchAll(wordPattern)) {
    if (match.index > end) break;
    end += match[0].length;
  }
  return end < text.length ? text.slice(end) : null;
}

/** Separates the JSON at the end of `create` or `set`, if there is any. */
export function cutJson(line: string): [start: string] | [start: string, json: string] {
  const [, start = "", data = ""] = /^(\s*(?:create|set)\s.*?)\s([{[][^]*)$/u.exec(line) ?? [];
  return parseJson(data) === undefined ? [line] : [start, data.trimEnd()];
}
