/**
 * Reads the properties file of ZooKeeper's Java client, which zkCli takes as
 * `-client-configuration`: the stores for TLS, and the login in a JAAS file. Nothing here opens a
 * store.
 */
import { ClientProperties } from "./client-properties.ts";
import { ConfigError } from "./config-error.ts";
import { readTextFile } from "./read-text-file.ts";
import type { StoreSettings, TlsSettings } from "./security/port-tls.ts";
import { FILE_KEY, jaasPathOf, kerberosModuleOf } from "./security/sasl-settings.ts";
import { readCiphers, readStore, readVersions, type StoreName } from "./security/tls-settings.ts";
import { expandJaas } from "./syntax/expand-jaas.ts";
import { parseJaasFile, type JaasModule } from "./syntax/jaas-file.ts";
import { readJvmFlags } from "./syntax/jvm-flags.ts";
import { parseProperties, type Property } from "./syntax/properties.ts";

export interface ClientTls extends Pick<TlsSettings, "minVersion" | "maxVersion" | "ciphers"> {
  readonly keyStore: StoreSettings | null;
  readonly trustStore: StoreSettings | null;
  /** Whether a server's certificate must name the host. */
  readonly checksHost: boolean;
}

export type ClientLogin =
  | { readonly mechanism: "digest-md5"; readonly user: string; readonly password: string }
  | {
      readonly mechanism: "kerberos";
      readonly keytab: string | undefined;
      readonly ticketCache: string | undefined;
      readonly principal: string | undefined;
      readonly configFile: string | undefined;
      /** The servers' principal, perhaps with `_HOST`. */
      readonly service: string;
    };

export interface ClientConfig {
  readonly tls: ClientTls | null;
  readonly login: ClientLogin | null;
  /** A line for each entry that has no effect. */
  readonly warnings: readonly string[];
}

export interface ClientConfigOptions {
  /** Reads the environment, in which zkCli's start script finds Java's own properties. */
  readonly variable: (name: string) => string | undefined;
  /** Whether the user asks for TLS, whatever the file has. */
  readonly wantsTls: boolean;
  /** Whether the user gives a login, which replaces that of the file. */
  readonly hasLogin: boolean;
}

/** @throws ConfigError */
export function loadClientConfig(file: string, needs: ClientConfigOptions): ClientConfig {
  const text = readTextFile(file, "properties");
  if (text === null) throw new ConfigError({ file, expected: "an existing properties file" });
  const flags = javaProperties(needs);
  const own = flags.filter(({ key }) => key.startsWith("java.security."));
  const values = new ClientProperties(file, [...own, ...parseProperties(text, file)], flags);
  // Java needs this key for TLS. Ensemble does not, so only mark it as read.
  values.text("clientCnxnSocket");
  const tls =
    values.boolean("client.secure", false) || needs.wantsTls
      ? readTls(values)
      : values.skip("zookeeper.client.secure is not true", () => readTls(values));
  const isOn = values.boolean("sasl.client", true);
  const reason = isOn
    ? "the command-line credentials take precedence"
    : "zookeeper.sasl.client is false";
  const login =
    isOn && !needs.hasLogin ? readLogin(values) : values.skip(reason, () => readLogin(values));
  return { tls, login, warnings: values.unused() };
}

function javaProperties({ variable }: ClientConfigOptions): Property[] {
  return ["CLIENT_JVMFLAGS", "JVMFLAGS"].flatMap((origin) => {
    const { properties = [] } = readJvmFlags({ common: variable(origin), commandLine: [] });
    return properties.map((property) => ({ ...property, origin }));
  });
}

function readTls(values: ClientProperties): ClientTls {
  const storeOf = (name: StoreName): StoreSettings | null => {
    const store = readStore(values, name);
    if (store !== null) return { ...store, key: `zookeeper.${name}` };
    return values.skip(`zookeeper.${name}.location is not set`, () =>
      ["password", "passwordPath", "type"].map((part) => values.text(`${name}.${part}`)),
    );
  };
  // Java's clients also accept TLS 1.2 when their protocol is TLS 1.3.
  const protocol = values.text("ssl.protocol")?.replace("TLSv1.3", "TLS") ?? "TLS";
  return {
    keyStore: storeOf("ssl.keyStore"),
    trustStore: storeOf("ssl.trustStore"),
    checksHost: values.boolean("ssl.hostnameVerification", true),
    ciphers: readCiphers(values, "ssl"),
    ...readVersions(values, "ssl", protocol),
  };
}

function readLogin(values: ClientProperties): ClientLogin | null {
  const file = jaasPathOf(values.text(FILE_KEY));
  if (file === null) {
    return values.skip(`${FILE_KEY} names no JAAS file`, () => values.text("sasl.clientconfig"));
  }
  const text = readTextFile(file);
  if (text === null) throw values.error(FILE_KEY, "an existing JAAS file");
  const name = values.text("sasl.clientconfig") ?? "Client";
  const written = parseJaasFile(text, file).get(name);
  if (written === undefined) {
    const expected = `a section '${name}', or zookeeper.sasl.client=false`;
    throw new ConfigError({ file, expected });
  }
  const modules = expandJaas(written, file, (property) => values.systemProperty(property));
  const kerberos = kerberosModuleOf(modules, file, name);
  if (kerberos !== undefined) return readKerberos(values, kerberos);
  const options = modules.find((module) => module.options.has("username"))?.options;
  const user = options?.get("username") ?? "";
  const password = options?.get("password");
  if (user !== "" && password !== undefined) return { mechanism: "digest-md5", user, password };
  throw new ConfigError({ file, expected: `a username and a password in '${name}'` });
}

function readKerberos(values: ClientProperties, { options }: JaasModule): ClientLogin {
  const usesKeytab = options.get("useKeyTab")?.toLowerCase() === "true";
  const keytab = usesKeytab ? options.get("keyTab") : undefined;
  const service =
    values.text("server.principal") ??
    `${values.text("sasl.client.username") ?? "zookeeper"}/_HOST`;
  const realm = service.includes("@") ? null : values.text("server.realm");
  return {
    mechanism: "kerberos",
    keytab,
    ticketCache: keytab === undefined ? options.get("ticketCache") : undefined,
    principal: options.get("principal"),
    configFile: values.text("java.security.krb5.conf") ?? undefined,
    service: realm === null ? service : `${service}@${realm}`,
  };
}
