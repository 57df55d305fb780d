/**
 * HTTPS settings of the admin server and of the port for Prometheus. As in ZooKeeper, the admin
 * server uses the stores, versions and cipher suites of `ssl.quorum`. Nothing here opens a store.
 */
import type { ConfigValues } from "../syntax/config-values.ts";
import type { HttpsSettings } from "./port-tls.ts";
import { parseVersions, readCiphers, readCrlFile } from "./tls-settings.ts";
import { readProtocols, readStores } from "./tls-settings.ts";
import type { ConfigWarning } from "../config-warning.ts";

const DEFAULTS = {
  crlFile: null,
  clientHostCheck: "nothing",
  handshakeTimeoutMs: 10_000,
  takesPlain: false,
} as const;

/** Returns null when the admin server speaks no HTTPS. @throws ConfigError */
export function readAdminHttps(
  values: ConfigValues,
  warnings: ConfigWarning[],
): HttpsSettings | null {
  if (!values.boolean("admin.enableServer")) return null;
  const takesPlain = !values.boolean("admin.forceHttps");
  const needsCertificate = values.boolean("admin.needClientAuth");
  if (takesPlain && !values.boolean("admin.portUnification")) {
    if (!needsCertificate) return null;
    throw values.error("admin.needClientAuth", "admin.forceHttps to be true as well");
  }
  if (takesPlain && needsCertificate) {
    const what = "plain HTTP clients need no certificate until admin.forceHttps is true";
    warnings.push(values.warning("security", "admin.needClientAuth", what));
  }
  return {
    ...DEFAULTS,
    ...readStores(values, "ssl.quorum", needsCertificate ? "need" : "none"),
    ...readProtocols(values, "ssl.quorum"),
    crlFile: readCrlFile(values, "ssl.quorum"),
    takesPlain,
  };
}

/** Returns null when Prometheus has no port with HTTPS. @throws ConfigError */
export function readMetricsHttps(values: ConfigValues): HttpsSettings | null {
  const prefix = "metricsProvider.ssl";
  if (!values.has("metricsProvider.httpsPort")) {
    if (values.family(`${prefix}.*`).length === 0) return null;
    throw values.error("metricsProvider.httpsPort", `a port, because ${prefix}.* is set`);
  }
  const versionsKey = `${prefix}.enabledProtocols`;
  const levels = ["need", "want"] as const;
  const clientAuth = levels.find((level) => values.boolean(`${prefix}.${level}.client.auth`));
  return {
    ...DEFAULTS,
    ...readStores(values, prefix, clientAuth ?? "none"),
    ...parseVersions(values, versionsKey, values.textOrDefault(versionsKey)),
    ciphers: readCiphers(values, prefix),
  };
}
