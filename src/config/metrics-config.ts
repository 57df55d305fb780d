/**
 * The metrics settings: which of ZooKeeper's metrics providers the file names, and where the
 * Prometheus provider listens.
 */
import { PORT_MAX } from "../base/index.ts";
import type { ConfigSource } from "./config-source.ts";
import { readMetricsHttps } from "./security/https-settings.ts";
import type { HttpsSettings } from "./security/port-tls.ts";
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
export interface MetricsConfig {
  /** @default "default" */
  readonly provider: MetricsProviderName;
  readonly mntrFormat: MntrFormat;
  /**
   * Where the Prometheus provider listens; port 0 takes any free port.
   * @default 0.0.0.0 and 7000
   */
  readonly host: string;
  /** Null when there is only the port with HTTPS. */
  readonly port: number | null;
  /** The port with HTTPS, and its settings; null when there is none. */
  readonly httpsPort: number | null;
  readonly https: HttpsSettings | null;
  /** Whether Prometheus also gets the metrics of the process. @default true */
  readonly exportRuntime: boolean;
}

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
export function readMetricsConfig(
  values: ConfigValues,
  { isOwnFile }: ConfigSource,
): MetricsConfig {
  const expected = `one of ${[...providers.keys()].join(", ")}`;
  const className = values.nonEmptyText("metricsProvider.className", expected);
  const provider = className === null ? "default" : providers.get(className);
  if (provider === undefined) throw values.error("metricsProvider.className", expected);
  const readPort = (key: string): number => {
    const port = values.integer(key);
    if (provider !== "prometheus" || (port >= 0 && port <= PORT_MAX)) return port;
    throw values.error(key, `a port from 0 to ${PORT_MAX}`);
  };
  const https = provider === "prometheus" ? readMetricsHttps(values) : null;
  const hasPlain = https === null || values.has("metricsProvider.httpPort");
  const labelsKey = "ensemble.mntrLabels";
  const hasLabels = values.has(labelsKey) ? values.boolean(labelsKey) : isOwnFile !== true;
  return {
    provider,
    mntrFormat: provider === "prometheus" && !hasLabels ? "both" : provider,
    host: values.text("metricsProvider.httpHost") ?? "0.0.0.0",
    port: hasPlain ? readPort("metricsProvider.httpPort") : null,
    httpsPort: https && readPort("metricsProvider.httpsPort"),
    https,
    exportRuntime: values.boolean("metricsProvider.exportJvmInfo"),
  };
}
