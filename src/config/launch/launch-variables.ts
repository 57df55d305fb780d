/** The variables from which Java and the launchers of ZooKeeper take flags. */
import type { ReadTextFile } from "../read-text-file.ts";
import { splitWords, type Word } from "../syntax/jvm-flags.ts";

export type Variables = Readonly<Record<string, string | undefined>>;

/** Java puts these before its command line, and `JAVA_LAST` after it. */
export const JAVA_FIRST: readonly string[] = ["JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"];
export const JAVA_LAST = "_JAVA_OPTIONS";

/** Those of `kafka-run-class.sh`, which starts both Kafka's ZooKeeper and its shell. */
const KAFKA_VARIABLES: readonly string[] = [
  ...["KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_GC_LOG_OPTS", "KAFKA_JMX_OPTS"],
  ...["KAFKA_LOG4J_OPTS", "KAFKA_OPTS"],
];

/** A later one wins: Debian's, Kafka's and Confluent's, those of `zkServer.sh`, and Ensemble's. */
export const LAUNCHER_VARIABLES: readonly string[] = [
  ...["JAVA_OPTS", ...KAFKA_VARIABLES, "EXTRA_ARGS"],
  ...["ZK_SERVER_HEAP", "JMXPORT", "JMX_PORT", "ZOO_DATADIR_AUTOCREATE_DISABLE"],
  ...["SERVER_JVMFLAGS", "JVMFLAGS", "ENSEMBLE_RUN_ALONE"],
];

/** All that a server reads. A later one wins. */
export const SERVER_VARIABLES: readonly string[] = [
  ...JAVA_FIRST,
  ...LAUNCHER_VARIABLES,
  JAVA_LAST,
];

/** All that the shell reads in place of `zkCli.sh` or `zookeeper-shell`. A later one wins. */
export const CLIENT_VARIABLES: readonly string[] = [
  ...[...JAVA_FIRST, ...KAFKA_VARIABLES],
  ...["CLIENT_JVMFLAGS", "JVMFLAGS", JAVA_LAST],
];

/** Whether Java itself reads a variable, and splits it by its own rules. */
export function isOfJava(name: string): boolean {
  return name === JAVA_LAST || JAVA_FIRST.includes(name);
}

/** Variables from whose value a launcher makes a flag. */
const DERIVED_FLAGS: Readonly<Record<string, (value: string) => string>> = {
  ZK_SERVER_HEAP: (value) => `-Xmx${value}m`,
  JMXPORT: (value) => `-Dcom.sun.management.jmxremote.port=${value}`,
  JMX_PORT: (value) => `-Dcom.sun.management.jmxremote.port=${value}`,
  ZOO_DATADIR_AUTOCREATE_DISABLE: () => "-Dzookeeper.datadir.autocreate=false",
  ENSEMBLE_RUN_ALONE: (value) => `-Dzookeeper.ensemble.runAlone=${value}`,
};

/** Returns the flags that Java gets from a variable. */
export function wordsOfVariable(name: string, value: string | undefined, origin = name): Word[] {
  if (value === undefined || value === "") return [];
  if (isOfJava(name)) return splitAsJava(value, origin);
  return splitWords(DERIVED_FLAGS[name]?.(value) ?? value, origin);
}

/** Returns the path in `@file` or `-XX:VMOptionsFile=file`. */
export function flagFileOf(word: string): string | undefined {
  return /^(?:@|-XX:VMOptionsFile=)([^@\0][^\0]*)$/su.exec(word)?.[1];
}

/** Replaces `@file` and `-XX:VMOptionsFile=file` by the flags in that file, if it exists. */
export function withFlagFiles(words: readonly Word[], readFile: ReadTextFile): Word[] {
  return words.flatMap((one) => {
    const file = flagFileOf(one.word);
    const text = file === undefined ? null : readFile(file);
    return file === undefined || text === null ? one : splitAsJava(text, file, true);
  });
}

/** Unlike a launcher, Java removes quotes. */
function splitAsJava(text: string, origin: string, hasComments = false): Word[] {
  const words: Word[] = [];
  let word: string | null = null;
  for (let at = 0; at <= text.length; at++) {
    const char = text[at] ?? " ";
    const closing = char === '"' || char === "'" ? text.indexOf(char, at + 1) : -1;
    if (closing >= 0) {
      word = (word ?? "") + text.slice(at + 1, closing);
      at = closing;
    } else if (char.trim() === "") {
      if (word !== null) words.push({ word, origin });
      word = null;
    } else if (char === "#" && hasComments && word === null) {
      while (at < text.length && text[at] !== "\n" && text[at] !== "\r") at++;
    } else word = (word ?? "") + char;
  }
  return words;
}
