/**
 * Finds the failed commands whose missing output may have held security flags. The shell reports
 * which command substitutions have failed, and the scripts' text shows where their output goes.
 */
import { ConfigError } from "../config-error.ts";
import type { ReadTextFile } from "../read-text-file.ts";
import { wordsOfVariable, type Variables } from "./launch-variables.ts";
import { COMPUTED_PART, PARENTHESES, ShellVariables } from "./shell-variables.ts";
import { isComputedFlag } from "./unclear-flags.ts";

/** A command substitution in which a command has failed without a guard. */
export interface FailedSubstitution {
  /** The absolute path of the script with the failed command. */
  readonly file: string;
  /** The substitution's first command, as bash prints it. Its line numbers are not exact. */
  readonly opening: string;
}

/** The flags that a server or a client depends on. */
export interface FlagUse {
  readonly variables: readonly string[];
  /** Whether the property of this name is a security setting. */
  readonly isSecurity: (key: string) => boolean;
}

const SUBSTITUTION = new RegExp(String.raw`\x60[^\x60]*\x60|[$<]${PARENTHESES}`, "gu");

/** Stands for the output of a failed substitution, and holds the index of its place. */
const HOLE = /\ufff9(\d+)\ufffb/u;

/** A hole in place of shell code, or of whole assignments. */
const EVALUATED = new RegExp(
  String.raw`(?:^|[;&|{]|\b(?:then|else|do))[ \t]*(?:eval|export|source|\.)[ \t]+"?${HOLE.source}`,
  "mu",
);

/** Returns an error for each hole in place of flags or of a security value. */
export function findLostFlags(
  failures: readonly FailedSubstitution[],
  { scripts, given }: { readonly scripts: readonly string[]; readonly given: Variables },
  { variables, isSecurity }: FlagUse,
  readFile: ReadTextFile,
): ConfigError[] {
  if (failures.length === 0) return [];
  const openings = [...new Set(failures.map(({ opening }) => withoutBlanks(opening)))];
  const places: { readonly file: string; readonly line: number }[] = [];
  const lost: string[] = [];
  const readWithHoles: ReadTextFile = (file) => {
    const text = readScript(file, readFile);
    const marked = text?.replaceAll(SUBSTITUTION, (part, at: number) => {
      if (!openings.some((opening) => hasCommand(part, opening))) return part;
      const line = text.slice(0, at).split("\n").length;
      return `\ufff9${places.push({ file, line }) - 1}\ufffb`;
    });
    lost.push(EVALUATED.exec(marked?.replaceAll(/^[ \t]*#.*/gmu, "") ?? "")?.[0] ?? "");
    return marked ?? null;
  };

  const shell = new ShellVariables((name) => given[name], readWithHoles);
  // The path of an included file may be computed, and so its turn unknown.
  const included = new Set(
    failures.map(({ file }) => file).filter((file) => !scripts.includes(file)),
  );
  for (const script of [...included, ...scripts, ...included]) shell.follow(script);
  for (const name of variables) {
    const words = wordsOfVariable(name, shell.assigned.get(name)?.value);
    lost.push(...words.map(({ word }) => word).filter((one) => mayLoseSecurity(one, isSecurity)));
  }
  const indexes = new Set(lost.map((text) => Number(HOLE.exec(text)?.[1])));
  const expected =
    "the command that computes flags to succeed; correct it. " +
    "Silencing it with 2>/dev/null drops its flags, even a required login";
  return places
    .filter((_, index) => indexes.has(index))
    .map((place) => new ConfigError({ ...place, expected }));
}

/** Returns null for a file that the shell cannot have run, and for one of its descriptors. */
function readScript(file: string, readFile: ReadTextFile): string | null {
  if (/^\/(?:dev\/(?:fd\/|stdin)|proc\/)/u.test(file)) return null;
  try {
    return readFile(file);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return null;
  }
}

/** Bash prints a command with its own spacing, and spells out the descriptor of `>&2`. */
function withoutBlanks(code: string): string {
  return code.replaceAll(/\\\n|[ \t]|\b1(?=>&)/gu, "");
}

function hasCommand(substitution: string, command: string): boolean {
  const [, ...rests] = withoutBlanks(substitution).split(command);
  return rests.some((rest) => /^[|;&)`#\n]/u.test(rest));
}

function mayLoseSecurity(word: string, isSecurity: FlagUse["isSecurity"]): boolean {
  const onlyHoles = word.replaceAll(COMPUTED_PART, "").replace(HOLE, COMPUTED_PART);
  const keys = Array.from(word.matchAll(/-D([\w.-]+)=/gu), ([, key = ""]) => key);
  return HOLE.test(word) && (isComputedFlag(onlyHoles) || keys.some(isSecurity));
}
