/**
 * The metrics settings: which of ZooKeeper's metrics providers the file names, and where the
 * Prometheus provider listens.
 */
import { PORT_MAX } from "../base/index.ts";
import type { ConfigSource } from "./config-source.ts";
import { readMetricsHttps } from "./security/https-settings.ts";
import type { ConfigValues } from "./syntax/config-values.ts";

/**
 * The metrics provider: `default` serves `mntr`, `prometheus` also has an HTTP endpoint, and `none`
 * exports no metrics.
 */
type MetricsProviderName = "default" | "prometheus" | "none";

/**
 * The lines of `mntr`: those of a provider, or `both`. That has the lines of the default provider,
 * and those of the Prometheus provider that have no labels.
 */
export type MntrFormat = MetricsProviderName | "both";

/** How metrics are exported. */
export type MetricsConfig = ReturnType<typeof readMetricsConfig>;

const providers: ReadonlyMap<string, MetricsProviderName> = new Map([
  ["org.apache.zookeeper.metrics.impl.DefaultMetricsProvider", "default"],
  ["org.apache.zookeeper.metrics.impl.NullMetricsProvider", "none"],
  ["org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider", "prometheus"],
]);

/**
 * Reads the metrics settings.
 *
 * @throws ConfigError when the class is not one of ZooKeeper's, or the port is out of range.
 */
export function readMetricsConfig(values: ConfigValues, { isOwnFile }: ConfigSource) {
  const expected = `one of ${[...providers.keys()].join(", ")}`;
  const className = values.nonEmptyText("metricsProvider.className", expected);
  const provider = className === null ? "default" : providers.get(className);
  if (provider === undefined) throw values.error("metricsProvider.className", expected);
  const readPort = (key: `metricsProvider.${"http" | "https"}Port`): number | null => {
    const port = values.integer(key);
    if (port === null || provider !== "prometheus" || (port >= 0 && port <= PORT_MAX)) return port;
    throw values.error(key, `a port from 0 to ${PORT_MAX}`);
  };
  const https = provider === "prometheus" ? readMetricsHttps(values) : null;
  const hasPlain = https === null || values.has("metricsProvider.httpPort");
  const port = hasPlain ? readPort("metricsProvider.httpPort") : null;
  const httpsPort = https && readPort("metricsProvider.httpsPort");
  if (port !== null && port !== 0 && port === httpsPort) {
    const expected = "another port than metricsProvider.httpsPort; remove the key for HTTPS only";
    throw values.error("metricsProvider.httpPort", expected);
  }
  const labelsKey = "ensemble.mntrLabels";
  const hasLabels = values.has(labelsKey) ? values.boolean(labelsKey) : isOwnFile !== true;
  return {
    provider,
    mntrFormat: provider === "prometheus" && !hasLabels ? "both" : provider,
    host: values.textOrDefault("metricsProvider.httpHost"),
    /** Null when there is only the port with HTTPS; 0 takes any free port. */
    port,
    httpsPort,
    https,
    exportRuntime: values.boolean("metricsProvider.exportJvmInfo"),
  } as const;
}
