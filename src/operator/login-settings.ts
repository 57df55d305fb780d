/**
 * The members' authentication settings. The operator rolls out what the spec asks for in safe
 * steps, without locking out itself, archivers or new members.
 */
import { isYes, readSettings, type Settings } from "./member-settings.ts";

/** The keys of steps 1 to 3 of SASL between servers (docs/security/kerberos.md). */
export const SASL_STEP_KEYS = [
  "quorum.auth.enableSasl",
  "quorum.auth.learnerRequireSasl",
  "quorum.auth.serverRequireSasl",
] as const;

export const JAAS_KEY = "java.security.auth.login.config";
export const KEY_FILE_KEY = "ensemble.encryption.keyFile";

const GUESTS_KEY = "ensemble.quorum.auth.guests";

/** Returns the step of SASL between servers that `config` asks for; 0 for none. */
export function saslStepOf(config: Settings): number {
  const settings = readSettings(config);
  return SASL_STEP_KEYS.filter((key) => isYes(settings[key])).length;
}

/**
 * Returns the settings that override `config`.
 *
 * @param step - the step of SASL between servers that members must have now.
 * @param hosts - the hosts of all present and future members.
 */
export function loginSettings(config: Settings, step: number, hosts: readonly string[]): Settings {
  return { ...peerSettings(config, step, hosts), ...clientSettings(config) };
}

function peerSettings(config: Settings, step: number, hosts: readonly string[]): Settings {
  // Where it is off and stays off, the settings are as they are written.
  if (step === 0 && saslStepOf(config) === 0) return {};
  const steps = SASL_STEP_KEYS.map((key, index) => [key, String(index < step)] as const);
  // With Kerberos, a server that is not a member yet gets in only as a guest.
  const guests = new Set([...listOf(readSettings(config)[GUESTS_KEY]), ...hosts]);
  return { ...Object.fromEntries(steps), [GUESTS_KEY]: [...guests].join(",") };
}

/**
 * The operator and archivers log in as a superuser, by digest. To allow `digest` would admit every
 * client. A member whose version lacks the scheme `super` does not start, which stops the rolling
 * restart before the operator is locked out.
 */
function clientSettings(config: Settings): Settings {
  const schemes = requiredSchemesOf(config);
  if (schemes.length === 0 || schemes.includes("digest")) return {};
  return {
    sessionRequireClientSASLAuth: "false",
    "enforce.auth.enabled": "true",
    "enforce.auth.schemes": [...new Set([...schemes, "super"])].join(","),
  };
}

/** Returns the schemes of which clients must use one; empty if they need not log in. */
export function requiredSchemesOf(config: Settings): string[] {
  const settings = readSettings(config);
  if (isYes(settings["sessionRequireClientSASLAuth"])) return ["sasl"];
  return isYes(settings["enforce.auth.enabled"]) ? listOf(settings["enforce.auth.schemes"]) : [];
}

function listOf(text: string | undefined): string[] {
  return text?.split(",").map((part) => part.trim()) ?? [];
}
