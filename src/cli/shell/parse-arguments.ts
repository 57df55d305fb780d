/**
 * Splits the words after a command's name into flags and other words, as zkCli does (Apache Commons
 * CLI, `DefaultParser`). Flags may stand anywhere; `-sw` is `-s -w`; a value may touch its flag
 * (`-v3`, `-v=3`); `--` ends the flags. In a script for zkCli, any other word that begins with a
 * hyphen is refused. Elsewhere, hyphens begin a flag only if a letter follows them, so `-5` is an
 * ordinary word. Flags that zkCli lacks have two hyphens, and every command takes `--json`.
 */
import { LEGACY_WATCH, jsonFlag, usageError } from "./shell-command.ts";
import type { ShellArguments, ShellCommand, ShellFlag } from "./shell-command.ts";
import type { ShellContext } from "./shell-context.ts";

type ParseContext = Pick<ShellContext, "isScript" | "isZkCli" | "remark" | "tolerate">;

/** @throws EnsembleError `usage`, which shows how the command is used. */
export function parseArguments(
  command: ShellCommand,
  words: readonly string[],
  context: ParseContext,
): ShellArguments {
  const end = command.rest !== undefined && words.includes("--") ? words.indexOf("--") : Infinity;
  const flagPattern = context.isScript && context.isZkCli ? /^-./u : /^--?[A-Za-z]/u;
  const sorted = sortWords(command, words.slice(0, end), flagPattern);
  const names = command.words ?? [];
  const wordsMin = names.filter((name) => !name.startsWith("[")).length;
  if (sorted.words.length < wordsMin) {
    throw usageError(command, `${names[sorted.words.length] ?? "a word"} is missing`);
  }
  const further = sorted.words.slice(names.length);
  if (further.length > 0) handleExtraWords(command, further, { sorted, context });
  const rest = words.slice(end + 1);
  return { flags: sorted.flags, words: sorted.words.slice(0, names.length), rest };
}

interface SortedWords {
  readonly flags: Map<string, string>;
  readonly words: string[];
}

function sortWords(
  command: ShellCommand,
  words: readonly string[],
  flagPattern: RegExp,
): SortedWords {
  const flags = new Map<string, string>();
  const rest: string[] = [];
  /** The flag whose value comes next. */
  let open: string | undefined;
  const add = (flag: string, value: string): void => {
    // If a flag is given twice, the first value counts.
    if (!flags.has(flag)) flags.set(flag, value);
    open = undefined;
  };
  let mayBeFlag = true;
  for (const word of words) {
    if (!mayBeFlag) rest.push(word);
    else if (word === "--") mayBeFlag = false;
    else if (open !== undefined && !isFlag(command, word)) add(open, word);
    else if (!flagPattern.test(word)) rest.push(word);
    else {
      if (open !== undefined) throw usageError(command, `${open} needs a value`);
      for (const [flag, value] of flagsIn(command, word)) {
        if (value === undefined) open = flag;
        else add(flag, value);
      }
    }
  }
  if (open !== undefined) throw usageError(command, `${open} needs a value`);
  return { flags, words: rest };
}

/** Returns whether a word in the place of a value is a flag of the command instead. */
function isFlag(command: ShellCommand, word: string): boolean {
  const [name = ""] = word.split("=");
  return find(command, name) !== undefined || find(command, name.slice(0, 2)) !== undefined;
}

/**
 * Returns the flags in one word. The value of the last flag is undefined when it is the next word.
 */
function flagsIn(command: ShellCommand, word: string): [flag: string, value: string | undefined][] {
  const whole = find(command, word);
  if (whole !== undefined) return [[whole.name, whole.value === undefined ? "" : undefined]];
  const [, name = "", assigned] = /^(--[^=]+)=(.*)$/su.exec(word) ?? [];
  if (find(command, name)?.value !== undefined) return [[name, assigned]];
  const found: [string, string | undefined][] = [];
  for (let index = 1; index < word.length; index++) {
    const flag = find(command, `-${word.charAt(index)}`);
    if (flag === undefined) break;
    if (flag.value !== undefined) {
      const value = word.slice(index + 1);
      const isAssigned = index === 1 && value.startsWith("=");
      return [...found, [flag.name, isAssigned ? value.slice(1) : value || undefined]];
    }
    found.push([flag.name, ""]);
    if (index === word.length - 1) return found;
  }
  const hint = "put '--' before words that begin with a hyphen";
  throw usageError(command, `unknown flag ${word} (${hint})`);
}

function find(command: ShellCommand, name: string): ShellFlag | undefined {
  return [...(command.flags ?? []), jsonFlag].find((flag) => flag.name === name);
}

/** Refuses surplus words, unless they are the older form of `-w`, or the caller expects zkCli. */
function handleExtraWords(
  command: ShellCommand,
  further: readonly string[],
  { sorted, context }: { sorted: SortedWords; context: ParseContext },
): void {
  const [first = ""] = further;
  if (command.olderWord === "watch" && further.length === 1) {
    sorted.flags.set(LEGACY_WATCH, "");
    context.remark(`'${command.name} path ${first}' is an old form: -w sets a watch`);
    return;
  }
  const refusal = (hint: string) => usageError(command, `'${first}' is unexpected: ${hint}`);
  if (command.rest !== undefined) throw refusal("put '--' before a command");
  const isAsZkCli = context.isScript && context.isZkCli;
  if (isAsZkCli && isCutOff(sorted.words.at(-further.length - 1) ?? "", further)) {
    throw refusal("a quote counts only at the start of a word, and a backslash escapes nothing");
  }
  const isVersion =
    command.olderWord === "version" && further.length === 1 && /^-?\d+$/u.test(first);
  const spaced = command.words?.includes("[data]") === true ? "data" : "a word";
  const hint = isVersion ? "-v sets a version" : `${spaced} with spaces needs quotes`;
  if (command.isStrict === true) throw refusal(hint);
  const notice = `'${further.join(" ")}' is ignored: ${hint}`;
  if (isVersion && context.isZkCli) context.remark(notice);
  else context.tolerate(refusal(hint), notice);
}

/**
 * Whether the line meant the surplus words to be a part of `word`, by the quoting of a Unix shell.
 * To ignore them would store a corrupt value.
 */
function isCutOff(word: string, further: readonly string[]): boolean {
  const isOpen = (quote: string): boolean =>
    word.split(quote).length % 2 === 0 && further.some((each) => each.includes(quote));
  return word.endsWith("\\") || isOpen("'") || isOpen('"');
}
