/** Finds what the shell scripts of ZooKeeper's launchers set. */
import { dirname, join, resolve } from "node:path";
import { ConfigError } from "../config-error.ts";
import type { ReadTextFile } from "../read-text-file.ts";
import { mayProtect } from "../syntax/find-setting.ts";
import { findLostFlags, type FailedSubstitution, type FlagUse } from "./failed-commands.ts";
import { SERVER_VARIABLES, flagFileOf, isOfJava, type Variables } from "./launch-variables.ts";
import { findCarriageReturn } from "./script-mistakes.ts";
import { ShellVariables } from "./shell-variables.ts";
import { hasOnlyAssignments, parseUnitVariables } from "./unit-variables.ts";

/** The scripts that `zkEnv.sh` reads from `ZOOCFGDIR`, in its order. */
export const ENV_SCRIPTS: readonly string[] = ["zookeeper-env.sh", "java.env"];

const OF_SERVER: FlagUse = { variables: SERVER_VARIABLES, isSecurity: mayProtect };

/** The effect of some scripts that one shell reads. */
export interface ScriptEffects extends Pick<
  ShellVariables,
  "assigned" | "commands" | "includes" | "unclear" | "errors" | "warnings"
> {
  /** Why `commands` have no effect, unless it is that they need a shell. */
  readonly whySkipped?: string;
}

/** The result of `ENV_SCRIPTS` in the shell of `zkServer.sh`. `NAME[*]` holds a whole array. */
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
    const shell = new ShellVariables(inherited, (path) => {
      const text = readFile(path);
      return text !== null && others.includes(path) ? asScript(path, text) : text;
    });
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

/**
 * A file for a shell or for systemd means what it does to systemd, if only that accepts it and no
 * value relies on a shell.
 */
function asScript(file: string, text: string): string {
  const trial = new ShellVariables(
    () => undefined,
    (path) => (path === file ? text : ""),
  );
  trial.follow(file);
  if (trial.errors.length === 0 || !hasOnlyAssignments(text)) return text;
  const variables = parseUnitVariables(text);
  if (reliesOnShell(variables)) return text;
  return Object.entries(variables)
    .map(([name, value]) => `${name}="${value.replaceAll(/["$\\`]/gu, "\\$&")}"`)
    .join("\n");
}

/** A `$` inside a word may be part of a password, unless it names one of the `variables`. */
function reliesOnShell(variables: Readonly<Record<string, string>>): boolean {
  const names = Object.keys(variables).join("|");
  const expansion = new RegExp(String.raw`(?:^|\s)[$\x60]|\$[({]|\$(?:${names})\b|=\x60`, "u");
  return Object.values(variables).some((value) => expansion.test(value));
}

/** Returns the errors by which a run of the launcher's scripts may have lost flags. */
export function findLauncherErrors(
  launcher: LauncherResult,
  use: FlagUse,
  readFile: ReadTextFile,
): ConfigError[] {
  // The shell carries on after a script that it cannot read, but `readFile` reports it.
  const lineEnds = launcher.scripts.flatMap((file) =>
    findCarriageReturn(file, readFile(file) ?? ""),
  );
  return [
    ...lineEnds,
    ...launcher.errors,
    ...findLostFlags(launcher.failures, launcher, use, readFile),
    ...findCarriageReturnsInFlags(launcher, use),
    ...findArraysOfFlags(launcher, use),
  ];
}

function effectsOf(launcher: LauncherResult, readFile: ReadTextFile): ScriptEffects {
  const errors = findLauncherErrors(launcher, OF_SERVER, readFile);
  const commands = launcher.skipped.flatMap((file) => {
    const lines = (readFile(file) ?? "").split("\n");
    return lines.filter((line) => !/^\s*#/u.test(line)).map((text) => ({ text, file }));
  });
  const whySkipped = "Ensemble's zkServer.sh runs java.env, but not this script";
  const { assigned } = launcher;
  return { assigned, commands, includes: [], unclear: [], errors, warnings: [], whySkipped };
}

/** Finds those from a file that a script reads. Java splits its own variables at them. */
function findCarriageReturnsInFlags({ assigned }: LauncherResult, use: FlagUse): ConfigError[] {
  const names = use.variables.filter((name) => !isOfJava(name));
  return names.flatMap((key) => {
    const { value = "", file = "" } = assigned.get(key) ?? {};
    const expected = "flags without a carriage return, as from a file with CRLF line ends";
    return value.includes("\r") ? new ConfigError({ file, key, expected }) : [];
  });
}

/** Finds the security flags after the first element of an array, which `$NAME` leaves out. */
function findArraysOfFlags({ assigned }: LauncherResult, use: FlagUse): ConfigError[] {
  const mayBeSecurity = (word: string): boolean =>
    flagFileOf(word) !== undefined || use.isSecurity(/^-D([^=]*)/u.exec(word)?.[1] ?? "");
  return use.variables.flatMap((key) => {
    const wordsIn = (name: string): string[] => assigned.get(name)?.value.split(/\s+/u) ?? [];
    const applied = wordsIn(key);
    const lost = wordsIn(`${key}[*]`).filter((word) => !applied.includes(word));
    const { file = "" } = assigned.get(`${key}[*]`) ?? {};
    const expected = "one string of flags, because only the first element of an array applies";
    return lost.some(mayBeSecurity) ? new ConfigError({ file, key, expected }) : [];
  });
}
