/**
 * Splits a line of the shell into words by the rules of ZooKeeper's zkCli (`ZooKeeperMain`,
 * `ARGS_PATTERN`), so that a script stores the same data with both. A quote counts only at the
 * start of a word, and the text that it encloses is one word. A backslash is an ordinary character.
 * A quote that begins a word and is not closed is left out, and `findOpenQuote` finds it.
 */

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
 * Splits a line that a person has typed. JSON at the end of `create` or `set` is one word there,
 * also with spaces in it.
 */
export function splitTypedLine(line: string): string[] {
  const [start, ...json] = cutJson(line);
  return [...splitLine(start), ...json];
}

/** Returns the rest of the line from the first quote on that is not closed; null without one. */
export function findOpenQuote(line: string, isTyped: boolean): string | null {
  const text = (isTyped ? cutJson(line)[0] : line).trim();
  let end = 0;
  for (const match of text.matchAll(wordPattern)) {
    if (match.index > end) break;
    end += match[0].length;
  }
  return end < text.length ? text.slice(end) : null;
}

function cutJson(line: string): [start: string] | [start: string, json: string] {
  const [, start = "", data = ""] = /^(\s*(?:create|set)\s.*?)\s([{[][^]*)$/u.exec(line) ?? [];
  try {
    JSON.parse(data);
    return [start, data.trimEnd()];
  } catch {
    return [line];
  }
}
