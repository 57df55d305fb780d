/**
 * One client that writes 2 MB/s. Latency counts from when a write was due, and includes retries, so
 * an outage delays every write that falls into it.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { toError } from "../../src/base/index.ts";
import type { EnsembleClient } from "../../src/client/index.ts";
import { eventually } from "../../test/support/eventually.ts";
import { quantile } from "../large-tree.ts";
import { textAt } from "./source-tree.ts";

const VALUE_BYTES = 1000;
const TICK_MS = 10;
const WRITES_PER_TICK = 20;
const IN_FLIGHT_MAX = 2000;
const PATHS = Array.from({ length: 1000 }, (_, index) => `/load/${index}`);

const valueOf = (index: number): Buffer => textAt(index * VALUE_BYTES, VALUE_BYTES);

export class WriteLoad {
  readonly #client: EnsembleClient;
  readonly #startMs = performance.now();
  readonly #timer = setInterval(() => this.#sendDue(), TICK_MS / 2);
  /** By write; undefined until it is acknowledged. */
  readonly #acks: ({ readonly zxid: bigint; readonly latencyMs: number } | undefined)[] = [];
  #inFlight = 0;
  #failure: Error | undefined;

  private constructor(client: EnsembleClient) {
    this.#client = client;
  }

  static async start(client: EnsembleClient): Promise<WriteLoad> {
    await client.create("/load");
    await Promise.all(PATHS.map((path) => client.create(path, valueOf(0))));
    return new WriteLoad(client);
  }

  /** The number of writes that were due so far. */
  get dueCount(): number {
    return Math.ceil((performance.now() - this.#startMs) / TICK_MS) * WRITES_PER_TICK;
  }

  /** Returns the latencies since `dueCount` was `from`, once the client has caught up. */
  async latenciesSince(from: number, timeoutMs: number): Promise<{ p99Ms: number; maxMs: number }> {
    const to = this.dueCount;
    const hasCaughtUp = (): boolean => {
      if (this.#failure !== undefined) throw this.#failure;
      if (this.#acks.length < Math.max(to, this.dueCount - IN_FLIGHT_MAX)) return false;
      return !this.#acks.slice(from, to).includes(undefined);
    };
    await eventually("the writes are acknowledged", hasCaughtUp, timeoutMs);
    const latencies = this.#acks.slice(from, to).map((ack) => ack?.latencyMs ?? Infinity);
    return { p99Ms: quantile(latencies, 0.99), maxMs: quantile(latencies, 1) };
  }

  /** Returns the last acknowledged write of each path, up to `zxid`. */
  stateAt(zxid: bigint): Map<string, { zxid: bigint; data: Buffer }> {
    const state = new Map<string, { zxid: bigint; data: Buffer }>();
    for (const [index, ack] of this.#acks.entries()) {
      const path = PATHS[index % PATHS.length]!;
      if (ack === undefined || ack.zxid > zxid || ack.zxid < (state.get(path)?.zxid ?? 0n))
        continue;
      state.set(path, { zxid: ack.zxid, data: valueOf(index) });
    }
    return state;
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await this.#client.close();
  }

  #sendDue(): void {
    const { dueCount } = this;
    while (this.#acks.length < dueCount && this.#inFlight < IN_FLIGHT_MAX) {
      this.#write(this.#acks.push(undefined) - 1).catch((error: unknown) => {
        this.#failure ??= toError(error);
      });
    }
  }

  async #write(index: number): Promise<void> {
    const dueMs = this.#startMs + Math.floor(index / WRITES_PER_TICK) * TICK_MS;
    this.#inFlight += 1;
    while (this.#acks[index] === undefined) {
      try {
        const { mzxid } = await this.#client.setData(PATHS[index % PATHS.length]!, valueOf(index));
        this.#acks[index] = { zxid: mzxid, latencyMs: performance.now() - dueMs };
      } catch (error) {
        if ((error as { code?: string }).code !== "connectionLoss") throw error;
        await sleep(TICK_MS);
      }
    }
    this.#inFlight -= 1;
  }
}
