/**
 * Finds the words that a line means. zkCli's rules come first, so `C:\temp` and `don't` stay as
 * they are. If these rules give words that the command cannot take, and the rules of a Unix shell
 * give words that it can, the line was written with escapes, such as `hello\ world` or `key='a b'`.
 */
import { EnsembleError } from "../../base/index.ts";
import { findCommand } from "./commands.ts";
import { parseArguments } from "./parse-arguments.ts";
import { LEGACY_WATCH } from "./shell-command.ts";
import type { ShellSetting } from "./shell-context.ts";
import { cutJson, findOpenQuote, splitEscapedLine, splitLine } from "./split-line.ts";

export interface ParsedLine {
  readonly words: readonly string[];
  /** The rest of the line from a quote on that is not closed. */
  readonly openQuote?: string | null;
  /** Whether the command could also take fewer words, by the rules of a Unix shell. */
  readonly isAmbiguous?: boolean;
}

/** A name that a person has typed after a path that Tab has put in quotes. */
const CONTINUED_PATH = /\s(?:"[^"]*"|'[^']*')\//u;

/** In a typed line, JSON at the end of `create` or `set` is one word, also with spaces in it. */
export function readLine(
  line: string,
  { isScript, isZkCli }: Pick<ShellSetting, "isScript" | "isZkCli">,
): ParsedLine {
  const [start, ...json] = cutJson(line);
  const [text, end] = isScript ? [line, []] : [start, json];
  const plain = { words: [...splitLine(text), ...end], openQuote: findOpenQuote(text) };
  // A Unix shell would take the quotes out of such JSON.
  if (isScript && (isZkCli || json.join().includes('"'))) return plain;
  const escaped = splitEscapedLine(text)?.concat(end);
  if (escaped === undefined) return plain;
  if (!isScript && CONTINUED_PATH.test(text)) return { words: escaped };
  if (!fitsCommand(escaped)) return plain;
  if (plain.openQuote !== null || !fitsCommand(plain.words)) return { words: escaped };
  return { ...plain, isAmbiguous: escaped.length < plain.words.length };
}

function fitsCommand([name = "", ...words]: readonly string[]): boolean {
  const tolerate = (mistake: EnsembleError): never => {
    throw mistake;
  };
  try {
    const command = findCommand(name);
    const strict = { isScript: false, isZkCli: false, remark: () => undefined, tolerate };
    const args = parseArguments(command, words, strict);
    return !args.flags.has(LEGACY_WATCH) && command.fits?.(args) !== false;
  } catch (error) {
    if (error instanceof EnsembleError) return false;
    throw error;
  }
}
