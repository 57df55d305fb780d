/**
 * The settings of members. Defaults apply first, then the spec's `config`, then what the
 * operator decides. All operators render settings with this file.
 */
import { LIVE_KEYS, findConfigKey, formatProperty, parseOwnFlag } from "../config/keys/index.ts";

/** Settings of a `zoo.cfg`, by key. */
export type Settings = Readonly<Record<string, string>>;

/** Defaults that the spec's `config` can override. */
const DEFAULT_SETTINGS: Settings = {
  tickTime: "2000",
  initLimit: "10",
  syncLimit: "5",
  "4lw.commands.whitelist": "srvr, ruok, stat, mntr, conf, cons, isro",
};

const PROVIDER_KEY = "metricsProvider.className";
const PROMETHEUS = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";

/**
 * Adds the metrics defaults: members serve Prometheus, and answer `mntr` like a default ZooKeeper.
 * Setting the Prometheus provider explicitly selects its `mntr` format, as in ZooKeeper.
 */
export function withMetrics(config: Settings): Settings {
  const isChosen = readSettings(config)[PROVIDER_KEY] === PROMETHEUS;
  return {
    [PROVIDER_KEY]: PROMETHEUS,
    ...(isChosen && { "ensemble.mntrLabels": "true" }),
    ...config,
  };
}

/**
 * Merges all settings of a member.
 *
 * @param config - settings of the spec, with or without ZooKeeper's prefix.
 * @param own - settings of the operator, which override all others.
 */
export function mergeSettings(config: Settings, own: Settings): Record<string, string> {
  const settings: Record<string, string> = { ...DEFAULT_SETTINGS };
  for (const [key, value] of Object.entries(config)) {
    settings[key.replace(/^zookeeper\./u, "")] = value;
  }
  return { ...settings, ...own };
}

/** Returns the settings as a server reads them: trimmed, and under their canonical names. */
export function readSettings(config: Settings): Settings {
  const entries = Object.entries(mergeSettings(config, {})).map(([key, value]) => {
    const name = findConfigKey(key)?.name ?? key;
    return [name.endsWith("*") ? key : name, value.trim()] as const;
  });
  return Object.fromEntries(entries);
}

/** Returns the port where members accept observers besides the quorum port; null if none. */
export function observerPortOf(config: Settings): number | null {
  const port = Number(readSettings(config)["observerMasterPort"] ?? 0);
  return port > 0 ? port : null;
}

/** Reads a value like the servers do. They refuse a value that is neither yes nor no themselves. */
export function isYes(value: string | undefined): boolean {
  return parseOwnFlag(value?.trim() ?? "") === true;
}

/** Whether the leader of members with these settings serves clients. */
export function isLeaderServing(config: Settings): boolean {
  return isYes(readSettings(config)["leaderServes"] ?? "yes");
}

/**
 * Removes the live settings from a text made by `renderSettings()`. The rest takes effect only when
 * a member starts.
 */
export function withoutLiveSettings(text: string): string {
  const starts = LIVE_KEYS.map((key) => (key.endsWith(".*") ? key.slice(0, -1) : `${key}=`));
  const isLive = (line: string): boolean => starts.some((start) => line.startsWith(start));
  return text
    .split("\n")
    .filter((line) => !isLive(line))
    .join("\n");
}

/** Returns the lines of a `zoo.cfg`, in the order of the settings. */
export function renderSettings(settings: Settings): string[] {
  return Object.entries(settings).map(([key, value]) => formatProperty(key, value));
}
