/**
 * Keys about authentication, access and encryption, a part of the table in `config-keys.ts`.
 * `config-key.ts` explains the columns. Each list is roughly in alphabetical order.
 */
import { describedText, flag, fromLine, noEffect, text } from "./config-key.ts";
import { refused, refusedIfOn, unordered, type ConfigKey } from "./config-key.ts";

export const CLIENT_AUTH_LEVELS = ["none", "want", "need"] as const;

const NO_TICKETS = "the server gets tickets from its keytab when it needs them";

function misleading(name: string, doc: string, reason: string): ConfigKey {
  return { ...noEffect(name, doc, reason), isMisleading: true };
}

/** Keys about client authentication and access control. */
const AUTH_KEYS = [
  flag("allowSaslFailedClients", "false", "Whether a client that fails SASL stays connected."),
  text("authProvider.*", null, "Enables a built-in ZooKeeper authentication provider, by class."),
  text("DigestAuthenticationProvider.digestAlg", "SHA1", "The hash of the digest scheme."),
  flag("DigestAuthenticationProvider.enabled", "true", "Enables the digest scheme."),
  text(
    "DigestAuthenticationProvider.superDigest",
    null,
    "The administrator's `super:<base64 of the hash of super:password>`.",
  ),
  text(
    "ensemble.operatorDigest",
    null,
    "`user:<base64 of the SHA-256 of user:password>` for the operator, with superuser access. " +
      "A reload applies another value.",
  ),
  text(
    "ensemble.secondOperatorDigest",
    null,
    "Another such digest during a rotation. A reload applies it, and disconnects the clients of " +
      "a digest that is removed.",
  ),
  flag("enforce.auth.enabled", "false", "Whether clients must authenticate before any request."),
  unordered(
    text(
      "enforce.auth.schemes",
      null,
      "Comma-separated schemes, one of which clients must use; `super` admits superusers.",
    ),
  ),
  unordered(
    text(
      "ensembleAuthName",
      null,
      "Names of this ensemble for the scheme `ensemble`, separated by commas.",
    ),
  ),
  noEffect(
    "IPAuthenticationProvider.usexforwardedfor",
    "Takes addresses of HTTP clients from a header.",
    "a sender can forge the header; the socket's address is used",
  ),
  {
    ...text(
      "java.security.auth.login.config",
      null,
      "The JAAS file with the passwords or the Kerberos keytabs for SASL.",
    ),
    from: "jvm",
  },
  {
    ...text("java.security.krb5.conf", "/etc/krb5.conf", "The file that names realms and KDCs."),
    from: "jvm",
  },
  { ...text("java.security.krb5.realm", null, "Overrides the default realm."), from: "jvm" },
  noEffect("jaasLoginRenew", "Time to renew a login.", NO_TICKETS),
  {
    ...flag("kerberos.removeHostFromPrincipal", "false", "Whether user names leave out `/host`."),
    word: "true",
  },
  {
    ...flag("kerberos.removeRealmFromPrincipal", "false", "Whether user names leave out `@REALM`."),
    word: "true",
  },
  noEffect("kerberos.*", "How a server gets its own tickets.", NO_TICKETS),
  noEffect(
    "requireKerberosConfig",
    "Requires a Kerberos configuration.",
    "without one, the default realm is that of the server's principal",
  ),
  text(
    "security.auth_to_local",
    "DEFAULT",
    "Rules that turn Kerberos principals into user names. A principal without a rule is refused.",
  ),
  refused(
    "letAnySaslUserDoX",
    "Makes every SASL user match one id.",
    "it would allow impersonation",
    [""],
  ),
  misleading(
    "requireClientAuthScheme",
    "Requires an authentication scheme.",
    "ZooKeeper does not read it either: see enforce.auth.enabled and enforce.auth.schemes",
  ),
  text("sasl.serverconfig", "Server", "The section of the JAAS file with the users."),
  text("SASLAuthenticationProvider.superPassword", null, "Password of the SASL user super."),
  flag("sessionRequireClientSASLAuth", "false", "Whether clients must authenticate by SASL."),
  {
    name: "skipACL",
    word: "yes",
    kind: "boolean",
    default: "no",
    doc: "Disables ACL checks.",
  },
  text("superUser", null, "A SASL superuser."),
  text("superUser.*", null, "Additional SASL superusers."),
  text("X509AuthenticationProvider.superUser", null, "The superuser's client certificate subject."),
] as const satisfies readonly ConfigKey[];

/** Keys about TLS for clients. */
const TLS_KEYS = [
  noEffect(
    "client.certReload",
    "Reloads rotated certificates.",
    "changed files are always read at the next connection",
  ),
  flag("client.portUnification", "false", "Whether the client port also accepts TLS."),
  noEffect("fips-mode", "Uses the platform's TLS only.", "the server always uses OpenSSL"),
  {
    name: "secureClientPort",
    from: "line",
    kind: "integer",
    default: null,
    min: 0,
    max: 65535,
    doc: "The port for clients with TLS.",
  },
  fromLine(
    describedText(
      "secureClientPortAddress",
      "every interface",
      "The address for clients with TLS.",
    ),
  ),
  flag(
    "ssl.allowReverseDnsLookup",
    "false",
    "Whether a client's certificate may match the reverse DNS name of its address.",
  ),
  refused("ssl.authProvider", "Verifies certificates.", "Java classes cannot be loaded", ["x509"]),
  text("ssl.ciphersuites", null, "The cipher suites by their standard names, separated by commas."),
  {
    ...text(
      "ssl.clientAuth",
      "need",
      "Client certificates: none, want (verified if sent) or need.",
    ),
    choices: CLIENT_AUTH_LEVELS,
  },
  flag(
    "ssl.clientHostnameVerification",
    "false",
    "Whether a client's certificate must name the address that it connects from.",
  ),
  refused("ssl.context.supplier.class", "Creates the TLS context.", "it is a Java class", [""]),
  refusedIfOn(
    "ssl.crl",
    "Fetches revocation lists.",
    "Node cannot fetch them; use ensemble.ssl.crlFile",
  ),
  unordered(describedText("ssl.enabledProtocols", "ssl.protocol", "Comma-separated TLS versions.")),
  {
    name: "ssl.handshakeDetectionTimeoutMillis",
    kind: "integer",
    default: "5000",
    unit: "ms",
    min: 1,
    doc: "TLS handshake timeout for clients.",
  },
  flag("ssl.hostnameVerification", "true", "Allows ssl.clientHostnameVerification."),
  text("ssl.keyStore.location", null, "Key store with the server's key and certificates."),
  text("ssl.keyStore.password", null, "The password of that file and its key."),
  text("ssl.keyStore.passwordPath", null, "File to read the password from."),
  describedText("ssl.keyStore.type", "by its content", "PEM, JKS or PKCS12."),
  refusedIfOn("ssl.ocsp", "Checks revocation with OCSP.", "Node does not support it"),
  text("ssl.protocol", "TLS", "A single TLS version, or TLS for 1.2 and 1.3."),
  noEffect("ssl.sslProvider", "Chooses a TLS library of Java.", "it is OpenSSL"),
  text("ssl.trustStore.location", null, "Trust store with the CA certificates."),
  text("ssl.trustStore.password", null, "The password of that file."),
  text("ssl.trustStore.passwordPath", null, "File to read the password from."),
  describedText("ssl.trustStore.type", "by its content", "PEM, JKS or PKCS12."),
] as const satisfies readonly ConfigKey[];

/** Keys about security between servers. */
const QUORUM_SECURITY_KEYS = [
  ...[
    flag("quorum.auth.enableSasl", "false", "Enables SASL authentication between servers."),
    flag("quorum.auth.learnerRequireSasl", "false", "Authenticates this server to its peers."),
    flag("quorum.auth.serverRequireSasl", "false", "Requires peers to authenticate."),
    text(
      "quorum.auth.learner.saslLoginContext",
      "QuorumLearner",
      "The JAAS section with this server's credentials.",
    ),
    text(
      "quorum.auth.server.saslLoginContext",
      "QuorumServer",
      "The JAAS section that authenticates peers.",
    ),
    text(
      "quorum.auth.kerberos.servicePrincipal",
      "zkquorum/localhost",
      "The principal of the other servers; `_HOST` stands for the host in `server.N`.",
    ),
  ].map((key) => fromLine(key)),
  fromLine(
    misleading(
      "quorum.auth.*",
      "Other keys with this prefix.",
      "ZooKeeper does not read it either",
    ),
  ),
  {
    ...unordered(
      text(
        "ensemble.quorum.auth.guests",
        null,
        "Hosts in the Kerberos principals of new servers, separated by commas.",
      ),
    ),
    live: "saslGuests",
  },
] as const satisfies readonly ConfigKey[];

/** Keys about authentication, access and encryption. */
export const SECURITY_KEYS = [
  ...AUTH_KEYS,
  ...TLS_KEYS,
  ...QUORUM_SECURITY_KEYS,
] as const satisfies readonly ConfigKey[];
