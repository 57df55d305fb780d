/** Finds what the shell scripts of ZooKeeper's launchers set. */
import { dirname, join, resolve } from "node:path";
import { ConfigError } from "../config-error.ts";
import type { ReadTextFile } from "../read-text-file.ts";
import { findLostFlags, type FailedSubstitution } from "./failed-commands.ts";
import { LAUNCHER_VARIABLES, SERVER_VARIABLES, type Variables } from "./launch-variables.ts";
import { findCarriageReturn } from "./script-mistakes.ts";
import { ShellVariables } from "./shell-variables.ts";

/** The scripts that `zkEnv.sh` reads from `ZOOCFGDIR`, in its order. */
export const ENV_SCRIPTS: readonly string[] = ["zookeeper-env.sh", "java.env"];

/** The effect of some scripts that one shell reads. */
export interface ScriptEffects extends Pick<
  ShellVariables,
  "assigned" | "commands" | "includes" | "unclear" | "errors" | "warnings"
> {
  /** Why `commands` have no effect, unless it is that they need a shell. */
  readonly whySkipped?: string;
}

/** The result of `ENV_SCRIPTS` in the shell of `zkServer.sh`. */
export interface LauncherResult extends Pick<ScriptEffects, "assigned" | "errors"> {
  /** The variables before the scripts. */
  readonly given: Variables;
  readonly failures: readonly FailedSubstitution[];
  /** The paths of the scripts, which need not exist. */
  readonly scripts: readonly string[];
  /** Whether a path names one of them. */
  readonly hasRun: (file: string) => boolean;
  /** The scripts that only ZooKeeper's own launcher would run. */
  readonly skipped: readonly string[];
}

/**
 * Returns the effects of the scripts beside `file`, and then of those in the launcher's directory.
 *
 * @param file - the absolute path of the server's configuration.
 */
export function readScripts(
  file: string,
  env: Variables,
  readFile: ReadTextFile,
  launcher?: LauncherResult,
): ScriptEffects[] {
  const follow = (folder: string, others: readonly string[]): ScriptEffects => {
    const inherited = (name: string): string | undefined => {
      if (name === "ZOOCFGDIR") return folder;
      return env[name] ?? (SERVER_VARIABLES.includes(name) ? "" : undefined);
    };
    const shell = new ShellVariables(inherited, readFile);
    for (const script of [...others, ...ENV_SCRIPTS.map((name) => join(folder, name))]) {
      if (launcher?.hasRun(script) !== true) shell.follow(script);
    }
    return shell;
  };
  const folder = dirname(file);
  const ofDebian = file.startsWith("/etc/zookeeper/") ? ["/etc/default/zookeeper"] : [];
  const beside = follow(folder, [join(folder, "environment"), ...ofDebian]);
  if (launcher !== undefined) return [beside, effectsOf(launcher, readFile)];
  const { ZOOCFGDIR: named = "" } = env;
  const isSame = named === "" || resolve(named) === folder;
  return isSame ? [beside] : [beside, follow(resolve(named), [])];
}

function effectsOf(launcher: LauncherResult, readFile: ReadTextFile): ScriptEffects {
  // The shell carries on after a script that it cannot read, but `readFile` reports it.
  const lineEnds = launcher.scripts.flatMap((file) =>
    findCarriageReturn(file, readFile(file) ?? ""),
  );
  const errors = [
    ...lineEnds,
    ...launcher.errors,
    ...findLostFlags(launcher.failures, launcher, readFile),
    ...findCarriageReturnsInFlags(launcher),
  ];
  const commands = launcher.skipped.flatMap((file) => {
    const lines = (readFile(file) ?? "").split("\n");
    return lines.filter((line) => !/^\s*#/u.test(line)).map((text) => ({ text, file }));
  });
  const whySkipped = "Ensemble's zkServer.sh runs java.env, but not this script";
  const { assigned } = launcher;
  return { assigned, commands, includes: [], unclear: [], errors, warnings: [], whySkipped };
}

/** Finds those from a file that a script reads. Java splits its own variables at them. */
function findCarriageReturnsInFlags({ assigned }: LauncherResult): ConfigError[] {
  return LAUNCHER_VARIABLES.flatMap((key) => {
    const { value = "", file = "" } = assigned.get(key) ?? {};
    const expected = "flags without a carriage return, as from a file with CRLF line ends";
    return value.includes("\r") ? new ConfigError({ file, key, expected }) : [];
  });
}
