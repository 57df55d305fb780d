/**
 * Reads the properties of ZooKeeper's Java client, as zkCli takes them from its flags and its
 * files: the stores for TLS, and the login in a JAAS file. Nothing here opens a store.
 */
import { readClientFile, readClientFlags, readKafkaTlsFile } from "./client-entries.ts";
import { ClientProperties } from "./client-properties.ts";
import { ConfigError } from "./config-error.ts";
import { readTextFile } from "./read-text-file.ts";
import { refuseJavaSecurity } from "./security/java-security.ts";
import type { StoreSettings, TlsSettings } from "./security/port-tls.ts";
import { FILE_KEY, jaasPathOf, kerberosModuleOf } from "./security/sasl-settings.ts";
import { readCiphers, readStore, readVersions, type StoreName } from "./security/tls-settings.ts";
import { expandJaas } from "./syntax/expand-jaas.ts";
import { parseJaasFile, type JaasModule } from "./syntax/jaas-file.ts";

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
  /** zkCli's properties file. */
  readonly file: string | undefined;
  /** The file of Kafka's `-zk-tls-config-file`. */
  readonly kafkaTlsFile: string | undefined;
  /** Whether all Java flags apply, as in zkCli. Otherwise only `java.security.*` do. */
  readonly isZkCli: boolean;
  /** Reads the environment, in which zkCli's start script finds the Java flags. */
  readonly variable: (name: string) => string | undefined;
  /** Whether the user asks for TLS, whatever the properties say. */
  readonly wantsTls: boolean;
  /** Whether the user gives a login, which replaces that of the properties. */
  readonly hasLogin: boolean;
}

/** The JAAS sections of ZooKeeper's servers and of Kafka. */
const SECTION_OF_OTHERS = /^(?:Server|Quorum\w+|(?:\w+\.)?Kafka\w+)$/u;

const NO_REVOCATION = "false, because this client cannot check revocation";

/** The TLS settings that this client cannot apply, each with what it expects instead. */
const UNSUPPORTED: Readonly<Record<string, string>> = {
  "ssl.crl": NO_REVOCATION,
  "ssl.ocsp": NO_REVOCATION,
  "ssl.context.supplier.class": "key and trust stores, because Java classes cannot be loaded",
};

/** @throws ConfigError, also for a security setting that cannot be applied. */
export function loadClientConfig(needs: ClientConfigOptions): ClientConfig {
  const { file, kafkaTlsFile, isZkCli, variable } = needs;
  const flags = readClientFlags(variable, isZkCli ? undefined : ["CLIENT_JVMFLAGS", "JVMFLAGS"]);
  const entries = [
    ...flags.filter(({ key }) => isZkCli || key.startsWith("java.security.")),
    ...(file === undefined ? [] : readClientFile(file)),
    ...(kafkaTlsFile === undefined ? [] : readKafkaTlsFile(kafkaTlsFile)),
  ];
  const files = [file, kafkaTlsFile].filter((name) => name !== undefined);
  const values = new ClientProperties(files, entries, flags);
  // Java needs this key for TLS. Ensemble does not, so only mark it as read.
  values.text("clientCnxnSocket");
  const tlsKey = kafkaTlsFile === undefined ? "client.secure" : "ssl.client.enable";
  const tls =
    values.boolean("client.secure", false) || needs.wantsTls
      ? readTls(values)
      : values.skip(`zookeeper.${tlsKey} is not true`, () => readTls(values));
  const isOn = values.boolean("sasl.client", true);
  const reason = isOn
    ? "the command-line credentials take precedence"
    : "zookeeper.sasl.client is false";
  const warnings: string[] = [];
  const read = (): ClientLogin | null => readLogin(values, warnings);
  const logsIn = isOn && !needs.hasLogin;
  const login = logsIn ? read() : values.skip(reason, read);
  const features = { serves: false, logsIn, acceptsTls: false, dialsTls: tls !== null };
  refuseJavaSecurity({ properties: entries }, features, readTextFile);
  return { tls, login, warnings: [...warnings, ...values.unused()] };
}

function readTls(values: ClientProperties): ClientTls {
  const storeOf = (name: StoreName): StoreSettings | null => {
    const store = readStore(values, name);
    if (store !== null) return { ...store, key: `zookeeper.${name}` };
    return values.skip(`zookeeper.${name}.location is not set`, () =>
      ["password", "passwordPath", "type"].map((part) => values.text(`${name}.${part}`)),
    );
  };
  for (const [name, expected] of Object.entries(UNSUPPORTED)) {
    if (!/^false$/iu.test(values.text(name) ?? "false")) throw values.error(name, expected);
  }
  const trustStore = storeOf("ssl.trustStore");
  // Java would trust only the CAs in that store, and this client all public ones.
  if (trustStore === null && values.text("javax.net.ssl.trustStore") !== null) {
    throw values.error("javax.net.ssl.trustStore", "zookeeper.ssl.trustStore.location instead");
  }
  // Java's clients also accept TLS 1.2 when their protocol is TLS 1.3.
  const protocol = values.text("ssl.protocol")?.replace("TLSv1.3", "TLS") ?? "TLS";
  return {
    keyStore: storeOf("ssl.keyStore"),
    trustStore,
    checksHost: values.boolean("ssl.hostnameVerification", true),
    ciphers: readCiphers(values, "ssl"),
    ...readVersions(values, "ssl", protocol),
  };
}

function readLogin(values: ClientProperties, warnings: string[]): ClientLogin | null {
  const file = jaasPathOf(values.text(FILE_KEY));
  if (file === null) {
    return values.skip(`${FILE_KEY} names no JAAS file`, () => values.text("sasl.clientconfig"));
  }
  const text = readTextFile(file);
  if (text === null) throw values.error(FILE_KEY, "an existing JAAS file");
  const chosen = values.text("sasl.clientconfig");
  const name = chosen ?? "Client";
  const sections = parseJaasFile(text, file);
  const written = sections.get(name);
  if (written === undefined) {
    // Beside a server, the variables name that server's file. zkCli then has no login.
    const isOfOthers = sections.keys().some((section) => SECTION_OF_OTHERS.test(section));
    if (chosen === null && isOfOthers && values.mayBeOfServer(FILE_KEY)) {
      warnings.push(`${file}: no section '${name}', so this session has no SASL login`);
      return null;
    }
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
