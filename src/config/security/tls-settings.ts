/**
 * Reads TLS settings (ZooKeeper 3.9 `X509Util`): the server's certificate, the certificates that it
 * trusts, and what it requires of clients. The keys of all kinds of ports differ only in their
 * prefix. Nothing here opens a store.
 */
import { loadTls } from "../../system/index.ts";
import type { KeyName, TextKey } from "../keys/key-types.ts";
import type { ConfigValues } from "../syntax/config-values.ts";
import type { FileSetting, StoreSettings, TlsSettings, TlsVersion } from "./port-tls.ts";

type Prefix = "ssl" | "ssl.quorum" | "metricsProvider.ssl";

/** The prefix of the keys of a store. */
export type StoreName = `${Prefix}.${"keyStore" | "trustStore"}`;

/** The entries of a server's or of a client's file. */
interface Values extends Pick<ConfigValues, "text" | "place"> {
  error(name: KeyName, expected: string): Error;
}

type VersionRange = Pick<TlsSettings, "minVersion" | "maxVersion">;

const versions: readonly TlsVersion[] = ["TLSv1.2", "TLSv1.3"];

/**
 * Reads the TLS settings; returns null when no client port accepts TLS.
 *
 * @throws ConfigError for the first invalid setting.
 */
export function readTlsSettings(values: ConfigValues): TlsSettings | null {
  const isWanted =
    values.integer("secureClientPort") !== null || values.boolean("client.portUnification");
  if (!isWanted) return null;
  return { ...readPortTls(values, "ssl"), clientHostCheck: readClientHostCheck(values) };
}

/** Reads the keys that the ports for clients and for servers have in common. @throws ConfigError */
export function readPortTls(values: ConfigValues, prefix: "ssl" | "ssl.quorum"): TlsSettings {
  return {
    ...readStores(values, prefix, values.choice(`${prefix}.clientAuth`)),
    crlFile: readCrlFile(values, prefix),
    ...readProtocols(values, prefix),
    clientHostCheck: "nothing",
    handshakeTimeoutMs: values.integer(`${prefix}.handshakeDetectionTimeoutMillis`),
  };
}

type Protocols = VersionRange & Pick<TlsSettings, "ciphers">;

/** Reads the TLS versions and cipher suites. @throws ConfigError */
export function readProtocols(values: ConfigValues, prefix: "ssl" | "ssl.quorum"): Protocols {
  const protocols = {
    ...readVersions(values, prefix, values.textOrDefault(`${prefix}.protocol`)),
    ciphers: readCiphers(values, prefix),
  };
  return prefix === "ssl.quorum" ? fitVersionsToSuites(values, protocols) : protocols;
}

/**
 * With a list that has no suite of TLS 1.3, ZooKeeper servers speak TLS 1.2 to each other. OpenSSL
 * would ignore the list, and take its own suites of TLS 1.3.
 */
function fitVersionsToSuites(values: ConfigValues, settings: Protocols): Protocols {
  const { ciphers, minVersion } = settings;
  if (ciphers === null || ciphers.includes("TLS_")) return settings;
  const key = "ssl.quorum.enabledProtocols";
  if (minVersion === "TLSv1.3" && values.text(key) !== null) {
    throw values.error("ssl.quorum.ciphersuites", `a TLS 1.3 cipher suite, or TLSv1.2 in ${key}`);
  }
  return { ...settings, minVersion: "TLSv1.2", maxVersion: "TLSv1.2" };
}

/** @throws ConfigError when a store that is needed is not set. */
export function readStores(
  values: ConfigValues,
  prefix: Prefix,
  clientAuth: TlsSettings["clientAuth"],
): Pick<TlsSettings, "keyStore" | "trustStore" | "clientAuth"> {
  const keyStore = readStore(values, `${prefix}.keyStore`);
  if (keyStore === null) {
    const expected = "a key store with the server's key and certificate";
    throw values.error(`${prefix}.keyStore.location`, expected);
  }
  const trustStore = readStore(values, `${prefix}.trustStore`);
  if (trustStore === null && clientAuth !== "none") {
    const why = prefix === "ssl" ? `, as ssl.clientAuth is ${clientAuth}` : "";
    throw values.error(`${prefix}.trustStore.location`, `a trust store${why}`);
  }
  return { keyStore, trustStore, clientAuth };
}

export function readCrlFile(
  values: ConfigValues,
  prefix: "ssl" | "ssl.quorum",
): FileSetting | null {
  const key = `ensemble.${prefix}.crlFile` as const;
  const location = values.text(key);
  return location === null ? null : { key, location, ...values.place(key) };
}

export function readStore(values: Values, key: StoreName): StoreSettings | null {
  const location = values.text(`${key}.location`);
  if (location === null) return null;
  checkType(values, `${key}.type`);
  return {
    key,
    location,
    password: values.text(`${key}.password`) ?? "",
    passwordPath: values.text(`${key}.passwordPath`),
    ...values.place(`${key}.location`),
  };
}

/**
 * Rejects unknown store types. A valid type is not used, because the store's content shows its
 * type.
 */
function checkType(values: Values, key: TextKey): void {
  const type = values.text(key)?.toUpperCase() ?? "PEM";
  if (!["PEM", "JKS", "PKCS12"].includes(type)) throw values.error(key, "PEM, JKS or PKCS12");
}

/**
 * Reads the TLS versions from `enabledProtocols`, else from `protocol`, as ZooKeeper does
 * on Java 11 and later.
 */
export function readVersions(
  values: Values,
  prefix: "ssl" | "ssl.quorum",
  protocol: string,
): VersionRange {
  const enabled = values.text(`${prefix}.enabledProtocols`);
  if (enabled !== null) return parseVersions(values, `${prefix}.enabledProtocols`, enabled);
  const list = protocol === "TLS" ? versions.join(",") : protocol;
  return parseVersions(values, `${prefix}.protocol`, list);
}

/** @param key - the key that `list` comes from, for the error. */
export function parseVersions(values: Values, key: TextKey, list: string): VersionRange {
  const names = list.split(",").map((name) => name.trim());
  for (const name of names) {
    if (!versions.some((version) => version === name)) {
      throw values.error(key, "TLSv1.2 or TLSv1.3 (older ones are not secure)");
    }
  }
  const enabled = versions.filter((version) => names.includes(version));
  return { minVersion: enabled[0] ?? "TLSv1.2", maxVersion: enabled.at(-1) ?? "TLSv1.3" };
}

export function readCiphers(values: Values, prefix: Prefix): string | null {
  const text = values.text(`${prefix}.ciphersuites`);
  if (text === null) return null;
  const known = new Set(loadTls().getCiphers());
  const names = text.split(",").map((part) => {
    const name = opensslCipher(part.trim());
    if (!known.has(name.toLowerCase())) {
      throw values.error(`${prefix}.ciphersuites`, `suites known to OpenSSL, not '${part.trim()}'`);
    }
    return name;
  });
  return names.join(":");
}

/**
 * Returns OpenSSL's name of a cipher suite. OpenSSL uses the standard's names for TLS 1.3 suites.
 */
function opensslCipher(name: string): string {
  const match = /^TLS_(\w+)_WITH_(\w+)$/u.exec(name);
  if (match === null) return name;
  const [, exchange = "", cipher = ""] = match;
  const suite = cipher
    .replace(/^AES_(\d+)_CBC/u, "AES$1")
    .replace(/^AES_(\d+)/u, "AES$1")
    .replace(/(POLY1305)_SHA256$/u, "$1");
  return `${exchange === "RSA" ? "" : `${exchange}_`}${suite}`.replaceAll("_", "-");
}

function readClientHostCheck(values: ConfigValues): TlsSettings["clientHostCheck"] {
  const isWanted =
    values.boolean("ssl.hostnameVerification") && values.boolean("ssl.clientHostnameVerification");
  if (!isWanted) return "nothing";
  return values.boolean("ssl.allowReverseDnsLookup") ? "addressOrName" : "address";
}
