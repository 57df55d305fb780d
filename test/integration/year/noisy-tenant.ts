/** A tenant that floods its server in bursts, and writes far past its quota. */
import { setTimeout as sleep } from "node:timers/promises";
import { ZkError, type EnsembleClient, type ZkErrorCode } from "../../../src/client/index.ts";

export const NOISY = "batch";
export const NOISY_QUOTA_BYTES = 500_000;

const VALUE = Buffer.alloc(50_000);
const WRITES = 40;
const READS = 1000;
const PAUSE_MS = 2000;
/** It meets its limits and the upheavals. Its first write may be among the lost ones. */
const USUAL: readonly ZkErrorCode[] = [
  "quotaExceeded",
  "throttledOp",
  "noNode",
  "connectionLoss",
  "sessionExpired",
];

export class NoisyTenant {
  /** Writes that the quota has refused. */
  refusals = 0;

  /** Rejects if it gets more than its quota, or an error that nothing explains. */
  async floodWhile(connect: () => Promise<EnsembleClient>, isBusy: () => boolean): Promise<void> {
    while (isBusy()) {
      await using client = await connect();
      await this.#burst(client);
      await sleep(PAUSE_MS);
    }
  }

  async #burst(client: EnsembleClient): Promise<void> {
    const pathOf = (index: number): string => `/${NOISY}/${client.sessionId}-${index}`;
    const writes = Array.from({ length: WRITES }, (_, index) =>
      this.#succeeds(client.create(pathOf(index), VALUE, { mode: "ephemeral" })),
    );
    const reads = Array.from({ length: READS }, () => this.#succeeds(client.getData(pathOf(0))));
    const [created] = await Promise.all([Promise.all(writes), ...reads]);
    const bytes = created.filter(Boolean).length * VALUE.length;
    if (bytes > NOISY_QUOTA_BYTES) throw new Error(`${NOISY} could store ${bytes} bytes`);
  }

  async #succeeds(request: Promise<unknown>): Promise<boolean> {
    try {
      await request;
      return true;
    } catch (error) {
      if (!(error instanceof ZkError && USUAL.includes(error.code))) throw error;
      if (error.code === "quotaExceeded") this.refusals += 1;
      return false;
    }
  }
}
