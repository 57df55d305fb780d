/** Paths as a person types them in the interactive shell, and as Tab writes them. */
import { HIDDEN_CHARACTER, markHidden, markOf } from "../../base/index.ts";

const MARK = /\\u\{([\da-f]{1,5})\}/gu;

/** A word that may be unfinished: perhaps a part in quotes, and what follows up to a space. */
const TYPED_WORD = /(?=\S)(?:"((?:\\.|[^"\\])*)"?|'([^']*)'?)?((?:\\ |\S)*)/gu;

export interface TypedWord {
  /** As it stands in the line. */
  readonly typed: string;
  /** Without its quotes, but with its marks. */
  readonly text: string;
}

/** Escapes invisible characters, and any literal text that looks like such an escape. */
export function markPath(path: string): string {
  return markHidden(path.replace(MARK, (mark) => markOf("\\") + mark.slice(1)));
}

export function unmarkPath(text: string): string {
  return text.replace(MARK, (mark, digits: string) => {
    const character = String.fromCodePoint(Number.parseInt(digits, 16));
    return character === "\\" || HIDDEN_CHARACTER.test(character) ? character : mark;
  });
}

/** Returns the words of an unfinished line. The last one is empty after a space. */
export function splitUnfinished(line: string): TypedWord[] {
  const matches = [...line.matchAll(TYPED_WORD)];
  const words = matches.map(([typed, double = "", single = "", rest = ""]) => {
    const quoted = double.includes('\\"') ? double.replace(/\\(.)/gu, "$1") : double + single;
    return { typed, text: quoted + rest.replaceAll("\\ ", " ") };
  });
  const last = matches.at(-1);
  const isInWord = last !== undefined && last.index + last[0].length === line.length;
  return isInWord ? words : [...words, { typed: "", text: "" }];
}

/**
 * Returns the paths as words of a line. If one needs quotes, all get the same ones where they can,
 * so that Tab still finds their common beginning.
 */
export function quotePaths(paths: readonly string[], { typed }: TypedWord): string[] {
  if (![typed, ...paths].some((text) => /^["']|\s/u.test(text))) return [...paths];
  const wantsSingle = typed.startsWith("'") || paths.some((path) => /["\\]/u.test(path));
  return paths.map((path) => {
    if (wantsSingle && !path.includes("'")) return `'${path}'`;
    return `"${path.includes('"') ? path.replace(/["\\]/gu, "\\$&") : path}"`;
  });
}
