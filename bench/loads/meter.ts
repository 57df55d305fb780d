/** Measures a window of any load: operations, latencies, processor time and memory. */
import { cpus } from "node:os";
import { LatencyHistogram } from "../histogram.ts";
import { sum } from "../numbers.ts";
import { readMachineBusySeconds, readProcessUsage } from "../process-usage.ts";

/** The resources that one server process used. */
export interface ServerUsage {
  readonly pid: number;
  /** Processor time in the measured window. */
  readonly cpuSeconds: number;
  readonly rssBytes: number;
  readonly rssPeakBytes: number;
}

/** The measurements of a run. */
export interface LoadResult {
  readonly ops: number;
  readonly seconds: number;
  readonly opsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
  /** Replies in the window with an error code. */
  readonly errors: number;
  /** Processor time of the load generator itself in the window. */
  readonly loadCpuSeconds: number;
  /**
   * The share (0..1) of the machine's processor time in the window that neither the load generator
   * nor the servers in `serverPids` used. Above a few percent, other processes spoiled the
   * measurement.
   */
  readonly othersCpuShare: number;
  readonly servers: readonly ServerUsage[];
}

/** The part of a result that the load generator counts itself. */
export type Counts = Pick<LoadResult, "ops" | "errors" | "p50Ms" | "p99Ms" | "p999Ms">;

/** Opens a window, and returns the function that closes it. */
export function openWindow(
  serverPids: readonly number[],
  loadPid = process.pid,
): (counts: Counts) => LoadResult {
  const before = [loadPid, ...serverPids].map(readProcessUsage);
  const busyBefore = readMachineBusySeconds();
  const startMs = performance.now();
  return (counts) => {
    const seconds = (performance.now() - startMs) / 1000;
    const used = before.map(({ pid, cpuSeconds }) => {
      const now = readProcessUsage(pid);
      return { ...now, cpuSeconds: now.cpuSeconds - cpuSeconds };
    });
    const othersSeconds =
      readMachineBusySeconds() - busyBefore - sum(used.map(({ cpuSeconds }) => cpuSeconds));
    return {
      ...counts,
      seconds,
      opsPerSecond: counts.ops / seconds,
      loadCpuSeconds: used[0]!.cpuSeconds,
      othersCpuShare: Math.max(0, othersSeconds) / (seconds * cpus().length),
      servers: used.slice(1),
    };
  };
}

/** Counts the operations of a load that runs in this process. */
export class Meter {
  latencies = new LatencyHistogram();
  errors = 0;

  /** Forgets all counts, and measures until `work` is done. */
  async during(serverPids: readonly number[], work: () => Promise<unknown>): Promise<LoadResult> {
    this.latencies = new LatencyHistogram();
    this.errors = 0;
    const closeWindow = openWindow(serverPids);
    await work();
    return closeWindow({
      ops: this.latencies.count,
      errors: this.errors,
      p50Ms: this.latencies.quantileUs(0.5) / 1000,
      p99Ms: this.latencies.quantileUs(0.99) / 1000,
      p999Ms: this.latencies.quantileUs(0.999) / 1000,
    });
  }
}

/** Returns the microseconds of processor time that all servers together took per operation. */
export function serverCpuUsPerOp({ servers, ops }: LoadResult): number {
  return (sum(servers.map(({ cpuSeconds }) => cpuSeconds)) / ops) * 1e6;
}
