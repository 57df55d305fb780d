/**
 * Translates the options of zkCli, which have one hyphen and a word, into those of `ensemble
 * shell`. Only options before the command belong to the shell.
 */
import { ACCESS_OPTIONS_WITH_VALUE } from "../shared/access/access-options.ts";

/** A hidden option that stands for `-server`: the caller expects zkCli and its exit codes. */
export const ZKCLI_OPTION = "--zkcli";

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
  const [first, value, ...rest] = words;
  if (first?.startsWith("-") !== true) return [...words];
  switch (first) {
    case "-server":
      return [ZKCLI_OPTION, ...withNext("--server", value), ...translateOptions(rest)];
    case "-timeout":
      // In zkCli this is both the session timeout and the time limit for connecting.
      return [
        ...withNext("--timeout", value),
        ...withNext("--session-timeout", value),
        ...translateOptions(rest),
      ];
    case "-waitforconnection":
      // This shell always waits for a connection.
      return translateOptions(words.slice(1));
    case "-client-configuration":
      return [...withNext("--client-configuration", value), ...translateOptions(rest)];
    default: {
      const count = withValue.includes(first) ? 2 : 1;
      return [...words.slice(0, count), ...translateOptions(words.slice(count))];
    }
  }
}

function withNext(option: string, value: string | undefined): string[] {
  return value === undefined ? [option] : [option, value];
}
