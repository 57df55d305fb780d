/** Warns about each ignored variable, and rejects ignored security settings. */
import { generalWarning, parseProperties, type ConfigWarning } from "../config/index.ts";
import type { ChosenImage } from "./choose-image.ts";
import { wrongVariable, type Draft } from "./draft.ts";

const SECURITY_SETTING =
  /auth|acl|tls|ssl|sasl|passw|secur|secret|kerberos|jaas|super|(?:key|trust)store/iu;
const OFF = /^(?:no|false|0|none)$/iu;

/** The warning codes that mean that a line is ignored. */
const DROPPED: readonly string[] = ["no_effect", "unknown_key", "odd_value"];

/**
 * @param ownText - the user's configuration file; null if the variables make it.
 * @throws ConfigError
 */
export function accountForVariables(
  draft: Draft,
  { image, file }: ChosenImage,
  ownText: string | null,
): ConfigWarning[] {
  const reasons = new Map(draft.ignored);
  for (const [name, value] of draft.unused) {
    const why = `the emulated image (${image.title}) does not read it`;
    const isProtecting = SECURITY_SETTING.test(name === "ZOO_CFG_EXTRA" ? value : name);
    if (isProtecting && !OFF.test(value)) throw refusal(name, why);
    reasons.set(name, why);
  }
  if (ownText !== null) {
    const own = new Map(parseProperties(ownText, file).map(({ key, value }) => [key, value]));
    for (const [key, { value, variable }] of draft.lines) {
      if (variable === null || own.get(key) === value) continue;
      const why = `${file} exists, and ${own.has(key) ? "sets a different" : "lacks"} ${key}`;
      if (SECURITY_SETTING.test(key) && (own.has(key) || !OFF.test(value)))
        throw refusal(variable, why);
      reasons.set(variable, why);
    }
  }
  return [...reasons].map(([name, why]) =>
    generalWarning("launcher", `${name}: has no effect: ${why}`),
  );
}

/**
 * Adds to the server's warnings about a line which variable has set it.
 *
 * @throws ConfigError if the server would drop a line that protects it.
 */
export function traceWarnings(draft: Draft, warnings: readonly ConfigWarning[]): ConfigWarning[] {
  return warnings.map((warning) => {
    const { code, key, remark, message } = warning;
    const { variable = null, value = "" } = draft.lines.get(key ?? "") ?? {};
    if (key === null || variable === null) return warning;
    if (DROPPED.includes(code) && SECURITY_SETTING.test(key) && !OFF.test(value)) {
      throw refusal(variable, `${key}: ${remark}`);
    }
    return { ...warning, message: `${variable}: ${message}` };
  });
}

function refusal(name: string, why: string): Error {
  const message = `${name}: cannot apply this security setting (${why}). Correct or unset it`;
  return Object.assign(wrongVariable(name, "a supported security setting"), { message });
}
