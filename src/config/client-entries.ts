/** Collects the properties that ZooKeeper's Java client would have: from flags and from files. */
import { ConfigError } from "./config-error.ts";
import { CLIENT_VARIABLES, withFlagFiles, wordsOfVariable } from "./launch/launch-variables.ts";
import { findUnclearFlags } from "./launch/unclear-flags.ts";
import { readTextFile } from "./read-text-file.ts";
import { isJavaRestriction } from "./security/java-restrictions.ts";
import { sortWords } from "./syntax/jvm-flags.ts";
import { parseProperties, type Property } from "./syntax/properties.ts";

/** A property with its variable or file. */
export interface ClientEntry extends Property {
  readonly origin: string;
  /** The key in the file, if that has another spelling. */
  readonly writtenKey?: string;
}

/** The variable of zkCli that no server reads. The others may hold a server's flags. */
export const CLIENT_ONLY_VARIABLE = "CLIENT_JVMFLAGS";

/** The keys of TLS and of logins. */
const CLIENT_SECURITY_KEY =
  /^(?:zookeeper\.(?:ssl|sasl|client\.secure)|java\.security\.(?:auth|krb5)|javax\.net\.ssl)\b/u;

const KAFKA_HOST_CHECK = "zookeeper.ssl.endpoint.identification.algorithm";

/** Kafka's names of ZooKeeper's keys. */
const KAFKA_KEYS: ReadonlyMap<string, string> = new Map([
  ["zookeeper.ssl.client.enable", "zookeeper.client.secure"],
  ["zookeeper.ssl.enabled.protocols", "zookeeper.ssl.enabledProtocols"],
  ["zookeeper.ssl.cipher.suites", "zookeeper.ssl.ciphersuites"],
  ["zookeeper.ssl.crl.enable", "zookeeper.ssl.crl"],
  ["zookeeper.ssl.ocsp.enable", "zookeeper.ssl.ocsp"],
  [KAFKA_HOST_CHECK, "zookeeper.ssl.hostnameVerification"],
  ...["key", "trust"].flatMap((kind) =>
    ["location", "password", "type"].map((part) => {
      return [`zookeeper.ssl.${kind}store.${part}`, `zookeeper.ssl.${kind}Store.${part}`] as const;
    }),
  ),
]);

export function isClientSecurityKey(key: string): boolean {
  return CLIENT_SECURITY_KEY.test(key) || isJavaRestriction(key);
}

/** Returns the system properties. @throws ConfigError if one of TLS or of a login may be lost. */
export function readClientFlags(
  variable: (name: string) => string | undefined,
  names = CLIENT_VARIABLES,
): ClientEntry[] {
  const given = names.flatMap((name) => wordsOfVariable(name, variable(name)));
  const words = withFlagFiles(given, readTextFile);
  const [unclear] = findUnclearFlags(words, isClientSecurityKey);
  if (unclear !== undefined) throw unclear;
  return sortWords(words).properties.map(({ origin = "", ...rest }) => ({ ...rest, origin }));
}

/** Reads the file of zkCli's `-client-configuration`. @throws ConfigError */
export function readClientFile(file: string): ClientEntry[] {
  const text = readTextFile(file, "properties");
  if (text === null) throw new ConfigError({ file, expected: "an existing properties file" });
  return parseProperties(text, file).map((property) => ({ ...property, origin: file }));
}

/** Reads the file of Kafka's `-zk-tls-config-file`. @throws ConfigError */
export function readKafkaTlsFile(file: string): ClientEntry[] {
  return readClientFile(file).map((entry) => {
    const { key, value, line } = entry;
    const renamed = { ...entry, key: KAFKA_KEYS.get(key) ?? key, writtenKey: key };
    if (key !== KAFKA_HOST_CHECK) return { ...renamed, value: value.trim() };
    // Kafka takes any other word for "off", also a misspelt one.
    if (/^(?:https)?\s*$/iu.test(value)) return { ...renamed, value: String(value !== "") };
    throw new ConfigError({ file, line, key, expected: "HTTPS or nothing", found: value });
  });
}
