/** Real `ensemble server` processes with metrics ports, for one test. */
import { appendFileSync } from "node:fs";
import { onTestFinished } from "vitest";
import type { EnsembleClient } from "../../../../src/client/index.ts";
import { TestEnsemble } from "../../../support/ensemble/test-ensemble.ts";
import { eventually } from "../../../support/eventually.ts";
import { connect } from "../../../support/strict-client.ts";
import { formatZooCfg, type ZooCfg } from "../../../support/ensemble/member-layout.ts";
import { findFreePorts } from "../../../support/processes/ports.ts";
import { scrape } from "./prometheus.ts";

/** Long timeouts, so that a busy machine causes no event of its own. */
const patient: ZooCfg = {
  tickTime: 2000,
  initLimit: 30,
  syncLimit: 30,
  maxSessionTimeout: 90_000,
  preAllocSize: 64,
  "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
  "metricsProvider.httpHost": "127.0.0.1",
};

export class WatchedServers {
  readonly ensemble: TestEnsemble;
  /** The addresses of the metrics, in the order of the ids. */
  readonly addresses: readonly string[];

  private constructor(ensemble: TestEnsemble, addresses: readonly string[]) {
    this.ensemble = ensemble;
    this.addresses = addresses;
  }

  /** Writes the files of the servers, and starts none. */
  static async layOut(count: number, config: ZooCfg = {}): Promise<WatchedServers> {
    const ensemble = await TestEnsemble.layOut(count, { ...patient, ...config });
    onTestFinished(() => ensemble.dispose());
    const ports = await findFreePorts(count);
    for (const [index, port] of ports.entries()) {
      const line = formatZooCfg({ "metricsProvider.httpPort": port });
      appendFileSync(ensemble.member(index + 1).zooCfgPath, line);
    }
    return new WatchedServers(
      ensemble,
      ports.map((port) => `127.0.0.1:${port}`),
    );
  }

  static async start(count: number, config: ZooCfg = {}, env = {}): Promise<WatchedServers> {
    const servers = await WatchedServers.layOut(count, config);
    for (const id of servers.ensemble.ids) await servers.ensemble.startServer(id, { env });
    await servers.whenWhole();
    return servers;
  }

  /** Starts a killed server again, and waits until all are in sync. */
  async restart(...ids: readonly number[]): Promise<void> {
    for (const id of ids) await this.ensemble.startServer(id);
    await this.whenWhole();
  }

  async whenWhole(): Promise<void> {
    const { ids } = this.ensemble;
    for (const id of ids) await this.until(id, "up", (up) => up === 1);
    await this.ensemble.whenServing();
    if (ids.length > 1) await this.whenFollowed(ids.length - 1);
  }

  /** Waits for a leader with so many followers in sync; returns its id. */
  async whenFollowed(count: number): Promise<number> {
    const leader = await this.ensemble.whenLed();
    await this.until(leader, "synced_followers", (followers) => followers === count);
    return leader;
  }

  /** Returns the value of a series; NaN if it is missing. */
  async read(id: number, series: string): Promise<number> {
    return (await scrape(this.addresses[id - 1]!)).get(series) ?? NaN;
  }

  async until(id: number, series: string, isReached: (value: number) => boolean): Promise<void> {
    const isSo = async (): Promise<boolean> => isReached(await this.read(id, series));
    await eventually(`${series} of server ${id}: ${isReached.toString()}`, isSo);
  }

  async connect(ids?: readonly number[]): Promise<EnsembleClient> {
    const options = { sessionTimeoutMs: 90_000 };
    const client = await connect(this.ensemble.connectString(ids), options);
    onTestFinished(() => client.close());
    return client;
  }
}
