/** The settings with which a JVM restricts its program, and which Ensemble cannot apply. */

/** What a program does. */
export type JavaFeature = "serves" | "logsIn" | "acceptsTls" | "dialsTls";

export interface Restriction {
  readonly name: RegExp;
  /** It matters if the program has one of these. */
  readonly of: readonly JavaFeature[];
  /** The values that restrict nothing. @default the empty one */
  readonly harmless?: RegExp;
  readonly expected: string;
}

/** Names a file with `SECURITY_PROPERTIES`. */
export const SECURITY_FILE_KEY = "java.security.properties";

const TLS = ["acceptsTls", "dialsTls"] as const;
const LOGINS = ["serves", "logsIn"] as const;

const VERSIONS = "zookeeper.ssl.enabledProtocols instead, or its ssl.quorum form between servers";
const SUITES = "zookeeper.ssl.ciphersuites instead, or its ssl.quorum form between servers";
const ALGORITHMS =
  "it to be unset, because TLS is OpenSSL's; zookeeper.ssl.enabledProtocols and " +
  "zookeeper.ssl.ciphersuites restrict it";
const REVOCATION = {
  of: TLS,
  harmless: /^(?:false)?$/iu,
  expected: "false, because Ensemble cannot check revocation online",
} as const;

/** Those that `-D` sets. */
export const SYSTEM_PROPERTIES: readonly Restriction[] = [
  { name: /^jdk\.tls\.server\.protocols$/u, of: ["acceptsTls"], expected: VERSIONS },
  { name: /^jdk\.tls\.client\.protocols$/u, of: ["dialsTls"], expected: VERSIONS },
  { name: /^jdk\.tls\.server\.cipherSuites$/u, of: ["acceptsTls"], expected: SUITES },
  { name: /^jdk\.tls\.client\.cipherSuites$/u, of: ["dialsTls"], expected: SUITES },
  { name: /^jdk\.tls\.server\.SignatureSchemes$/u, of: ["acceptsTls"], expected: ALGORITHMS },
  { name: /^jdk\.tls\.client\.SignatureSchemes$/u, of: ["dialsTls"], expected: ALGORITHMS },
  { name: /^jdk\.tls\.namedGroups$/u, of: TLS, expected: ALGORITHMS },
  { name: /^com\.sun\.net\.ssl\.checkRevocation$/u, ...REVOCATION },
  {
    name: /^java\.security\.manager$/u,
    of: ["serves"],
    harmless: /^(?:dis)?allow$/u,
    expected: "it to be unset, because Ensemble cannot enforce a Java security policy",
  },
];

/** Those of the file `java.security`. Java ignores them after `-D`. */
export const SECURITY_PROPERTIES: readonly Restriction[] = [
  {
    name: /^login\.config\.url\.\d+$/u,
    of: LOGINS,
    expected: "-Djava.security.auth.login.config instead",
  },
  {
    name: /^login\.configuration\.provider$/u,
    of: LOGINS,
    harmless: /^(?:(?:sun\.security\.provider|com\.sun\.security\.auth\.login)\.ConfigFile)?$/u,
    expected: "a JAAS file instead, because Java classes cannot be loaded",
  },
  { name: /^include$/u, of: [...LOGINS, ...TLS], expected: "the included settings in this file" },
  {
    name: /^jdk\.(?:(?:tls|certpath)\.disabledAlgorithms|disabled\.namedCurves)$/u,
    of: TLS,
    expected: ALGORITHMS,
  },
  {
    name: /^security\.provider\.\d+$/u,
    of: TLS,
    harmless: /^(?!.*fips)/iu,
    expected: "no FIPS provider, because Java classes cannot be loaded",
  },
  { name: /^ocsp\.enable$/u, ...REVOCATION },
];

/** Whether a system property may restrict a JVM. */
export function isJavaRestriction(key: string): boolean {
  return key === SECURITY_FILE_KEY || SYSTEM_PROPERTIES.some(({ name }) => name.test(key));
}
