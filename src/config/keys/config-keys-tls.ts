/**
 * Keys about TLS between servers, HTTPS and revocation lists, a part of the table in
 * `config-keys.ts`. `config-key.ts` explains the columns.
 */
import { fromLine, noEffect, refused, type ConfigKey } from "./config-key.ts";

/** Creates the row of a used key. It is a boolean if its default is one, and otherwise a text. */
function row(name: string, value: string | boolean | null, doc: string): ConfigKey {
  if (typeof value === "boolean") return { name, kind: "boolean", default: String(value), doc };
  return { name, kind: "text", default: value, doc };
}

function storeRows(prefix: string): ConfigKey[] {
  const contents = {
    keyStore: "the server's key and certificates",
    trustStore: "the trusted CA certificates",
  };
  return Object.entries(contents).flatMap(([store, content]) => [
    row(`${prefix}.${store}.location`, null, `The file with ${content}.`),
    row(`${prefix}.${store}.password`, null, "The password of that file."),
    row(`${prefix}.${store}.passwordPath`, null, "File to read the password from."),
    row(`${prefix}.${store}.type`, "by its content", "PEM, JKS or PKCS12."),
  ]);
}

const ONLY_WITHOUT_TLS = "it needs Java; with TLS between servers it must be off";
const SUITES = "The cipher suites by their standard names, separated by commas.";
const VERSIONS = "Comma-separated TLS versions.";

const LIVE_QUORUM_KEYS: readonly ConfigKey[] = [
  fromLine(row("sslQuorum", false, "Whether the server connects to other servers with TLS.")),
  fromLine(row("portUnification", false, "Whether other servers may connect with or without TLS.")),
  ...storeRows("ssl.quorum"),
  row("ssl.quorum.ciphersuites", null, SUITES),
  row("ssl.quorum.clientAuth", "need", "Mutual TLS between servers: none, want or need."),
  row(
    "ssl.quorum.clientHostnameVerification",
    true,
    "Whether the certificate of a server that connects must name a member or a guest.",
  ),
  row("ssl.quorum.enabledProtocols", "ssl.quorum.protocol", VERSIONS),
  {
    name: "ssl.quorum.handshakeDetectionTimeoutMillis",
    kind: "integer",
    default: "5000",
    unit: "ms",
    min: 1,
    doc: "TLS handshake timeout for peers.",
  },
  row("ssl.quorum.hostnameVerification", true, "Enables hostname verification between servers."),
  row("ssl.quorum.protocol", "TLS", "A single TLS version, or TLS for 1.2 and 1.3."),
  row("ensemble.ssl.quorum.crlFile", null, "A PEM file with revocation lists for servers."),
  row(
    "ensemble.ssl.quorum.guests",
    null,
    "Names in the certificates of new servers and archivers, separated by commas.",
  ),
];

const UNUSED_QUORUM_KEYS: readonly ConfigKey[] = [
  fromLine(
    noEffect("sslQuorumReloadCertFiles", "Loads changed certificates.", "they are always loaded"),
    "boolean",
  ),
  noEffect(
    "ssl.quorum.allowReverseDnsLookup",
    "Compares certificates with names from the DNS.",
    "certificates are compared with the hosts of server.N",
  ),
  noEffect("ssl.quorum.context.supplier.class", "Creates the TLS context.", ONLY_WITHOUT_TLS),
  noEffect("ssl.quorum.crl", "Fetches revocation lists.", ONLY_WITHOUT_TLS),
  noEffect("ssl.quorum.ocsp", "Checks revocation with OCSP.", ONLY_WITHOUT_TLS),
  noEffect("ssl.quorum.*", "Other details of TLS in Java.", "the server uses OpenSSL"),
];

const METRICS_KEYS: readonly ConfigKey[] = [
  {
    name: "metricsProvider.httpsPort",
    kind: "integer",
    default: null,
    doc: "Prometheus HTTPS port. If set, httpPort opens only when set explicitly.",
  },
  ...storeRows("metricsProvider.ssl"),
  row("metricsProvider.ssl.ciphersuites", null, SUITES),
  row("metricsProvider.ssl.enabledProtocols", "TLSv1.2,TLSv1.3", VERSIONS),
  row("metricsProvider.ssl.need.client.auth", true, "Whether Prometheus must have a certificate."),
  row("metricsProvider.ssl.want.client.auth", true, "Whether a certificate is verified if sent."),
  refused("metricsProvider.ssl.*", "Other rules for Prometheus.", "they would not be applied", []),
];

/** Keys about TLS between servers, HTTPS and revocation lists. */
export const PORT_TLS_KEYS: readonly ConfigKey[] = [
  ...LIVE_QUORUM_KEYS.map((key): ConfigKey => ({ ...key, live: "quorumTls" })),
  ...UNUSED_QUORUM_KEYS,
  row("ensemble.ssl.crlFile", null, "A PEM file with revocation lists for clients."),
  row("ensemble.ssl.required", false, "Whether the client port refuses clients without TLS."),
  row("admin.forceHttps", false, "Whether the admin server speaks HTTPS only."),
  row("admin.needClientAuth", false, "Requires a client certificate for admin HTTPS."),
  row("admin.portUnification", false, "Whether the admin server speaks both HTTP and HTTPS."),
  ...METRICS_KEYS.map((key) => fromLine({ ...key, isStrict: false })),
];
