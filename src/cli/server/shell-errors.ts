/**
 * Finds the errors after which bash carries on, and a script so loses flags. An exit status cannot
 * tell them from a false condition, but bash's own messages can. They may quote a password, so only
 * their place and their kind are passed on.
 */
import { ConfigError } from "../../config/index.ts";
import { UNGUARDED, WATCH_SUBSHELLS } from "./failed-substitutions.ts";

/**
 * Shell code that reports each command that fails outside of a condition. It has its own copy of
 * standard error, because `$(function 2>&1)` would capture the report. `export A=$(<file)` has no
 * status that a guard could test. The last argument of `_ensemble_before` preserves `$_`. An empty
 * line marks the start of another command.
 */
export const REPORT_FAILURES = `exec 97>&2; set -ET
${WATCH_SUBSHELLS}
_ensemble_unguarded() { echo "$1: line $2: ${UNGUARDED}" >&97; }
_ensemble_before() {
  [[ $BASH_COMMAND == "\${_ensemble_command-}" ]] || echo >&97
  _ensemble_command=$BASH_COMMAND
  _ensemble_step "\${@:2:$# - 2}"
  case \${BASH_COMMAND%% *} in export | declare | local | readonly)
    [[ $BASH_COMMAND != *'$(<'* ]] || _ensemble_unguarded "\${BASH_SOURCE[1]-}" "$1"
  esac
}
trap '_ensemble_before "$LINENO" "\${PIPESTATUS[@]}" "$_"' DEBUG
trap '_ensemble_report ERR "\${PIPESTATUS[@]}"; \
  _ensemble_unguarded "\${BASH_SOURCE[0]-}" "$LINENO"' ERR`;

/** Keeps the messages of bash in English. */
export const UNTRANSLATED = { LANGUAGE: "C" } as const;

const MESSAGE = /^([^/]*\/.*?): (?:[a-z ]+: )?line (\d+): (.*)/su;

/** Other messages, such as a refused `ulimit`, lose no flags. */
const KINDS = [
  { pattern: /^(?:\uFEFF|\$'\\357\\273\\277)/u, expected: "a script without a byte order mark" },
  { pattern: /cannot execute binary file/u, expected: "scripts in UTF-8" },
  { pattern: /^unexpected EOF|here-document at line/u, expected: "a closing quote or delimiter" },
  { pattern: /syntax error|bad substitution/u, expected: "valid shell syntax" },
  { pattern: /(?:readonly|unbound) variable$/u, expected: "a variable that is set and writable" },
  {
    pattern: /not a valid identifier$/u,
    expected: 'NAME="VALUE", with the quotes and without spaces around "="',
  },
  {
    pattern: /(?:command not found|No such file or directory|Permission denied|is a directory)$/iu,
    expected: 'a command or file that is accessible, or NAME="VALUE" without spaces around "="',
    mayBeGuarded: true,
  },
];

/** @param stderr - of a shell that has run `REPORT_FAILURES`, and then the scripts. */
export function findShellErrors(stderr: string): ConfigError[] {
  const messages = stderr.split("\n").filter((message) => !message.startsWith("+"));
  return messages.flatMap((message, index) => {
    const [, file = "", line = "", text = ""] = MESSAGE.exec(message) ?? [];
    const kind = KINDS.find(({ pattern }) => pattern.test(text));
    if (kind === undefined) return [];
    // Bash reports a failed redirection of a loop or a group with the line of an earlier command.
    const next = messages[index + 1] ?? "";
    const isReported =
      stderr.includes(`${file}: line ${line}: ${UNGUARDED}`) ||
      (next.startsWith(`${file}: line `) && next.endsWith(UNGUARDED));
    const isGuarded = kind.mayBeGuarded === true && !isReported;
    return isGuarded ? [] : new ConfigError({ file, line: Number(line), expected: kind.expected });
  });
}
