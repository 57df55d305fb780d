/**
 * Collects the Java flags that ZooKeeper would get besides its file: from the variables of Java and
 * of the launchers, and from the scripts that launchers read. What looks like a setting but cannot
 * be applied is passed on as `unapplied`, so that it is named.
 */
import { join, resolve } from "node:path";
import { ConfigError } from "../config-error.ts";
import type { ConfigSource, UnappliedProperty } from "../config-source.ts";
import { generalWarning, type ConfigWarning } from "../config-warning.ts";
import { readTextFile, type ReadTextFile } from "../read-text-file.ts";
import { mayProtect } from "../syntax/find-setting.ts";
import { commandLineWords, isPlainOrigin, sortWords, type Word } from "../syntax/jvm-flags.ts";
import type { Property } from "../syntax/properties.ts";
import { readScripts, type LauncherResult, type ScriptEffects } from "./launch-scripts.ts";
import { JAVA_FIRST, JAVA_LAST, LAUNCHER_VARIABLES, SERVER_VARIABLES } from "./launch-variables.ts";
import { withFlagFiles, wordsOfVariable, type Variables } from "./launch-variables.ts";
import { environmentFilesOf, ownService, type ListFolder } from "./service-files.ts";
import { GAP, UNKNOWN } from "./shell-variables.ts";
import { findUnclearCommands, findUnclearFlags } from "./unclear-flags.ts";
import { SERVICE, UNIT_VARIABLES_FILE, isOfUnit, parseUnitVariables } from "./unit-variables.ts";

export interface LaunchOptions {
  readonly readFile?: ReadTextFile;
  readonly listFolder?: ListFolder;
  /** Shared by the loads of one server, which must not lose a file that it has read before. */
  readonly filesRead?: Set<string>;
  /** Whether a server will use the flags, and so must know them all. @default false */
  readonly isServer?: boolean;
  /** Whether this process only checks, for a server that `ensemble.service` may start. */
  readonly isCheck?: boolean;
  /** Set if `zkServer.sh` has started this process. */
  readonly launcher?: LauncherResult | undefined;
}

const NEEDS_SHELL = "its value needs shell evaluation, which Ensemble does not perform";

/** Text that starts with an unknown part other than white space. */
const CONTINUES_UNKNOWN = new RegExp(`^(?!${UNKNOWN}*(?:${GAP}|$))${UNKNOWN}`, "u");

/**
 * @param file - the server's configuration file.
 * @param commandLine - the text after each `-D` of the server's own command.
 * @throws ConfigError if a server might lose a security setting.
 */
export function readLaunch(
  file: string,
  variables: Variables,
  commandLine: readonly string[] = [],
  options: LaunchOptions = {},
): ConfigSource {
  const { isServer = false, launcher } = options;
  const warnings: ConfigWarning[] = [];
  const readOptional = tolerantReader(options, warnings);
  const env = launcher === undefined ? variables : untouchedBy(launcher);
  const readSilently = tolerantReader({ ...options, filesRead: new Set() }, []);
  const passed = findPassedFiles(env, options, readSilently);
  const readPassed = options.isCheck === true ? readOptional : readSilently;
  const readOwn = isServer ? strictReader(options) : readOptional;
  const readNeeded: ReadTextFile = (path) => (passed.includes(path) ? readPassed : readOwn)(path);
  const unitText = isOfUnit(resolve(file), readOptional) ? readNeeded(UNIT_VARIABLES_FILE) : null;
  const unit = parseUnitVariables(unitText ?? "");
  const inherited = { ...unit, ...env };
  const scripts = readScripts(resolve(file), inherited, readNeeded, launcher);
  const inEnv = (name: string): Word[] => [
    ...wordsOfVariable(name, unit[name], `${UNIT_VARIABLES_FILE}: ${name}`),
    ...wordsOfVariable(name, env[name]),
  ];
  // The service's environment overrides the scripts, which may be stale.
  const early = withFlagFiles(
    [...JAVA_FIRST.flatMap(inEnv), ...scripts.flatMap(wordsOf)],
    readNeeded,
  );
  const late = withFlagFiles([...LAUNCHER_VARIABLES, JAVA_LAST].flatMap(inEnv), readNeeded);
  const words = [...early, ...late];
  const unclear = [
    ...scripts.flatMap(({ errors }) => errors),
    ...scripts.flatMap(findUnclearCommands),
    ...findUnclearFlags(words, mayProtect),
  ];
  if (isServer && unclear[0] !== undefined) throw unclear[0];
  warnings.push(...unclear.map(({ message }) => generalWarning("no_effect", message)));
  warnings.push(...scripts.flatMap((one) => one.warnings), ...warnOfShell(scripts, words));

  const doubtful = findDoubtfulProperties(scripts, words);
  const isCertain = ({ word }: Word): boolean => !word.includes(UNKNOWN);
  const direct = [...late.filter(isCertain), ...commandLineWords(commandLine)];
  const settled = early.filter((one) => isCertain(one) && !isContested(one, doubtful));
  const { properties, unusedFlags } = sortWords([...settled, ...direct]);
  const last = new Map(properties.map((property) => [property.key, property]));
  const counts = (one: Property): boolean => last.get(one.key) === one || isPlainOrigin(one.origin);
  const unapplied = [
    ...doubtful,
    ...properties.filter((one) => !counts(one)),
    ...findStrayProperties(inherited, SERVER_VARIABLES),
    ...scripts.flatMap(({ assigned }) => {
      return [...assigned].flatMap(([name, { value, file: script }]) => {
        return findStrayProperties({ [name]: value }, SERVER_VARIABLES, `${script}: `);
      });
    }),
    ...(launcher === undefined ? [] : findReplacedProperties(launcher, last)),
    // After a change of user, HOME may name a closed directory, which is worth no warning.
    ...findHomeLogins(env, tolerantReader(options, [])),
  ];
  return { properties: properties.filter(counts), unusedFlags, unapplied, warnings };
}

/** Returns the files whose variables the server gets from systemd, which reads them as root. */
function findPassedFiles(
  env: Variables,
  { isCheck = false, launcher, listFolder }: LaunchOptions,
  readFile: ReadTextFile,
): string[] {
  if (!isCheck && env["INVOCATION_ID"] === undefined) return [];
  // A service that runs zkServer.sh is not ours.
  const isOurs = launcher === undefined;
  const service = isCheck && isOurs ? SERVICE : ownService(readFile);
  const named = service === undefined ? [] : environmentFilesOf(service, readFile, listFolder);
  return isOurs ? [UNIT_VARIABLES_FILE, ...named] : named;
}

function strictReader({ readFile = readTextFile }: LaunchOptions): ReadTextFile {
  return (path) => readFile(path, "properties");
}

/** Returns a reader that only warns of a file that it has never been able to read. */
function tolerantReader(
  { readFile = readTextFile, filesRead = new Set(), isCheck = false }: LaunchOptions,
  warnings: ConfigWarning[],
): ReadTextFile {
  // A check only tolerates the files that systemd reads as root.
  const outcome = isCheck
    ? "this file was not checked; repeat the check as root"
    : "its flags have no effect";
  return (path) => {
    try {
      const text = readFile(path, "properties");
      if (text !== null) filesRead.add(path);
      return text;
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      if (filesRead.has(path)) throw error;
      warnings.push(generalWarning("no_effect", `${error.message}: ${outcome}`));
      return null;
    }
  };
}

/** Returns the variables of the launcher's caller that no script has changed. */
function untouchedBy({ given, assigned }: LauncherResult): Variables {
  return Object.fromEntries(Object.entries(given).filter(([name]) => !assigned.has(name)));
}

/** Returns the caller's properties that a script has dropped, as it would for ZooKeeper. */
function findReplacedProperties(
  { given, assigned }: LauncherResult,
  inForce: ReadonlyMap<string, Property>,
): UnappliedProperty[] {
  return [...assigned].flatMap(([name, { file }]) => {
    if (!SERVER_VARIABLES.includes(name)) return [];
    const found = findProperties(given[name] ?? "", name, `${file} replaces that variable`, false);
    return found.filter(({ key }) => !inForce.has(key));
  });
}

function wordsOf({ assigned }: ScriptEffects): Word[] {
  return SERVER_VARIABLES.flatMap((name) => {
    const { value, file = "" } = assigned.get(name) ?? {};
    return wordsOfVariable(name, value, `${file}: ${name}`);
  });
}

function warnOfShell(scripts: readonly ScriptEffects[], words: readonly Word[]): ConfigWarning[] {
  const unresolved = words.filter(({ word }) => word.includes(UNKNOWN));
  const origins = new Set(unresolved.map(({ origin }) => origin));
  return [
    ...scripts
      .flatMap(({ includes }) => includes)
      .map(({ path, file }) => `${file}: includes ${path}, whose flags have no effect`)
      .map((message) => generalWarning("no_effect", message)),
    ...Array.from(origins, (origin) => {
      return generalWarning("launcher", `${origin}: a part has no effect: ${NEEDS_SHELL}`);
    }),
  ];
}

/** Returns the properties that a script may set, depending on a condition or a command. */
function findDoubtfulProperties(
  scripts: readonly ScriptEffects[],
  words: readonly Word[],
): UnappliedProperty[] {
  const unresolved = words.filter(({ word }) => word.includes(UNKNOWN));
  return [
    ...unresolved.flatMap(({ word, origin }) => findProperties(word, origin, NEEDS_SHELL, true)),
    ...scripts.flatMap(({ commands, whySkipped = NEEDS_SHELL }) => {
      const ofServer = commands.filter(({ text }) => !text.includes("CLIENT_"));
      return ofServer.flatMap(({ text, file }) => findProperties(text, file, whySkipped, true));
    }),
  ];
}

/** Whether a script may give a security setting another value than this flag does. */
function isContested({ word }: Word, doubtful: readonly UnappliedProperty[]): boolean {
  return doubtful.some(
    ({ key, value, isComputed = false }) =>
      word.startsWith(`-D${key}=`) &&
      (isComputed || word !== `-D${key}=${value}`) &&
      mayProtect(key),
  );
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
    const [flag, key = "", start = ""] = match;
    const isComputed = CONTINUES_UNKNOWN.test(text.slice(match.index + flag.length));
    return { key, value: isComputed ? "" : start, line: 0, origin, why, isMeant, isComputed };
  });
}

/** Java takes the JAAS file in the home directory if no property names one. */
function findHomeLogins({ HOME }: Variables, readFile: ReadTextFile): UnappliedProperty[] {
  if (HOME === undefined) return [];
  const file = join(HOME, ".java.login.config");
  if (!/\b(?:Quorum)?Server\s*\{/u.test(readFile(file) ?? "")) return [];
  const why = "Ensemble reads only an explicitly configured JAAS file";
  return [{ key: "java.security.auth.login.config", value: file, line: 0, origin: file, why }];
}
