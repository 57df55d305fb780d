/**
 * The settings that may change while a server runs. All parts of a server share this one object,
 * and read it each time they need a value. Only `ActiveSettings` changes it. `ConfigKey.live`
 * marks the keys that these settings come from.
 */
import { isInSubtree, isValidPath } from "../wire/index.ts";
import { parseFourLetterWords } from "./four-letter-words.ts";
import type { LiveField } from "./keys/config-keys.ts";
import { readAdvertisedAddresses } from "./members/advertised-addresses.ts";
import type { QuorumTlsSettings } from "./security/port-tls.ts";
import { readIdentityLimits } from "./security/read-identity-limits.ts";
import type { ConfigValues } from "./syntax/config-values.ts";

/** The current values of the live settings. */
export type LiveSettings = ReturnType<typeof readLiveSettings>;

/** How fast sessions may be opened. */
export type ConnectionThrottleSettings = ReturnType<typeof readConnectionThrottle>;

/** The tokens that each kind of session takes. */
export type SessionWeights = NonNullable<ReturnType<typeof readWeights>>;

interface PeerSettings {
  /** TLS for new connections between servers; null when there is none. */
  readonly quorumTls: QuorumTlsSettings | null;
  /** Hosts that may log in to the ports between servers with Kerberos, besides the members. */
  readonly saslGuests: readonly string[];
}

/** Reads the live settings. @throws ConfigError for a value out of its range. */
export function readLiveSettings(values: ConfigValues, tickTimeMs: number, peers: PeerSettings) {
  return {
    ...peers,
    ...readSessionTimeouts(values, tickTimeMs),
    maxClientCnxns: values.integer("maxClientCnxns"),
    maxCnxns: values.integer("maxCnxns"),
    feedsMax: values.integer("ensemble.maxFeeds"),
    changeReadersMax: values.integer("ensemble.maxChangeReaders"),
    hasLinearizableReads: values.choice("ensemble.reads") === "linearizable",
    hasZooKeeperPasswords: values.choice("ensemble.session.passwords") === "zookeeper",
    inheritingPaths: readInheritingPaths(values),
    isMemoryGuarded: values.boolean("ensemble.memoryGuard"),
    globalOutstandingLimit: values.integer("globalOutstandingLimit"),
    connectionThrottle: readConnectionThrottle(values),
    identityLimits: readIdentityLimits(values),
    advertised: readAdvertisedAddresses(values),
    fourLetterWords: parseFourLetterWords(
      values.text("4lw.commands.whitelist"),
      values.boolean("readonlymode.enabled"),
    ),
  } as const satisfies Record<LiveField, unknown>;
}

/** Returns the paths below which new nodes inherit ACLs, sorted. None is below another. */
function readInheritingPaths(values: ConfigValues): readonly string[] {
  const name = "ensemble.acl.inherit";
  const texts = values
    .text(name)
    ?.split(",")
    .map((text) => text.trim());
  const paths = [...new Set(texts)].sort();
  // These are more likely wrong separators, a comment or a pattern than parts of a name.
  if (!paths.every((path) => isValidPath(path) && !/[\s;*]/u.test(path))) {
    throw values.error(name, "comma-separated paths, such as /shop,/kafka");
  }
  return paths.filter((path) => !paths.some((top) => top !== path && isInSubtree(path, top)));
}

function readSessionTimeouts(values: ConfigValues, tickTimeMs: number) {
  const minSet = values.integer("minSessionTimeout") ?? -1;
  const maxSet = values.integer("maxSessionTimeout") ?? -1;
  const minSessionTimeoutMs = minSet === -1 ? tickTimeMs * 2 : minSet;
  const maxSessionTimeoutMs = maxSet === -1 ? tickTimeMs * 20 : maxSet;
  if (minSessionTimeoutMs > maxSessionTimeoutMs) {
    throw values.error(
      minSet === -1 ? "maxSessionTimeout" : "minSessionTimeout",
      `minSessionTimeout (${minSessionTimeoutMs} ms) not to exceed ` +
        `maxSessionTimeout (${maxSessionTimeoutMs} ms)`,
    );
  }
  return { minSessionTimeoutMs, maxSessionTimeoutMs };
}

function readConnectionThrottle(values: ConfigValues) {
  return {
    tokens: values.integer("connection_throttle_tokens"),
    fillTimeMs: values.integer("connection_throttle_fill_time"),
    fillCount: values.integer("connection_throttle_fill_count"),
    freezeTimeMs: values.integer("connection_throttle_freeze_time"),
    dropIncrease: values.number("connection_throttle_drop_increase"),
    dropDecrease: values.number("connection_throttle_drop_decrease"),
    decreaseRatio: values.number("connection_throttle_decrease_ratio"),
    /** Null when each session takes one token. */
    weights: readWeights(values),
  } as const;
}

/** As in ZooKeeper, global and renewed sessions never weigh less than local ones. */
function readWeights(values: ConfigValues) {
  if (!values.boolean("connection_throttle_weight_enabled")) return null;
  const local = values.integer("connection_throttle_local_session_weight");
  return {
    local,
    global: Math.max(local, values.integer("connection_throttle_global_session_weight")),
    renewed: Math.max(local, values.integer("connection_throttle_renew_session_weight")),
  } as const;
}
