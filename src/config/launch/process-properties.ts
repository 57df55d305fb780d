/** Works out the system properties of a Java process. */
import { resolve } from "node:path";
import { readTextFile } from "../read-text-file.ts";
import { sortWords, type Word } from "../syntax/jvm-flags.ts";
import { JAVA_FIRST, JAVA_LAST, withFlagFiles, wordsOfVariable } from "./launch-variables.ts";
import type { Variables } from "./launch-variables.ts";

export interface JavaProcess {
  /** The arguments before the main class. */
  readonly flags: readonly string[];
  readonly env: Variables;
  readonly folder: string;
}

/** @throws ConfigError if a file with flags cannot be read. */
export function propertiesOfProcess({ flags, env, folder }: JavaProcess): Map<string, string> {
  const inEnv = (name: string): Word[] => wordsOfVariable(name, env[name]);
  const own = flags.map((word) => ({ word, origin: "" }));
  const all = [...JAVA_FIRST.flatMap(inEnv), ...own, ...inEnv(JAVA_LAST)];
  const { properties } = sortWords(
    withFlagFiles(all, (file) => readTextFile(resolve(folder, file))),
  );
  return new Map(properties.map(({ key, value }) => [key, value]));
}
