/**
 * Finds Java flags that may hide a security setting. A server or a client that went on without
 * them could be less protected than ZooKeeper's.
 */
import { ConfigError } from "../config-error.ts";
import type { Word } from "../syntax/jvm-flags.ts";
import { flagFileOf } from "./launch-variables.ts";
import { COMPUTED_PART, GAP, UNKNOWN, type ShellVariables } from "./shell-variables.ts";

/** The start of a flag whose name is certain, whatever follows: `-Xmx` or `-Dname=`. */
const NAMED = /^-(?!XX:VMOptionsFile)(?:[^D\0]|D[^=\0]+=)/u;

/** A computed part in place of a flag, or of its name. */
const COMPUTED_FLAG = String.raw`(?:(?:-|-D[\w.-]*)\0*)?${COMPUTED_PART}`;

/** A part, among those that only a shell knows, that may stand for whole flags or for a name. */
const ANY_FLAGS = new RegExp(
  String.raw`(?:^|${GAP})\0*(?:${COMPUTED_FLAG}|@|-XX:VMOptionsFile=)|^-D[\w.-]*\0`,
  "u",
);

/** The options whose value is the next word: Java's, and `-name` of `kafka-run-class.sh`. */
const TAKES_VALUE = /^(?:-cp|-classpath|-p|-name|--[\w-]+)$/u;

const PROPERTY_NAME = /(?:zookeeper|ensemble|javax?|jdk|com)\.[\w.-]{1,200}(?==)/gu;

/** Returns an error for each command of a script that may set any flag. */
export function findUnclearCommands({ unclear }: Pick<ShellVariables, "unclear">): ConfigError[] {
  return unclear.map(({ command, file }) => {
    const expected = `plain assignments, because '${command}' may set security flags`;
    return new ConfigError({ file, expected });
  });
}

/**
 * Returns an error for each variable or file whose flags are unclear. No error quotes a word,
 * which may be a part of a password.
 *
 * @param words - with those of the flag files that exist.
 * @param isSecurity - whether the property of this name is a security setting.
 */
export function findUnclearFlags(
  words: readonly Word[],
  isSecurity: (key: string) => boolean,
): ConfigError[] {
  return [...Map.groupBy(words, ({ origin }) => origin)].flatMap(([file, own]) => {
    const texts = own.map(({ word }) => word);
    const expected = findComputed(texts) ?? findAbsentFile(texts) ?? findGarbled(texts, isSecurity);
    return expected === null ? [] : new ConfigError({ file, expected });
  });
}

/** Whether a computed part of a word may be any flag. */
export function isComputedFlag(word: string): boolean {
  return word.includes(UNKNOWN) && !NAMED.test(word) && ANY_FLAGS.test(word);
}

function findComputed(words: readonly string[]): string | null {
  return words.some(isComputedFlag)
    ? "a plain assignment, because a part that needs a shell may hold security flags"
    : null;
}

function findAbsentFile(words: readonly string[]): string | null {
  const file = words.map(flagFileOf).find((path) => path !== undefined);
  if (file === undefined) return null;
  // Any other word may be the rest of a password that has a space.
  return `the file of flags ${file.startsWith("/") ? `'${file}'` : "after '@'"} to exist`;
}

/** Java would not start with a word that is no flag, such as one in quotes. */
function findGarbled(
  words: readonly string[],
  isSecurity: (key: string) => boolean,
): string | null {
  const isStray = (word: string, index: number): boolean =>
    !/^(?:-[^d]|-d[^.]*$|\0)/u.test(word) && !TAKES_VALUE.test(words[index - 1] ?? "");
  const at = words.findIndex(isStray);
  const key = at < 0 ? undefined : words.join(" ").match(PROPERTY_NAME)?.find(isSecurity);
  if (key === undefined) return null;
  const flags = `flags such as -D${key}=VALUE, without quotes or spaces in them`;
  return `${flags}; word ${at + 1} is not a flag`;
}
