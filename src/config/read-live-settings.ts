/**
 * Reads the settings that may change while a server runs from the values of a configuration file.
 * Session weights follow ZooKeeper: global and renewed sessions never weigh less than local ones.
 */
import { isInSubtree, isValidPath } from "../wire/index.ts";
import { parseFourLetterWords } from "./four-letter-words.ts";
import type { ConnectionThrottleSettings, LiveSettings } from "./live-settings.ts";
import { readAdvertisedAddresses } from "./members/advertised-addresses.ts";
import { readIdentityLimits } from "./security/read-identity-limits.ts";
import type { ConfigValues } from "./syntax/config-values.ts";

/** Reads the live settings. @throws ConfigError for a value out of its range. */
export function readLiveSettings(
  values: ConfigValues,
  tickTimeMs: number,
  peers: Pick<LiveSettings, "quorumTls" | "saslGuests">,
): LiveSettings {
  return {
    ...peers,
    ...readSessionTimeouts(values, tickTimeMs),
    maxClientCnxns: values.integer("maxClientCnxns"),
    maxCnxns: values.integer("maxCnxns"),
    feedsMax: values.integer("ensemble.maxFeeds"),
    changeReadersMax: values.integer("ensemble.maxChangeReaders"),
    hasLinearizableReads: readIsLinearizable(values),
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
  };
}

function readIsLinearizable(values: ConfigValues): boolean {
  const kind = values.text("ensemble.reads") ?? "local";
  if (kind === "local" || kind === "linearizable") return kind === "linearizable";
  throw values.error("ensemble.reads", "local or linearizable");
}

function readInheritingPaths(values: ConfigValues): string[] {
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

function readSessionTimeouts(
  values: ConfigValues,
  tickTimeMs: number,
): Pick<LiveSettings, "minSessionTimeoutMs" | "maxSessionTimeoutMs"> {
  const minSet = values.integerOrNull("minSessionTimeout") ?? -1;
  const maxSet = values.integerOrNull("maxSessionTimeout") ?? -1;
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

function readConnectionThrottle(values: ConfigValues): ConnectionThrottleSettings {
  return {
    tokens: values.integer("connection_throttle_tokens"),
    fillTimeMs: values.integer("connection_throttle_fill_time"),
    fillCount: values.integer("connection_throttle_fill_count"),
    freezeTimeMs: values.integer("connection_throttle_freeze_time"),
    dropIncrease: values.number("connection_throttle_drop_increase"),
    dropDecrease: values.number("connection_throttle_drop_decrease"),
    decreaseRatio: values.number("connection_throttle_decrease_ratio"),
    weights: readWeights(values),
  };
}

function readWeights(values: ConfigValues): ConnectionThrottleSettings["weights"] {
  if (!values.boolean("connection_throttle_weight_enabled")) return null;
  const local = values.integer("connection_throttle_local_session_weight");
  return {
    local,
    global: Math.max(local, values.integer("connection_throttle_global_session_weight")),
    renewed: Math.max(local, values.integer("connection_throttle_renew_session_weight")),
  };
}
