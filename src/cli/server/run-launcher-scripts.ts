/**
 * Runs `zookeeper-env.sh` and `java.env` for a server that `zkServer.sh` has started. The start and
 * each reload use this one evaluation, so a reload finds the flags that a restart would.
 */
import { realpathSync } from "node:fs";
import { join, resolve } from "node:path";
import { ConfigError, ENV_SCRIPTS, type LauncherResult } from "../../config/index.ts";
import { pathExists } from "../../system/files/index.ts";
import type { Environment } from "../../system/index.ts";
import { readProgramOutput } from "../shell/run-program.ts";
import { UNWATCH, takeFailedSubstitutions } from "./failed-substitutions.ts";
import { REPORT_FAILURES, UNTRANSLATED, findShellErrors } from "./shell-errors.ts";

/** How long the scripts may take when a program starts. */
export const SCRIPTS_AT_START_MS = 60_000;

/** Prints each variable with a NUL after it, an array also as `NAME[*]`, and then one more NUL. */
const PRINT_VARIABLES = `(
  ${UNWATCH}; set +eu; unset IFS
  set -f
  for _name in $(compgen -v; compgen -A arrayvar -S '[*]'); do
    printf '%s=%s\\0' "$_name" "\${!_name}"
  done
  printf '\\0'
)`;

/** Not in a function, where `declare` would make a variable local. */
const STEPS = [
  // A script that reads its input would otherwise wait.
  "exec </dev/null",
  REPORT_FAILURES,
  PRINT_VARIABLES,
  ...ENV_SCRIPTS.flatMap((name) => [
    `[[ ! -f $ZOOCFGDIR/${name} ]] || . "$ZOOCFGDIR/${name}" >/dev/null`,
    PRINT_VARIABLES,
  ]),
];

const BASH_VARIABLE = /^(?:BASH|_$)/u;

/**
 * Returns undefined if neither `zkServer.sh` nor `zkCli.sh` has started this process.
 *
 * @throws ConfigError if the scripts do not run to their end in time.
 */
export async function runLauncherScripts(
  env: Environment,
  timeoutMs: number,
): Promise<LauncherResult | undefined> {
  const {
    ENSEMBLE_LAUNCHER: launcher,
    ENSEMBLE_LAUNCHER_SHELL: shell = "bash",
    ENSEMBLE_LAUNCHER_SETUP: setup = "",
    ...rest
  } = env;
  if (launcher === undefined) return undefined;
  // The arguments of a process are public, and `setup` may hold passwords.
  const code = ['eval "$ENSEMBLE_LAUNCHER_SETUP"', "unset ENSEMBLE_LAUNCHER_SETUP", ...STEPS];
  // Below sshd, `bash -c` would first run ~/.bashrc, which the launcher does not.
  const words = [shell, "--norc", "-c", code.join("\n"), launcher];
  const { output, stderr, failure } = await readProgramOutput(words, {
    env: { ...rest, ...UNTRANSLATED, ENSEMBLE_LAUNCHER_SETUP: setup },
    timeoutMs,
  });
  const states = output.split("\0\0").slice(0, -1).map(parseVariables);
  const [given] = states;
  const { failures, messages } = takeFailedSubstitutions(stderr, given?.["PWD"] ?? "");
  const errors = findShellErrors(messages);
  if (
    failure !== null ||
    given?.["ZOOCFGDIR"] === undefined ||
    states.length <= ENV_SCRIPTS.length
  ) {
    const why = failure ?? "one of them exits";
    const expected = `${ENV_SCRIPTS.join(" and ")} to finish within ${timeoutMs} ms (${why})`;
    throw errors[0] ?? new ConfigError({ file: launcher, expected });
  }
  return { given, errors, failures, ...compareStates(states), ...besideLauncher(given) };
}

type State = Readonly<Record<string, string>>;

function parseVariables(text: string): State {
  const entries = text.split("\0").map((entry) => {
    const at = entry.indexOf("=");
    return [entry.slice(0, at), entry.slice(at + 1)] as const;
  });
  return Object.fromEntries(entries.filter(([name]) => !BASH_VARIABLE.test(name)));
}

/** @param states - the variables before the first script, and after each one. */
function compareStates(
  states: readonly State[],
): Pick<LauncherResult, "assigned" | "scripts" | "hasRun"> {
  const assigned = new Map<string, { value: string; file: string }>();
  const scripts = ENV_SCRIPTS.map((script, index) => {
    const { [index]: before = {}, [index + 1]: after = {} } = states;
    const file = resolve(before["PWD"] ?? "", before["ZOOCFGDIR"] ?? "", script);
    for (const name of Object.keys({ ...before, ...after })) {
      if (after[name] !== before[name]) assigned.set(name, { value: after[name] ?? "", file });
    }
    return file;
  });
  const common = assigned.get("JVMFLAGS");
  // As in ZooKeeper, a script's JVMFLAGS override the caller's SERVER_JVMFLAGS.
  if (common !== undefined && !assigned.has("SERVER_JVMFLAGS")) {
    assigned.set("SERVER_JVMFLAGS", { ...common, value: states[0]?.["SERVER_JVMFLAGS"] ?? "" });
  }
  const realPathOf = (file: string): string => (pathExists(file) ? realpathSync(file) : file);
  const realPaths = scripts.map(realPathOf);
  return { assigned, scripts, hasRun: (file) => realPaths.includes(realPathOf(file)) };
}

function besideLauncher({ ZOOBINDIR = "" }: State): Pick<LauncherResult, "skipped"> {
  return { skipped: [join(ZOOBINDIR, "zkEnv.sh"), join(ZOOBINDIR, "../libexec/zkEnv.sh")] };
}
