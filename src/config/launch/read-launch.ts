/**
 * Collects the Java flags that ZooKeeper would get besides its file: from the variables of Java and
 * of the launchers, and from the scripts that launchers read. What looks like a setting but cannot
 * be applied is passed on as `unapplied`, so that it is named.
 */
import { dirname, join, resolve } from "node:path";
import { ConfigError } from "../config-error.ts";
import type { ConfigSource, UnappliedProperty } from "../config-source.ts";
import { generalWarning, type ConfigWarning } from "../config-warning.ts";
import { readTextFile } from "../read-text-file.ts";
import type { ReadTextFile } from "../read-text-file.ts";
import { commandLineWords, isPlainOrigin, sortWords, type Word } from "../syntax/jvm-flags.ts";
import type { Property } from "../syntax/properties.ts";
import { JAVA_FIRST, JAVA_LAST, LAUNCHER_VARIABLES } from "./launch-variables.ts";
import { withFlagFiles, wordsOfVariable } from "./launch-variables.ts";
import { ShellVariables, UNKNOWN } from "./shell-variables.ts";
import { UNIT_VARIABLES_FILE, readUnitVariables } from "./unit-variables.ts";

export type Variables = Readonly<Record<string, string | undefined>>;

const READ: readonly string[] = [...JAVA_FIRST, ...LAUNCHER_VARIABLES, JAVA_LAST];
const OWN_FOLDER = /^\$\{?ZOOCFGDIR\}?\//u;
const NEEDS_SHELL = "its value needs shell evaluation, which Ensemble does not perform";

/**
 * @param file - the server's configuration file.
 * @param commandLine - the text after each `-D` of the server's own command.
 * @throws ConfigError if a file that an earlier call added to `filesRead` has become unreadable.
 */
export function readLaunch(
  file: string,
  env: Variables,
  commandLine: readonly string[] = [],
  { readFile = readTextFile, filesRead = new Set<string>() } = {},
): ConfigSource {
  const warnings: ConfigWarning[] = [];
  const readIfAble: ReadTextFile = (path) => {
    try {
      const text = readFile(path, "properties");
      if (text !== null) filesRead.add(path);
      return text;
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      // In a service, systemd has already read this file as root.
      if (path === UNIT_VARIABLES_FILE && env["INVOCATION_ID"] !== undefined) return null;
      if (filesRead.has(path)) throw error;
      warnings.push(generalWarning("no_effect", `${error.message}: its flags have no effect`));
      return null;
    }
  };
  const unit = readUnitVariables(resolve(file), readIfAble);
  const inherited = { ...unit, ...env };
  const { assigned, commands } = followScripts(resolve(file), inherited, readIfAble, warnings);
  const inEnv = (name: string): Word[] => [
    ...wordsOfVariable(name, unit[name], `${UNIT_VARIABLES_FILE}: ${name}`),
    ...wordsOfVariable(name, env[name]),
  ];
  const inScripts = (name: string): Word[] => {
    const { value, file: script = "" } = assigned.get(name) ?? {};
    return wordsOfVariable(name, value, `${script}: ${name}`);
  };
  // The service's environment overrides the scripts, which may be stale.
  const all = [...JAVA_FIRST.flatMap(inEnv), ...READ.flatMap(inScripts)];
  all.push(...[...LAUNCHER_VARIABLES, JAVA_LAST].flatMap(inEnv));
  const words = withFlagFiles(all, readIfAble);
  const unresolved = words.filter(({ word }) => word.includes(UNKNOWN));
  for (const origin of new Set(unresolved.map((one) => one.origin))) {
    warnings.push(generalWarning("launcher", `${origin}: a part has no effect: ${NEEDS_SHELL}`));
  }
  const certain = words.filter(({ word }) => !word.includes(UNKNOWN));
  const { properties, unusedFlags } = sortWords([...certain, ...commandLineWords(commandLine)]);
  const last = new Map(properties.map((property) => [property.key, property]));
  const counts = (one: Property): boolean => last.get(one.key) === one || isPlainOrigin(one.origin);
  const ofScripts = [...assigned].filter(([name]) => !READ.includes(name));
  const unapplied = [
    ...unresolved.flatMap(({ word, origin }) => findProperties(word, origin, NEEDS_SHELL, true)),
    ...commands.flatMap(({ text, file: script }) => {
      return text.includes("CLIENT_") ? [] : findProperties(text, script, NEEDS_SHELL, true);
    }),
    ...properties.filter((one) => !counts(one)),
    ...findStrayProperties(inherited, READ),
    ...ofScripts.flatMap(([name, { value, file: script }]) => {
      return findStrayProperties({ [name]: value }, [], `${script}: `);
    }),
    ...findHomeLogins(env, readIfAble),
  ];
  return { properties: properties.filter(counts), unusedFlags, unapplied, warnings };
}

/** Returns the properties in all variables but those that are `read`. */
export function findStrayProperties(
  variables: Variables,
  read: readonly string[],
  place = "",
): UnappliedProperty[] {
  return Object.entries(variables).flatMap(([name, value = ""]) => {
    if (read.includes(name) || name.includes("CLIENT_")) return [];
    return findProperties(value, place + name, "this server does not read that variable", false);
  });
}

function findProperties(text: string, origin: string, why: string, isMeant: boolean) {
  return Array.from(text.matchAll(/-D([\w.-]+)(?:=([^\s\0"']*))?/gu), (match) => {
    const [, key = "", value = ""] = match;
    return { key, value, line: 0, origin, why, isMeant };
  });
}

/** Follows the scripts of `zkEnv.sh` and of Debian's service. Returns what they set. */
function followScripts(
  file: string,
  env: Variables,
  readFile: ReadTextFile,
  warnings: ConfigWarning[],
): Pick<ShellVariables, "assigned" | "commands"> {
  const folder = dirname(file);
  const scripts = [
    join(folder, "environment"),
    ...(file.startsWith("/etc/zookeeper/") ? ["/etc/default/zookeeper"] : []),
    ...[join(folder, "zookeeper-env.sh"), join(folder, "java.env")],
  ];
  const shell = new ShellVariables((name) => {
    if (name === "ZOOCFGDIR") return folder;
    return env[name] ?? (READ.includes(name) ? "" : undefined);
  });
  for (const script of scripts) {
    for (const other of shell.follow(readFile(script) ?? "", script)) {
      const message = `${script}: includes ${other}, whose flags have no effect`;
      warnings.push(generalWarning("no_effect", message));
      const path = resolve(folder, other.replaceAll(/["']/gu, "").replace(OWN_FOLDER, ""));
      const lines = (readFile(path) ?? "").split("\n").filter((line) => !/^\s*#/u.test(line));
      for (const text of lines) shell.commands.push({ text, file: path });
    }
  }
  return shell;
}

/** Java takes the JAAS file in the home directory if no property names one. */
function findHomeLogins({ HOME }: Variables, readFile: ReadTextFile): UnappliedProperty[] {
  if (HOME === undefined) return [];
  const file = join(HOME, ".java.login.config");
  if (!/\b(?:Quorum)?Server\s*\{/u.test(readFile(file) ?? "")) return [];
  const why = "Ensemble reads only an explicitly configured JAAS file";
  return [{ key: "java.security.auth.login.config", value: file, line: 0, origin: file, why }];
}
