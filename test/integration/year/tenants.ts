/**
 * Tenants whose passwords rotate each month. Each has a client with `exactlyOnce` that counts through
 * all upheavals, and may lose neither a request nor its session. A third tenant is their noisy
 * neighbour.
 */
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { ZkError, type EnsembleClient } from "../../../src/client/index.ts";
import { askAdmin } from "../../support/clients/admin-client.ts";
import type { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import { eventually } from "../../support/eventually.ts";
import { connect } from "../../support/strict-client.ts";
import { NOISY, NOISY_QUOTA_BYTES, NoisyTenant } from "./noisy-tenant.ts";
import { TIMEOUT_MS } from "./upheavals.ts";

export const TENANTS = ["shop", "bank"] as const;
export const TENANT_SESSION_MS = 30_000;

const ALL = [...TENANTS, NOISY];
const ROUNDS_IN_A_SESSION = 200;
const PAUSE_MS = 10;

export class Tenants {
  readonly noisy = new NoisyTenant();
  /** Increments that were acknowledged. */
  readonly #counts = new Map<string, number>(TENANTS.map((name) => [name, 0]));
  readonly #file: string;
  #generation = 0;

  constructor(file: string) {
    this.#file = file;
    this.#writeFile();
  }

  get increments(): number {
    return [...this.#counts.values()].reduce((sum, count) => sum + count);
  }

  /** The previous password, which a server knows before and after it has reloaded. */
  loginOf(name: string): string {
    return `${name}:${name}-${this.#generation - 1}`;
  }

  /** Also revokes the password of the last month. */
  rotate(ensemble: TestEnsemble): void {
    this.#generation += 1;
    this.#writeFile();
    for (const id of ensemble.ids) process.kill(ensemble.process(id).pid, "SIGHUP");
  }

  async createCounters(ensemble: TestEnsemble): Promise<void> {
    for (const name of ALL) {
      await using client = await this.#connect(ensemble, name);
      const hasRoot = async (): Promise<boolean> => (await client.exists(`/${name}`)) !== null;
      await eventually(`${name} has its root`, hasRoot, TIMEOUT_MS);
      await client.create(`/${name}/count`);
    }
  }

  /** Rejects if a write fails, is lost or is applied twice, or if a tenant can read its neighbour. */
  async workWhile(ensemble: TestEnsemble, isBusy: () => boolean): Promise<void> {
    const work = async (name: string, index: number): Promise<void> => {
      while (isBusy()) {
        await using client = await this.#connect(ensemble, name);
        await expectClosed(client, `/${TENANTS.at(index - 1)}/count`);
        for (let round = 0; round < ROUNDS_IN_A_SESSION && isBusy(); round++) {
          await this.#increment(client, name);
          await sleep(PAUSE_MS);
        }
      }
    };
    const flood = this.noisy.floodWhile(() => this.#connect(ensemble, NOISY), isBusy);
    await Promise.all([...TENANTS.map(work), flood]);
  }

  /** Waits until each server counts only the root and the counter of each tenant. */
  async whenAtRest(ensemble: TestEnsemble, metricsPort: number): Promise<void> {
    const expected = ALL.flatMap((name) => {
      const bytes = `/${name}`.length + `/${name}/count`.length;
      return Object.entries({ ready: 1, znodes: 2, bytes, connections: 0, watches: 0 }).map(
        ([figure, value]) => `ensemble_tenant_${figure}{tenant="${name}"} ${value}`,
      );
    });
    for (const { id, host } of ensemble.members) {
      const isAtRest = async (): Promise<boolean> => {
        const { body } = await askAdmin(metricsPort, "/metrics", { host });
        const lines = new Set(body.toString().split("\n"));
        return expected.every((line) => lines.has(line));
      };
      await eventually(`server ${id} reports ${expected.join(", ")}`, isAtRest, TIMEOUT_MS, 500);
    }
  }

  /** If one of these ran twice, it would fail or skip a version. */
  async #increment(client: EnsembleClient, name: string): Promise<void> {
    const count = this.#counts.get(name)! + 1;
    const order = `/${name}/order-${count}`;
    const [, { version }] = await Promise.all([
      client.create(order, "paid"),
      client.setData(`/${name}/count`, ""),
      client.getData(order),
      client.delete(order),
    ]);
    if (version !== count) throw new Error(`Write ${count} of ${name} got version ${version}`);
    this.#counts.set(name, count);
  }

  #connect(ensemble: TestEnsemble, name: string): Promise<EnsembleClient> {
    return connect(ensemble.connectString(), {
      auth: [{ scheme: "digest", auth: this.loginOf(name) }],
      exactlyOnce: name !== NOISY,
      sessionTimeoutMs: TENANT_SESSION_MS,
      firstConnectTimeoutMs: TIMEOUT_MS,
    });
  }

  #writeFile(): void {
    const lines = ALL.flatMap((name) => [
      `${name}.path=/${name}`,
      `${name}.password=${name}-${this.#generation}`,
      `${name}.previousPassword=${name}-${this.#generation - 1}`,
      `${name}.znodes=100000`,
      `${name}.bytes=${name === NOISY ? NOISY_QUOTA_BYTES : 10_000_000}`,
      `${name}.requestsPerSecond=100000\n`,
    ]);
    writeFileSync(this.#file, lines.join("\n"), { mode: 0o600 });
  }
}

async function expectClosed(client: EnsembleClient, path: string): Promise<void> {
  try {
    await client.getData(path);
  } catch (error) {
    if (error instanceof ZkError && error.code === "noAuth") return;
    throw error;
  }
  throw new Error(`A neighbour could read ${path}`);
}
