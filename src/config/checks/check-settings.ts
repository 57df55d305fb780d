/**
 * Checks the `spec.config` of an ensemble as its members would, before any member starts. It is
 * stricter than a server in one way: it rejects unknown keys.
 */
import { ConfigError } from "../config-error.ts";
import { findConfigKey, formatProperty, isUsedText, suggestConfigKey } from "../keys/index.ts";
import { parseServerConfig } from "../parse-server-config.ts";
import { FILE_KEY } from "../security/sasl-settings.ts";

type Texts = Readonly<Record<string, string>>;

/**
 * Returns the problems of the settings by key, as sentences that begin with the key. The problem
 * that a setting is missing has the key "".
 *
 * @param typed - the settings as they are written in the YAML file, if there is one.
 * @param found - problems that the caller has found, by key.
 */
export function findSettingProblems(
  config: Texts,
  typed: Texts = config,
  found: ReadonlyMap<string, string> = new Map(),
): Map<string, string> {
  const problems = new Map(found);
  for (const [key, value] of Object.entries(config)) {
    if (found.has(key)) continue;
    const known = findConfigKey(key);
    if (known === null) problems.set(key, `${key}: unknown setting${hintFor(key)}`);
    else if (isUsedText(known) && (typed[key] ?? value) !== value) {
      problems.set(key, `${key}: expected a quoted string: YAML converts it to ${value}`);
    }
  }
  const missing = addRefused(problems, config);
  // With other problems, a missing setting may be their consequence.
  if (problems.size === 0 && missing !== null) return new Map([["", missing]]);
  return new Map(
    Object.keys(config).flatMap((key) => {
      const problem = problems.get(key);
      return problem === undefined ? [] : [[key, problem] as const];
    }),
  );
}

function hintFor(key: string): string {
  const suggestion = suggestConfigKey(key);
  return suggestion === null ? "" : `; did you mean '${suggestion}'?`;
}

/**
 * Adds the problem of each value that a server refuses to `problems`. A server reports one problem
 * at a time, so this reads the settings again without the refused ones. All are read together,
 * because the meaning of some depends on others.
 *
 * @returns the problem that a setting is missing; null if there is none.
 */
function addRefused(problems: Map<string, string>, config: Texts): string | null {
  // The JAAS file is where the members run. `findLoginFiles()` checks it and its sections.
  const nameOf = (key: string): string => findConfigKey(key)?.name ?? key;
  const hasFile = Object.keys(config).some((key) => nameOf(key) === FILE_KEY);
  const isUnread = (key: string): boolean =>
    hasFile && [FILE_KEY, "sasl.serverconfig"].includes(nameOf(key));
  for (;;) {
    const settings = Object.entries(config).filter(([key]) => !problems.has(key) && !isUnread(key));
    const lines = ["dataDir=/data", ...settings.map(([key, value]) => formatProperty(key, value))];
    try {
      parseServerConfig(lines.join("\n"), "spec.config", () => null, { isOwnFile: true });
      return null;
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      const [key] = settings[(error.line ?? 0) - 2] ?? [];
      if (key === undefined) return error.detail;
      problems.set(key, error.detail);
    }
  }
}

/** Returns the same problems as a list. */
export function checkSettings(...given: Parameters<typeof findSettingProblems>): string[] {
  return [...findSettingProblems(...given).values()];
}
