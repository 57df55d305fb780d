/** The quiet team: it repeats a request at a fixed rate, without waiting for the replies. */
import { setTimeout as sleep } from "node:timers/promises";
import { Fifo, assertDefined } from "../../src/base/index.ts";
import { LatencyHistogram } from "../histogram.ts";
import { replyErrorCode } from "../raw-frames.ts";
import { openAs } from "./sessions.ts";

const EVERY_MS = 10;

export interface QuietClient {
  /**
   * Returns the p99 latency in ms while `load` runs; Infinity if the connection is lost, or a
   * request fails.
   */
  measureDuring(load: Promise<unknown>): Promise<number>;
}

/** @param nowMs the clock by which latencies are measured. */
export async function openQuiet(
  port: number,
  frame: Buffer,
  nowMs: () => number,
): Promise<QuietClient> {
  const session = await openAs("bank", port);
  await session.request(frame);
  const sentAtMs = new Fifo<number>();
  const latencies = new LatencyHistogram();
  let isLost = false;
  const recordOldest = (): void =>
    latencies.record((nowMs() - assertDefined(sentAtMs.shift(), "a reply has a request")) * 1000);
  session.setSink({
    onReply: (chunk, start) => {
      isLost ||= replyErrorCode(chunk, start) !== 0;
      recordOldest();
    },
    onChunkEnd: () => undefined,
    onClosed: () => (isLost = true),
  });
  return {
    async measureDuring(load) {
      const timer = setInterval(() => {
        sentAtMs.push(nowMs());
        session.write(frame);
      }, EVERY_MS);
      await Promise.allSettled([load]);
      clearInterval(timer);
      while (sentAtMs.length > 0 && !isLost) await sleep(EVERY_MS);
      const p99Ms = isLost ? Infinity : latencies.quantileUs(0.99) / 1000;
      session.destroy();
      return p99Ms;
    },
  };
}
