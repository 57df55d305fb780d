/** One session that repeats a request at a fixed rate, without waiting for the replies. */
import { setTimeout as sleep } from "node:timers/promises";
import { Fifo, assertDefined } from "../src/base/index.ts";
import { LatencyHistogram } from "./histogram.ts";
import { RawConnection } from "./raw-connection.ts";
import { encodeDigestAuth, replyErrorCode } from "./raw-frames.ts";

/** Requests that are due while so many have no reply are not sent. */
const IN_FLIGHT_MAX = 5000;
/** Replies in the first milliseconds do not count. */
const RAMP_MS = 300;

export interface PacedLoad {
  readonly port: number;
  /** `user:password` */
  readonly credentials: string;
  readonly frame: Uint8Array;
  readonly perSecond: number;
  readonly measuredMs: number;
}

export interface PacedResult {
  readonly p99Ms: number;
  readonly repliesPerSecond: number;
}

export function openSession(port: number): Promise<RawConnection> {
  const timeouts = { sessionTimeoutMs: 30_000, openTimeoutMs: 30_000 };
  return RawConnection.open({ host: "127.0.0.1", port, ...timeouts });
}

/** @throws Error when a request fails, or the connection is lost. */
export async function runPaced(load: PacedLoad): Promise<PacedResult> {
  const { frame, perSecond, measuredMs } = load;
  const connection = await openSession(load.port);
  connection.write(encodeDigestAuth(load.credentials));
  const frames = Buffer.alloc(frame.length * IN_FLIGHT_MAX, frame);
  const sentAtMs = new Fifo<number>();
  const latencies = new LatencyHistogram();
  const startMs = performance.now();
  const takeLatencyUs = (nowMs: number): number =>
    (nowMs - assertDefined(sentAtMs.shift(), "a reply has a request")) * 1000;
  const failures: Error[] = [];
  connection.setSink({
    onReply: (chunk, start) => {
      const code = replyErrorCode(chunk, start);
      if (code !== 0) throw new Error(`A request failed with ${code}`);
      const nowMs = performance.now();
      const latencyUs = takeLatencyUs(nowMs);
      if (nowMs - startMs >= RAMP_MS) latencies.record(latencyUs);
    },
    onChunkEnd: () => undefined,
    onClosed: (error) => void failures.push(error),
  });
  let offered = 0;
  for (let nowMs = startMs; nowMs < startMs + RAMP_MS + measuredMs; nowMs = performance.now()) {
    const due = Math.floor(((nowMs - startMs) * perSecond) / 1000) - offered;
    offered += due;
    const count = Math.min(due, IN_FLIGHT_MAX - sentAtMs.length);
    for (let at = 0; at < count; at++) sentAtMs.push(nowMs);
    if (count > 0) connection.write(frames.subarray(0, count * frame.length));
    await sleep(1);
  }
  if (failures[0] !== undefined) throw failures[0];
  connection.destroy();
  const repliesPerSecond = (latencies.count * 1000) / measuredMs;
  // Unanswered requests count with their wait so far, or a stalled server would look fast.
  while (sentAtMs.length > 0) latencies.record(takeLatencyUs(performance.now()));
  return { p99Ms: latencies.quantileUs(0.99) / 1000, repliesPerSecond };
}
