/**
 * The report that a process prints on SIGQUIT, as a Java program prints its threads: the activity
 * of its event loop, its memory, its open resources, and the state of its server.
 */
import { watchEventLoop } from "./busy-stacks.ts";

/** Milliseconds for which the event loop is sampled. */
const WATCHED_MS = 1000;

const MIB = 1024 * 1024;

/** Returns the diagnosis as text, after a second of sampling. */
export async function diagnose(describeServer: () => string): Promise<string> {
  const { busyShare, stacks } = await watchEventLoop(WATCHED_MS);
  const { rss, heapUsed, external } = process.memoryUsage();
  const parts = { resident: rss, heap: heapUsed, external };
  const memory = Object.entries(parts).map(([name, bytes]) => `${formatMiB(bytes)} ${name}`);
  const uptime = Math.floor(process.uptime());
  const server = describeServer().trimEnd();
  return [
    `Diagnosis of process ${process.pid}, Node.js ${process.version}, up ${uptime} s`,
    `Event loop: busy ${formatShare(busyShare)} of the last ${WATCHED_MS} ms`,
    ...stacks.flatMap(({ share, frames }) => [
      `  ${formatShare(share)} in`,
      ...frames.map((frame) => `    at ${frame}`),
    ]),
    `Memory: ${memory.join(", ")}`,
    `Open: ${countNames(process.getActiveResourcesInfo())}`,
    // `ensemble up` runs no server in its own process.
    ...(server === "" ? [] : [server]),
    "End of the diagnosis",
  ].join("\n");
}

function countNames(names: readonly string[]): string {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  return [...counts].map(([name, count]) => `${count} ${name}`).join(", ");
}

function formatMiB(bytes: number): string {
  return `${Math.round(bytes / MIB)} MiB`;
}

function formatShare(share: number): string {
  return `${(share * 100).toFixed(1)} %`;
}
