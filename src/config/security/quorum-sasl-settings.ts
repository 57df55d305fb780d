/**
 * Settings of SASL between servers: the keys `quorum.auth.*` and two sections of the JAAS file. As
 * in ZooKeeper, "learner" means the side that dials, and "server" the side that accepts.
 */
import { ConfigError } from "../config-error.ts";
import type { ReadTextFile } from "../read-text-file.ts";
import type { KeyWithDefault, TextKey } from "../keys/key-types.ts";
import type { ConfigValues } from "../syntax/config-values.ts";
import { expandJaas } from "../syntax/expand-jaas.ts";
import { parseJaasFile, type JaasModule } from "../syntax/jaas-file.ts";
import { readKerberosSettings, type KerberosSettings } from "./kerberos-settings.ts";
import { FILE_KEY, jaasPathOf, kerberosModuleOf, passwordsOf } from "./sasl-settings.ts";
import type { ConfigWarning } from "../config-warning.ts";

export interface QuorumDigest {
  readonly kind: "digest-md5";
  /** The login of this server. */
  readonly user: string;
  readonly password: string;
  /** The accepted passwords, by user. */
  readonly passwords: ReadonlyMap<string, string>;
}

export interface QuorumKerberos {
  readonly kind: "kerberos";
  readonly learner: KerberosSettings;
  readonly server: KerberosSettings;
  /** The principal of a dialled server, perhaps with `_HOST`. */
  readonly service: string;
}

export interface QuorumSaslSettings {
  /** Whether this server logs in when it dials. */
  readonly logsIn: boolean;
  /** Whether servers that connect must log in. */
  readonly isRequired: boolean;
  readonly mechanism: QuorumDigest | QuorumKerberos;
}

interface SaslContext {
  readonly replicated: boolean;
  /** The host in this server's `server.N`. */
  readonly ownHost?: string | undefined;
  readonly readFile: ReadTextFile;
}

interface Section {
  readonly name: string;
  readonly modules: readonly JaasModule[];
  readonly passwords: ReadonlyMap<string, string>;
  readonly kerberos: KerberosSettings | undefined;
}

export const SASL_GUESTS_KEY = "ensemble.quorum.auth.guests";
const ENABLE_KEY = "quorum.auth.enableSasl";
const LEARNER_KEY = "quorum.auth.learnerRequireSasl";
const SERVER_KEY = "quorum.auth.serverRequireSasl";
const SERVICE_KEY = "quorum.auth.kerberos.servicePrincipal";

/** The rollout steps, in order. Each requires the ones before it. */
const STEPS = [ENABLE_KEY, LEARNER_KEY, SERVER_KEY] as const;

/**
 * Returns null when the server uses no SASL with other servers.
 *
 * @throws ConfigError for the first invalid setting.
 */
export function readQuorumSasl(
  values: ConfigValues,
  { replicated, ownHost, readFile }: SaslContext,
  warnings: ConfigWarning[],
): QuorumSaslSettings | null {
  const taken = STEPS.filter((key) => values.boolean(key));
  for (const [index, key] of taken.entries()) {
    if (key !== STEPS[index]) throw values.error(key, `${STEPS[index]!}=true as well`);
  }
  if (!replicated) {
    warnings.push(
      ...taken.map((one) => values.ignored(one, "has no effect on a standalone server")),
    );
    return null;
  }
  if (taken.length === 0) return null;
  const isRequired = taken.includes(SERVER_KEY);
  const risk = "is off: servers may connect without authentication";
  if (!isRequired) warnings.push(values.warning("security", SERVER_KEY, risk));
  const mechanism = readMechanism(values, readFile, { accepts: true, ownHost });
  return { logsIn: taken.includes(LEARNER_KEY), isRequired, mechanism };
}

/**
 * Reads the settings of a program that logs in and accepts no logins, so that its JAAS file needs
 * only the learner's section. Returns null without SASL.
 *
 * @throws ConfigError for the first invalid setting.
 */
export function readLearnerLogin(
  values: ConfigValues,
  readFile: ReadTextFile,
): QuorumSaslSettings | null {
  if (!values.boolean(ENABLE_KEY)) return null;
  return {
    logsIn: true,
    isRequired: true,
    mechanism: readMechanism(values, readFile, { accepts: false }),
  };
}

function readMechanism(
  values: ConfigValues,
  readFile: ReadTextFile,
  { accepts, ownHost }: { readonly accepts: boolean; readonly ownHost?: string | undefined },
): QuorumSaslSettings["mechanism"] {
  const file = jaasPathOf(values.text(FILE_KEY));
  if (file === null) throw values.error(ENABLE_KEY, `-D${FILE_KEY} to name a JAAS file`);
  const text = readFile(file);
  if (text === null) throw values.error(FILE_KEY, "an existing JAAS file");
  const sections = parseJaasFile(text, file);
  const readSection = (key: TextKey & KeyWithDefault): Section => {
    const name = values.textOrDefault(key);
    const written = sections.get(name);
    if (written === undefined) {
      throw new ConfigError({ file, expected: `a section '${name}', because of ${ENABLE_KEY}` });
    }
    const modules = expandJaas(written, file, (property) => values.systemProperty(property));
    const module = kerberosModuleOf(modules, file, name);
    const kerberos = module && readKerberosSettings(values, module, file, ownHost);
    return { name, modules, kerberos, passwords: passwordsOf(modules, file) };
  };
  const learner = readSection("quorum.auth.learner.saslLoginContext");
  const server = accepts ? readSection("quorum.auth.server.saslLoginContext") : learner;
  if (!learner.kerberos && !server.kerberos)
    return readDigest(learner, accepts ? server : null, file);
  if (!learner.kerberos || !server.kerberos) {
    const expected = `Krb5LoginModule in both '${learner.name}' and '${server.name}', or in none`;
    throw new ConfigError({ file, expected });
  }
  const service = values.textOrDefault(SERVICE_KEY);
  if (!/^[^/@\\\s]+\/[^/@\\\s]+(@[^/@\\\s]+)?$/u.test(service)) {
    throw values.error(SERVICE_KEY, "service/host[@REALM], such as zkquorum/_HOST");
  }
  return { kind: "kerberos", learner: learner.kerberos, server: server.kerberos, service };
}

function readDigest(learner: Section, server: Section | null, file: string): QuorumDigest {
  const options = learner.modules.find((module) => module.options.has("username"))?.options;
  const user = options?.get("username") ?? "";
  const password = options?.get("password") ?? "";
  if (user === "" || password === "") {
    throw new ConfigError({ file, expected: `a username and a password in '${learner.name}'` });
  }
  if (server === null) return { kind: "digest-md5", user, password, passwords: new Map() };
  const { name, passwords } = server;
  if (passwords.size === 0 || [...passwords.values()].includes("")) {
    const expected = `user_<name>="password" in '${name}', and no empty password`;
    throw new ConfigError({ file, expected });
  }
  return { kind: "digest-md5", user, password, passwords };
}
