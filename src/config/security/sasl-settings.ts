/**
 * Reads a section of the JAAS file: either Kerberos, or users and their passwords in the options
 * `user_<name>`. ZooKeeper accepts these options from any login module, such as Kafka's.
 */
import { fileURLToPath } from "node:url";
import { ConfigError } from "../config-error.ts";
import type { ReadTextFile } from "../read-text-file.ts";
import type { ConfigValues } from "../syntax/config-values.ts";
import { expandJaas } from "../syntax/expand-jaas.ts";
import { parseJaasFile, type JaasModule } from "../syntax/jaas-file.ts";
import { KERBEROS_MODULE, readKerberosSettings } from "./kerberos-settings.ts";
import type { KerberosSettings } from "./kerberos-settings.ts";
import type { ConfigWarning } from "../config-warning.ts";

export const FILE_KEY = "java.security.auth.login.config";

const DIGEST_MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule";
const MODULES: readonly string[] = [
  DIGEST_MODULE,
  KERBEROS_MODULE,
  "org.apache.kafka.common.security.plain.PlainLoginModule",
  "org.apache.kafka.common.security.scram.ScramLoginModule",
];

/** How clients log in by SASL. As in ZooKeeper, a server has at most one mechanism. */
export interface SaslSettings {
  /** Passwords by user name, which a reload replaces; null when clients cannot use DIGEST-MD5. */
  readonly saslPasswords: ReadonlyMap<string, string> | null;
  /** Null when clients cannot use Kerberos. */
  readonly kerberos: KerberosSettings | null;
}

const NO_SASL: SaslSettings = { saslPasswords: null, kerberos: null };

/** Further inputs of `readSaslSettings`. */
export interface SaslInputs {
  /** Whether the configuration names the SASL provider. */
  readonly isWanted: boolean;
  /** Warnings for the user are added here. */
  readonly warnings: ConfigWarning[];
  /** The host in this server's `server.N`, if it has such a line. */
  readonly ownHost?: string | undefined;
}

/** Returns the path in a value of `FILE_KEY`. Java also takes a URL, and a leading `=`. */
export function jaasPathOf(value: string | null): string | null {
  const text = value?.replace(/^=/u, "") ?? null;
  if (text === null || !/^file:/iu.test(text)) return text;
  if (!text.startsWith("/", "file:".length)) return text.slice("file:".length);
  try {
    return fileURLToPath(text);
  } catch {
    return text;
  }
}

/** @throws ConfigError */
export function readSaslSettings(
  values: ConfigValues,
  readFile: ReadTextFile,
  { isWanted, warnings, ownHost }: SaslInputs,
): SaslSettings {
  const file = jaasPathOf(values.text(FILE_KEY));
  const section = values.text("sasl.serverconfig");
  if (file === null) {
    if (section !== null) {
      throw values.error("sasl.serverconfig", `${FILE_KEY} to name the file with this section`);
    }
    if (isWanted) warnings.push(values.ignored(FILE_KEY, "is not set: clients cannot use SASL"));
    return NO_SASL;
  }
  const text = readFile(file);
  if (text === null) throw values.error(FILE_KEY, "an existing JAAS file");
  const warn = (remark: string, ignored = true): void => {
    warnings.push({ ...values.ignored(FILE_KEY, remark), message: `${file}: ${remark}`, ignored });
  };
  const name = values.textOrDefault("sasl.serverconfig");
  const written = parseJaasFile(text, file).get(name);
  if (written === undefined) {
    if (section !== null) throw values.error("sasl.serverconfig", `a section of ${file}`);
    const isOnlyForPeers = !isWanted && values.boolean("quorum.auth.enableSasl");
    warn(`no section '${name}': clients cannot use SASL`, !isOnlyForPeers);
    return NO_SASL;
  }
  const modules = expandJaas(written, file, (property) => values.systemProperty(property));
  const passwords = passwordsOf(modules, file);
  const kerberos = kerberosModuleOf(modules, file, name);
  if (kerberos !== undefined) {
    if (passwords.size > 0) warn(`the passwords in '${name}' have no effect: SASL uses Kerberos`);
    return { ...NO_SASL, kerberos: readKerberosSettings(values, kerberos, file, ownHost) };
  }
  if (passwords.size === 0) warn(`no user_<name>="password" in '${name}': clients cannot use SASL`);
  const superPassword = values.text("SASLAuthenticationProvider.superPassword");
  if (superPassword !== null && passwords.has("super")) passwords.set("super", superPassword);
  return { ...NO_SASL, saslPasswords: passwords };
}

/** Returns the Kerberos module of the section `name`. @throws ConfigError if it has several. */
export function kerberosModuleOf(
  modules: readonly JaasModule[],
  file: string,
  name: string,
): JaasModule | undefined {
  const [kerberos, second] = modules.filter(({ className }) => className === KERBEROS_MODULE);
  if (second === undefined) return kerberos;
  const expected = `one Krb5LoginModule in '${name}' (its keytab may have several names)`;
  throw new ConfigError({ file, line: second.line, expected });
}

/** Returns the passwords of a section by user. @throws ConfigError for an unknown module. */
export function passwordsOf(modules: readonly JaasModule[], file: string): Map<string, string> {
  const passwords = new Map<string, string>();
  for (const { className, options, line } of modules) {
    if (!MODULES.includes(className)) {
      const expected = `${DIGEST_MODULE} or ${KERBEROS_MODULE}`;
      throw new ConfigError({ file, line, expected, found: className });
    }
    for (const [key, password] of options) {
      if (key.startsWith("user_")) passwords.set(key.slice("user_".length), password);
    }
  }
  return passwords;
}
