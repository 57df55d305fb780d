/**
 * Keys about TLS between servers, HTTPS and revocation lists, a part of the table in
 * `config-keys.ts`. `config-key.ts` explains the columns.
 */
import { checkedLine, describedText, flag, fromLine, text } from "./config-key.ts";
import { noEffect, refused, unordered, type ConfigKey } from "./config-key.ts";
import { CLIENT_AUTH_LEVELS } from "./config-keys-security.ts";

const KEYS = "the server's key and certificates";
const AUTHORITIES = "the trusted CA certificates";

function storeRows<Store extends string>(store: Store, content: string) {
  return [
    text(`${store}.location`, null, `The file with ${content}.`),
    text(`${store}.password`, null, "The password of that file."),
    text(`${store}.passwordPath`, null, "File to read the password from."),
    describedText(`${store}.type`, "by its content", "PEM, JKS or PKCS12."),
  ] as const;
}

const ONLY_WITHOUT_TLS = "it needs Java; with TLS between servers it must be off";
const SUITES = "The cipher suites by their standard names, separated by commas.";
const VERSIONS = "Comma-separated TLS versions.";

const LIVE_QUORUM_KEYS = [
  fromLine(flag("sslQuorum", "false", "Whether the server connects to other servers with TLS.")),
  fromLine(
    flag("portUnification", "false", "Whether other servers may connect with or without TLS."),
  ),
  ...storeRows("ssl.quorum.keyStore", KEYS),
  ...storeRows("ssl.quorum.trustStore", AUTHORITIES),
  text("ssl.quorum.ciphersuites", null, SUITES),
  {
    ...text("ssl.quorum.clientAuth", "need", "Mutual TLS between servers: none, want or need."),
    choices: CLIENT_AUTH_LEVELS,
  },
  flag(
    "ssl.quorum.clientHostnameVerification",
    "true",
    "Whether the certificate of a server that connects must name a member or a guest.",
  ),
  unordered(describedText("ssl.quorum.enabledProtocols", "ssl.quorum.protocol", VERSIONS)),
  {
    name: "ssl.quorum.handshakeDetectionTimeoutMillis",
    kind: "integer",
    default: "5000",
    unit: "ms",
    min: 1,
    doc: "TLS handshake timeout for peers.",
  },
  flag("ssl.quorum.hostnameVerification", "true", "Enables hostname verification between servers."),
  text("ssl.quorum.protocol", "TLS", "A single TLS version, or TLS for 1.2 and 1.3."),
  text("ensemble.ssl.quorum.crlFile", null, "A PEM file with revocation lists for servers."),
  unordered(
    text(
      "ensemble.ssl.quorum.guests",
      null,
      "Names in the certificates of new servers and archivers, separated by commas.",
    ),
  ),
] as const satisfies readonly ConfigKey[];

const UNUSED_QUORUM_KEYS = [
  checkedLine(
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
] as const satisfies readonly ConfigKey[];

const METRICS_KEYS = [
  {
    name: "metricsProvider.httpsPort",
    kind: "integer",
    default: null,
    doc: "Prometheus HTTPS port. If set, httpPort opens only when set explicitly.",
  },
  ...storeRows("metricsProvider.ssl.keyStore", KEYS),
  ...storeRows("metricsProvider.ssl.trustStore", AUTHORITIES),
  text("metricsProvider.ssl.ciphersuites", null, SUITES),
  unordered(text("metricsProvider.ssl.enabledProtocols", "TLSv1.2,TLSv1.3", VERSIONS)),
  flag(
    "metricsProvider.ssl.need.client.auth",
    "true",
    "Whether Prometheus must have a certificate.",
  ),
  flag(
    "metricsProvider.ssl.want.client.auth",
    "true",
    "Whether a certificate is verified if sent.",
  ),
  refused("metricsProvider.ssl.*", "Other rules for Prometheus.", "they would not be applied", []),
] as const satisfies readonly ConfigKey[];

/** Keys about TLS between servers, HTTPS and revocation lists. */
export const PORT_TLS_KEYS = [
  ...LIVE_QUORUM_KEYS.map((key) => ({ ...key, live: "quorumTls" }) as const),
  ...UNUSED_QUORUM_KEYS,
  text("ensemble.ssl.crlFile", null, "A PEM file with revocation lists for clients."),
  flag("ensemble.ssl.required", "false", "Whether the client port refuses clients without TLS."),
  flag("admin.forceHttps", "false", "Whether the admin server speaks HTTPS only."),
  flag("admin.needClientAuth", "false", "Requires a client certificate for admin HTTPS."),
  flag("admin.portUnification", "false", "Whether the admin server speaks both HTTP and HTTPS."),
  ...METRICS_KEYS.map((key) => fromLine({ ...key, isStrict: false })),
] as const satisfies readonly ConfigKey[];
