/** One client that writes 2 MB/s. Latency counts from when a write was due, and includes retries. */
import { setTimeout as sleep } from "node:timers/promises";
import { toError } from "../../src/base/index.ts";
import type { EnsembleClient } from "../../src/client/index.ts";
import { eventually } from "../../test/support/eventually.ts";
import { quantile } from "../large-tree.ts";
import { textAt } from "./source-tree.ts";

const VALUE_BYTES = 1000;
const TICK_MS = 10;
const WRITES_PER_TICK = 20;
/** Writes that are due while this many have no reply are dropped, so a slow system still finishes. */
const IN_FLIGHT_MAX = 2000;
const PATHS = Array.from({ length: 1000 }, (_, index) => `/load/${index}`);

const valueOf = (index: number): Buffer => textAt(index * VALUE_BYTES, VALUE_BYTES);

export interface LoadResult {
  readonly p99Ms: number;
  readonly maxMs: number;
  readonly megabytesPerSecond: number;
}

export class WriteLoad {
  readonly #client: EnsembleClient;
  readonly #timer = setInterval(() => this.#sendDue(), TICK_MS / 2);
  /** By write; undefined until it is acknowledged. */
  readonly #acks: ({ readonly zxid: bigint; readonly latencyMs: number } | undefined)[] = [];
  #dueMs = performance.now();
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

  /** Begins a measurement. The returned function ends it, and waits for its writes. */
  measure(timeoutMs: number): () => Promise<LoadResult> {
    const [from, startMs] = [this.#acks.length, performance.now()];
    return async () => {
      const [to, durationMs] = [this.#acks.length, performance.now() - startMs];
      const isDone = (): boolean => {
        if (this.#failure !== undefined) throw this.#failure;
        return !this.#acks.slice(from, to).includes(undefined);
      };
      await eventually("the writes are acknowledged", isDone, timeoutMs);
      const latencies = this.#acks.slice(from, to).map((ack) => ack?.latencyMs ?? Infinity);
      const megabytesPerSecond = ((to - from) * VALUE_BYTES) / durationMs / 1000;
      return {
        p99Ms: quantile(latencies, 0.99),
        maxMs: quantile(latencies, 1),
        megabytesPerSecond,
      };
    };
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
    for (const nowMs = performance.now(); this.#dueMs <= nowMs; this.#dueMs += TICK_MS) {
      for (let sent = 0; sent < WRITES_PER_TICK && this.#inFlight < IN_FLIGHT_MAX; sent++) {
        this.#write(this.#dueMs).catch((error: unknown) => {
          this.#failure ??= toError(error);
        });
      }
    }
  }

  async #write(dueMs: number): Promise<void> {
    const index = this.#acks.push(undefined) - 1;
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
