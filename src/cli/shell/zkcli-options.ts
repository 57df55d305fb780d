/**
 * Translates the options of zkCli, which have one hyphen and a word, into those of `ensemble
 * shell`. Only options before the command belong to the shell.
 */
import { ACCESS_OPTIONS_WITH_VALUE, ZKCLI_OPTION } from "../shared/access/access-options.ts";

/** A hidden option that stands for `-zk-tls-config-file` of Kafka's `zookeeper-shell`. */
export const KAFKA_TLS_OPTION = "--zk-tls-config-file";

/** Options of `ensemble shell` whose value is the next word. */
const withValue = [
  "-s",
  "--server",
  "-t",
  "--timeout",
  "--session-timeout",
  "--color",
  ...ACCESS_OPTIONS_WITH_VALUE,
];

/** Returns the words after `ensemble shell`, with zkCli's options replaced. */
export function translateOptions(words: readonly string[]): string[] {
  // Kafka's shell, which begins with `-server`, takes its option also after the command.
  const at = words[0] === "-server" ? words.indexOf(KAFKA_TLS_OPTION.slice(1)) : -1;
  if (at < 0) return translateLeading(words);
  // Without a file, the empty word gets an error, where the option would take the next one.
  return [KAFKA_TLS_OPTION, words[at + 1] ?? "", ...translateLeading(words.toSpliced(at, 2))];
}

function translateLeading(words: readonly string[]): string[] {
  const [first, value, ...rest] = words;
  if (first?.startsWith("-") !== true) return [...words];
  switch (first) {
    case "-server":
      return [ZKCLI_OPTION, ...withNext("--server", value), ...translateLeading(rest)];
    case "-timeout":
      // In zkCli this is both the session timeout and the time limit for connecting.
      return [
        ...withNext("--timeout", value),
        ...withNext("--session-timeout", value),
        ...translateLeading(rest),
      ];
    case "-waitforconnection":
      // This shell always waits for a connection.
      return translateLeading(words.slice(1));
    case "-client-configuration":
      return [...withNext("--client-configuration", value), ...translateLeading(rest)];
    default: {
      const count = withValue.includes(first) ? 2 : 1;
      return [...words.slice(0, count), ...translateLeading(words.slice(count))];
    }
  }
}

function withNext(option: string, value: string | undefined): string[] {
  return value === undefined ? [option] : [option, value];
}
