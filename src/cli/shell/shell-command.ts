/**
 * Defines a command of the shell: its name, its flags and words, and its action. Commands, their
 * flags and their output follow ZooKeeper's `zkCli`, so that habits and scripts carry over. The
 * help is generated from these definitions.
 */
import { EnsembleError } from "../../base/index.ts";
import type { Watcher } from "../../client/index.ts";
import type { CommandName } from "./command-list.ts";
import type { ShellContext } from "./shell-context.ts";

/** The words after a command's name, split into flags and other words. */
export interface ShellArguments {
  /** The flags given, with their values ("" for those that take none). */
  readonly flags: ReadonlyMap<string, string>;
  /** The other words, in order. */
  readonly words: readonly string[];
  /** The words after `--`, for a command with `rest`. */
  readonly rest: readonly string[];
}

export interface ShellFlag {
  /** With its hyphen, like "-s". */
  readonly name: string;
  /** The name of its value; absent when the flag takes none. */
  readonly value?: string;
  readonly text: string;
}

export interface ShellCommand {
  readonly name: CommandName;
  readonly flags?: readonly ShellFlag[];
  /** Names of the words after the flags; words in brackets are optional. */
  readonly words?: readonly string[];
  /** The name of the words after `--`, if they are a list of their own. */
  readonly rest?: string;
  /** Whether surplus words are an error with `-server` too. Set for commands that zkCli lacks. */
  readonly isStrict?: true;
  /** The meaning of an additional word in older versions of zkCli. */
  readonly olderWord?: "watch" | "version";
  /** Whether the command works without a session. */
  readonly isLocal?: true;
  /** Whether the words make sense, where their number does not show that. */
  readonly fits?: (args: ShellArguments) => boolean;
  readonly run: (context: ShellContext, args: ShellArguments) => Promise<void> | void;
}

/** The flag that all commands take. */
export const jsonFlag: ShellFlag = { name: "--json", text: "print the result as JSON" };

export const dryRunFlag: ShellFlag = {
  name: "--dry-run",
  text: "print what would be done, and change nothing",
};

/** Longer flag lists appear as `[flags]` in the usage line. */
const FLAGS_WIDTH_MAX = 85;

/** Returns the usage of a command, for example "get [-s] [-w] path". */
export function usageOf({ name, flags = [], words = [], rest }: ShellCommand): string {
  const flagTexts = flags.map((flag) => {
    return flag.value === undefined ? `[${flag.name}]` : `[${flag.name} ${flag.value}]`;
  });
  const shown = flagTexts.join(" ").length > FLAGS_WIDTH_MAX ? ["[flags]"] : flagTexts;
  return [name, ...shown, ...words, ...(rest === undefined ? [] : [`[-- ${rest}]`])].join(" ");
}

/** Returns the word at `index`, which the command's definition requires. */
export function wordAt(args: ShellArguments, index: number): string {
  return args.words[index] ?? "";
}

/** Returns the version that `-v` gives; without `-v` returns -1, which matches any version. */
export function versionOf(command: ShellCommand, args: ShellArguments): number {
  const text = args.flags.get("-v");
  return text === undefined ? -1 : parseWholeNumber(command, "-v", text);
}

/** Parses the value of a flag as a whole number. @throws EnsembleError `usage` */
export function parseWholeNumber(command: ShellCommand, flag: string, text: string): number {
  const number = Number(text);
  if (/^[+-]?\d+$/u.test(text) && Number.isSafeInteger(number)) return number;
  throw usageError(command, `${flag} needs a whole number, not '${text}'`);
}

/** Returns the watcher that `-w`, or an additional word in its place, asks for. */
export function watchOf(context: ShellContext, args: ShellArguments): { watch?: Watcher } {
  if (args.flags.has("-w")) return { watch: context.newWatch() };
  return args.flags.has(LEGACY_WATCH) ? { watch: context.printEvent } : {};
}

/** The key among the flags for a watch that an additional word asks for, as in `ls / true`. */
export const LEGACY_WATCH = "watch";

/** Creates an error that shows how `command` is used. */
export function usageError(command: ShellCommand, problem: string): EnsembleError {
  const message = `Cannot run ${command.name}: ${problem}; usage: ${usageOf(command)}`;
  return new EnsembleError("usage", message);
}
