/**
 * Provides a server's metrics: to Prometheus over HTTP, and to `mntr` and the admin server as
 * pairs. As in ZooKeeper, the configured provider determines what is available. The default
 * provider serves `mntr`, the Prometheus provider also opens a port, and the null provider has no
 * metrics.
 */
import type { Logger, Summary } from "../../base/index.ts";
import type { MetricsConfig } from "../../config/index.ts";
import type { ServerTls } from "../tls/index.ts";
import { hideInGauges, hideNamespaces } from "./hide-names.ts";
import type { MachineProbe } from "./machine-probe.ts";
import { formatMetricPairs, type MetricPair } from "./metric-pairs.ts";
import type { Reading } from "./metric-row.ts";
import { samplesOf, seriesOf } from "./metric-samples.ts";
import { METRIC_ROWS } from "./metric-table.ts";
import { MetricsEndpoint } from "./metrics-endpoint.ts";
import type { MetricSources, ShowPath } from "./server-gauges.ts";

/** Half of the longest time that quantiles cover, in ms (60 s, as in ZooKeeper). */
const ROTATE_EVERY_MS = 60_000;

const showAll: ShowPath = (path) => path;
const showNone: ShowPath = () => "/*";

export class MetricsService {
  readonly #config: MetricsConfig;
  readonly #sources: MetricSources;
  readonly #logger: Logger;
  readonly #tls: ServerTls;
  #endpoints: readonly MetricsEndpoint[] = [];
  #machine: MachineProbe | undefined;
  /** The reading for the current scrape, taken once for all rows. */
  #reading: Reading;
  #rotation: NodeJS.Timeout | undefined;
  /** The values of the counters at the last reset, by name. */
  #before: ReadonlyMap<string, number> = new Map();
  #carried: Map<string, number> | undefined;

  constructor(config: MetricsConfig, sources: MetricSources, logger: Logger, tls: ServerTls) {
    this.#tls = tls;
    this.#config = config;
    this.#sources = sources;
    this.#logger = logger;
    this.#reading = this.#read(showNone);
  }

  /**
   * Opens the port for Prometheus, if its provider is configured.
   *
   * @throws ListenError when the port is not available.
   */
  async start(): Promise<void> {
    if (this.#config.provider !== "prometheus") return;
    this.#endpoints = await this.#createEndpoints();
    for (const endpoint of this.#endpoints) await endpoint.listen();
    this.#rotation = setInterval(() => {
      this.#rotate();
    }, ROTATE_EVERY_MS);
    this.#rotation.unref();
  }

  get sources(): MetricSources {
    return this.#sources;
  }

  stop(): void {
    clearInterval(this.#rotation);
    for (const endpoint of this.#endpoints) endpoint.close();
  }

  /** Returns what `mntr` shows besides version and role, without the prefix `zk_`. */
  metricPairs(show: ShowPath): MetricPair[] {
    const pairs = formatMetricPairs(METRIC_ROWS, this.#read(show), this.#config.mntrFormat);
    if (this.#before.size === 0) return pairs;
    return pairs.map(([name, value, isDecimal]) => {
      return [name, value - (this.#before.get(name) ?? 0), isDecimal];
    });
  }

  /**
   * Resets all metrics of `mntr` except gauges. Prometheus's counters continue, as in ZooKeeper,
   * because a scraper would take a lower value for a restart.
   */
  reset(): void {
    const { mntrFormat } = this.#config;
    if (mntrFormat === "prometheus" || mntrFormat === "none") return;
    // Callers see either the names of the top-level znodes, or their total.
    const readings = [showAll, showNone].map((show) => this.#read(show));
    const counters = METRIC_ROWS.filter(({ type }) => type === "counter");
    this.#before = new Map(
      readings
        .flatMap((reading) => formatMetricPairs(counters, reading, "default"))
        .map(([name, value]) => [name, value]),
    );
    const totals = METRIC_ROWS.filter(({ type }) => type === "summary" || type === "histogram")
      .flatMap((row) => readings.flatMap((reading) => samplesOf(row, reading)))
      .filter(({ labels }) => !("quantile" in labels));
    const carried = (this.#carried ??= new Map<string, number>());
    for (const total of totals) carried.set(seriesOf(total), total.value);
    for (const summary of this.#summaries()) summary.reset();
  }

  /** Creates the endpoints. Loads prom-client only here, because it takes 20 MB of memory. */
  async #createEndpoints(): Promise<MetricsEndpoint[]> {
    const { createRegistry } = await import("./metrics-registry.ts");
    const { host, port, httpsPort, exportRuntime } = this.#config;
    const registry = createRegistry(METRIC_ROWS, () => this.#reading, exportRuntime);
    const { MachineProbe } = await import("./machine-probe.ts");
    const machine = new MachineProbe(this.#sources.disk, this.#logger);
    this.#machine = machine;
    const scrape = async (remoteAddress: string): Promise<string> => {
      await machine.refresh();
      // The registry reads all rows before it first waits, so no other scrape comes between.
      this.#reading = this.#read(this.#sources.pathsFor(remoteAddress));
      return registry.metrics();
    };
    const { contentType } = registry;
    const shared = { host, logger: this.#logger, scrape, contentType };
    const at = (number: number | null, tls: ServerTls | null): MetricsEndpoint[] =>
      number === null ? [] : [new MetricsEndpoint({ ...shared, port: number, tls })];
    return [...at(port, null), ...at(httpsPort, this.#tls)];
  }

  #read(show: ShowPath): Reading {
    const machine = this.#machine?.last;
    const carried = this.#carried;
    const gauges = hideInGauges(this.#sources.gauges(), show);
    const namespaces = hideNamespaces(this.#sources.counters.namespaces.all, show);
    return { ...this.#sources, gauges, namespaces, machine, carried };
  }

  #rotate(): void {
    for (const summary of this.#summaries()) summary.rotate();
  }

  *#summaries(): Generator<Summary, void, undefined> {
    const { counters, syncMs, snapshotMs } = this.#sources;
    yield* counters.summaries();
    yield* [syncMs, snapshotMs];
  }
}
