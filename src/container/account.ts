/** Warns about each ignored variable, and rejects it if the original image would be more secure. */
import { ConfigError, JAAS_KEY, generalWarning, parseProperties } from "../config/index.ts";
import type { ConfigWarning, ServerConfig } from "../config/index.ts";
import { IMAGES, hasSignature, type ChosenImage } from "./choose-image.ts";
import { Draft, wrongVariable } from "./draft.ts";

const SECURITY_SETTING =
  /auth|acl|tls|ssl|sasl|passw|secur|secret|kerberos|jaas|super|(?:key|trust)store/iu;
const OFF = /^(?:no|false|0|none)$/iu;

/** The mode was only detected, so the variables may be meant for another image. */
export function rejectOtherImages({ unused }: Draft, chosen: ChosenImage, root: string): void {
  for (const image of IMAGES.filter((one) => hasSignature({ ...chosen, image: one }))) {
    const other = new Draft(chosen.variables);
    try {
      image.describe(other, chosen, root);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
    }
    for (const [key, { value, variable }] of other.lines) {
      const [name] = unused.find(([one]) => [variable, `${variable}_FILE`].includes(one)) ?? [];
      if (name === undefined || !SECURITY_SETTING.test(key) || OFF.test(value)) continue;
      throw refusal(name, `it needs ENSEMBLE_LIKE=${image.name}, not ${chosen.image.name}`);
    }
  }
}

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
  for (const [name] of draft.unused) {
    reasons.set(name, `the emulated image (${image.title}) does not read it`);
  }
  if (ownText !== null) {
    const own = new Map(parseProperties(ownText, file).map(({ key, value }) => [key, value]));
    for (const [key, { value, variable }] of draft.lines) {
      if (variable === null || own.get(key) === value) continue;
      const why = `${file} exists, and ${own.has(key) ? "sets a different" : "lacks"} ${key}`;
      const protects = SECURITY_SETTING.test(key) && (own.has(key) || !OFF.test(value));
      // Only Confluent's image overwrites an existing file.
      if (protects && image.name === "confluent") throw refusal(variable, why);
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
 * @throws ConfigError if a Java flag overrides the generated JAAS file.
 */
export function traceWarnings(draft: Draft, warnings: readonly ConfigWarning[]): ConfigWarning[] {
  return warnings.map((warning) => {
    const { code, key, remark, message } = warning;
    const { variable = null } = draft.lines.get(key ?? "") ?? {};
    if (key === null || variable === null) return warning;
    if (key === JAAS_KEY && code === "no_effect" && draft.logins.length > 0) {
      throw refusal(variable, `${key}: ${remark}`);
    }
    return { ...warning, message: `${variable}: ${message}` };
  });
}

/** Restricting the root znode takes a login, which a custom configuration may not accept. */
export function requireRootUser({ rootUsers: [first] }: Draft, { auth }: ServerConfig): void {
  if (auth.saslPasswords?.get(first?.user ?? "") === first?.password) return;
  throw refusal("ZOO_ENABLE_AUTH", "the configured JAAS users differ from ZOO_SERVER_USERS");
}

function refusal(name: string, why: string): Error {
  const message = `${name}: cannot apply this security setting (${why}). Correct or unset it`;
  return Object.assign(wrongVariable(name, "a supported security setting"), { message });
}
