/**
 * Validates the `spec.config` settings that affect the operator. Some are reserved for it. Others
 * must not have values that lock it out: it queries the admin servers, and reconfigures as a client
 * with a password. The members' own validation is not part of this file.
 */
import { SESSION_KEY_FILE_KEY } from "../../config/index.ts";
import { ADVERTISED_KEY, EXTERNAL_PORT_KEY } from "../../config/keys/index.ts";
import { JAAS_KEY, KEY_FILE_KEY, SASL_STEP_KEYS, requiredSchemesOf } from "../login-settings.ts";
import { isYes } from "../member-settings.ts";

/** Settings that cannot be set. */
const OPERATOR_KEYS: readonly string[] = [
  "admin.enableServer",
  "admin.serverAddress",
  "admin.serverPort",
  "clientPort",
  "clientPortAddress",
  "dataDir",
  "dataLogDir",
  "datadir.autocreate",
  "db.autocreate",
  "dynamicConfigFile",
  "ensemble.bootstrap",
  EXTERNAL_PORT_KEY,
  "ensemble.id",
  "ensemble.joiners",
  "ensemble.operatorDigest",
  "ensemble.secondOperatorDigest",
  "ensemble.ssl.required",
  "peerType",
  "quorumListenOnAllIPs",
  "standaloneEnabled",
];
const OPERATOR_KEY_PREFIXES: readonly string[] = ["server.", "group.", "weight.", ADVERTISED_KEY];

type Config = Readonly<Record<string, string>>;

/** A setting with values that would lock the operator out. */
interface LockoutRule {
  readonly key: string;
  /** The value that it must have, and why. */
  readonly expected: string;
  /** @param config - all settings, without ZooKeeper's prefix. */
  readonly isAllowed: (value: string, config: Config) => boolean;
}

const NO_STORES = "because member certificates are configured only in spec.tls";
const METRICS_TLS = /^metricsProvider\.(?:httpsPort$|ssl\.)/u;

const LOCKOUT_RULES: readonly LockoutRule[] = [
  {
    key: "reconfigEnabled",
    expected: "true, because the operator needs it to change members",
    isAllowed: isYes,
  },
  {
    key: "DigestAuthenticationProvider.enabled",
    expected: "true, because the operator authenticates to members with digest",
    isAllowed: isYes,
  },
  ...[KEY_FILE_KEY, SESSION_KEY_FILE_KEY, JAAS_KEY].map((key): LockoutRule => {
    const expected = "an absolute path, because members use a different working directory";
    return { key, expected, isAllowed: (value) => value.startsWith("/") };
  }),
  ...[SASL_STEP_KEYS[0], "sessionRequireClientSASLAuth"].map((key): LockoutRule => {
    const expected = `false, unless ${JAAS_KEY} names a JAAS file`;
    return { key, expected, isAllowed: (value, config) => !isYes(value) || JAAS_KEY in config };
  }),
  {
    key: "enforce.auth.schemes",
    expected: `an additional scheme, unless ${JAAS_KEY} names a JAAS file`,
    isAllowed: (_, config) => requiredSchemesOf(config).join() !== "sasl" || JAAS_KEY in config,
  },
  {
    key: "ensemble.maxFeeds",
    expected: `more than 0, because backups need a feed when ${SASL_STEP_KEYS[2]} is set`,
    isAllowed: (value, config) => Number(value) !== 0 || !isYes(config[SASL_STEP_KEYS[2]]),
  },
  {
    key: "admin.commandURL",
    expected: "/commands, because the operator uses that path",
    isAllowed: (value) => value === "/commands",
  },
  ...["sslQuorum", "admin.forceHttps", "admin.needClientAuth", "admin.portUnification"].map(
    (key): LockoutRule => ({
      key,
      expected: `false, ${NO_STORES}`,
      isAllowed: (value) => !isYes(value),
    }),
  ),
];

/** Returns the problems of settings for the operator, by key: sentences that begin with the key. */
export function findKeyProblems(config: Config): ReadonlyMap<string, string> {
  const entries = Object.entries(config);
  const plain = Object.fromEntries(entries.map(([key, value]) => [withoutPrefix(key), value]));
  const problems = new Map<string, string>();
  for (const [key, value] of entries) {
    if (isOperatorKey(withoutPrefix(key))) {
      problems.set(key, `${key}: must not be set, because the operator sets it`);
      continue;
    }
    if (METRICS_TLS.test(withoutPrefix(key))) {
      problems.set(key, `${key}: must not be set, ${NO_STORES}`);
      continue;
    }
    const rule = LOCKOUT_RULES.find((candidate) => candidate.key === withoutPrefix(key));
    if (rule === undefined || rule.isAllowed(value, plain)) continue;
    problems.set(key, `${key}: expected ${rule.expected}, found '${value}'`);
  }
  return problems;
}

/** Whether the operator sets a key itself. */
export function isOperatorKey(key: string): boolean {
  return (
    OPERATOR_KEYS.includes(key) || OPERATOR_KEY_PREFIXES.some((prefix) => key.startsWith(prefix))
  );
}

export function withoutPrefix(key: string): string {
  return key.replace(/^zookeeper\./u, "");
}
