/**
 * Finds the command substitutions that fail. Bash drops their status in `export A=$(command)`, and
 * that of all but the last command of a pipeline, so each subshell reports on itself.
 */
import { resolve } from "node:path";
import type { FailedSubstitution } from "../../config/index.ts";

/** Ends the line with which the trap on `ERR` reports any failure. */
export const UNGUARDED = "failed without a guard";

/** A line that is neither that one, nor a trace of `set -x`. */
const MESSAGE = new RegExp(`^(?!\\+|.*${UNGUARDED}$).`, "mu");

/** These enclose a report, and separate its fields. */
const RECORD = "\x1e";
const FIELD = "\x1f";

/**
 * Shell functions for traps: `_ensemble_step STATUS...` runs before each command, and
 * `_ensemble_report EVENT STATUS...` after a failure. The statuses are those of the last pipeline.
 */
export const WATCH_SUBSHELLS = `_ensemble_level=0
_ensemble_step() {
  if ((_ensemble_level != BASH_SUBSHELL)); then
    _ensemble_level=$BASH_SUBSHELL _ensemble_opening=$BASH_COMMAND
    _ensemble_script=\${BASH_SOURCE[2]-}
    ((_ensemble_level > 1)) || _ensemble_report BEGIN
    trap '_ensemble_report END "\${PIPESTATUS[@]}"' EXIT RETURN
  elif (($# > 1)); then
    _ensemble_report END "$@"
  fi
  [[ $BASH_COMMAND != 'exit '[1-9]* ]] || _ensemble_report ERR 1
}
_ensemble_report() {
  ((_ensemble_level > 0)) || return 0
  local IFS=${FIELD}
  set -- "$_ensemble_script" "$_ensemble_opening" "$BASH_COMMAND" "$@"
  printf '${RECORD}%s${RECORD}' "$*" >&97
}`;

/** Shell code that ends the watch in a subshell. */
export const UNWATCH = "trap - DEBUG EXIT RETURN; unset _ensemble_{command,level,opening,script}";

/** For these, the status 1 is an answer. */
const ASKS =
  /^(?:\( |\w+=\S* +)*(?:\S*\/)?(?:[ef]?grep|test|which|command -v|type|\[\[?|\(\()(?!\w)/u;

/** A script that hides a command's errors expects them. */
const IS_SILENCED = /[2&]> ?\/dev\/null|> ?\/dev\/null 2>&1/u;

/** Success, and SIGPIPE after a reader such as `head` has had enough. */
const FINE_IN_PIPELINE: readonly string[] = ["0", "141"];

/**
 * Takes the reports out of the standard error of a shell that has run `WATCH_SUBSHELLS`.
 *
 * @param folder - the shell's working directory.
 */
export function takeFailedSubstitutions(
  stderr: string,
  folder: string,
): { readonly failures: FailedSubstitution[]; readonly messages: string } {
  const failures: FailedSubstitution[] = [];
  let messages = "";
  let hasMessage = false;
  for (const [index, part] of stderr.split(RECORD).entries()) {
    if (index % 2 === 0) {
      messages += part;
      hasMessage ||= MESSAGE.test(part);
      continue;
    }
    const [script = "", opening = "", command = "", event, ...statuses] = part.split(FIELD);
    if (event === "BEGIN") hasMessage = false;
    // Bash does not name a pipeline's commands, so only a message tells a failure from an answer.
    const hasFailed =
      statuses.length > 1
        ? hasMessage && statuses.some((status) => !FINE_IN_PIPELINE.includes(status))
        : event === "ERR" && !isExpected(command, statuses[0]);
    if (hasFailed) failures.push({ file: resolve(folder, script), opening });
  }
  return { failures, messages };
}

function isExpected(command: string, status: string | undefined): boolean {
  return (status === "1" && ASKS.test(command)) || IS_SILENCED.test(command);
}
