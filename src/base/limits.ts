/** Helps to refuse an input that is past its limit in `docs/reference/server-limits.md`. */
import { formatCount } from "./units.ts";

/** Returns a limit in bytes exactly, such as "16 MiB" or "32,000 bytes". */
export function formatLimit(bytes: number): string {
  const units = ["KiB", "MiB", "GiB"];
  const power = units.findLastIndex((_, index) => bytes % 1024 ** (index + 1) === 0) + 1;
  return `${(bytes / 1024 ** power).toLocaleString("en-US")} ${units[power - 1] ?? "bytes"}`;
}

/** Maximum nesting depth of JSON or YAML, so that recursion cannot overflow the stack. */
const DEPTH_MAX = 100;

/** Each value takes many times its text in memory. */
const JSON_VALUES_MAX = 1_000_000;

/** Counted with aliases expanded. A kubeconfig has about 25 values per cluster. */
const YAML_VALUES_MAX = 200_000;
/** The text that aliases may add to a document. */
const ALIAS_TEXT_BYTES_MAX = 16 * 1024 * 1024;

const TOO_DEEP = `at most ${DEPTH_MAX} levels of lists and objects`;

/** Returns the limit that a JSON text exceeds, to follow "expected"; null if it may be parsed. */
export function findJsonExcess(text: string): string | null {
  let depth = 0;
  let values = 1;
  for (let at = 0; at < text.length; at++) {
    const sign = text[at];
    if (sign === '"') at = closingQuoteOf(text, at);
    else if (sign === "]" || sign === "}") depth -= 1;
    else if (sign === "," || sign === "[" || sign === "{") {
      if (sign !== "," && ++depth > DEPTH_MAX) return TOO_DEEP;
      if (++values > JSON_VALUES_MAX) return `at most ${formatCount(JSON_VALUES_MAX)} values`;
    }
  }
  return null;
}

function closingQuoteOf(text: string, opening: number): number {
  for (let at = text.indexOf('"', opening + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text[at - 1 - backslashes] === "\\") backslashes += 1;
    if (backslashes % 2 === 0) return at;
  }
  return text.length;
}

/**
 * Checks the size of YAML with its aliases written out. A parser shares the value of an anchor
 * among its aliases at no cost, but each later step walks through it once for each.
 *
 * @param document - what the parser has made of `text`.
 * @returns the place and the limit that it exceeds; null if there is none.
 */
export function findYamlExcess(document: unknown, text: string): string | null {
  const above: object[] = [];
  const keys: string[] = [];
  let valuesLeft = YAML_VALUES_MAX;
  let textLeft = text.length + ALIAS_TEXT_BYTES_MAX;
  const visit = (value: unknown): string | null => {
    if (typeof value === "string") textLeft -= value.length;
    if (textLeft < 0) return `aliases for at most ${formatLimit(ALIAS_TEXT_BYTES_MAX)} of text`;
    if (typeof value !== "object" || value === null) return null;
    if (above.includes(value)) return "no alias within its own anchor";
    if (above.push(value) > DEPTH_MAX) return TOO_DEEP;
    valuesLeft -= Array.isArray(value) ? value.length : Object.keys(value).length;
    if (valuesLeft < 0) return `at most ${formatCount(YAML_VALUES_MAX)} values, aliases included`;
    for (const [key, inner] of Object.entries(value)) {
      keys.push(key);
      if (!Array.isArray(value)) textLeft -= key.length;
      const expected = visit(inner);
      if (expected !== null) return expected;
      keys.pop();
    }
    above.pop();
    return null;
  };
  const expected = visit(document);
  const place = keys.slice(0, 4).join(".") || "the document";
  return expected === null ? null : `${place}: expected ${expected}`;
}
