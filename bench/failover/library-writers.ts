/** Clients of the library with default options, which begin at the victim. */
import { setTimeout as sleep } from "node:timers/promises";
import { connect, type EnsembleClient } from "../../src/client/index.ts";
import { PAUSE_MS, STEADY_PER_SERVER, type Impact } from "./writers.ts";

/** Returns a function that stops them. Its pause is the duration of the slowest write. */
export async function startLibraryWriters(
  servers: readonly string[],
  victim: string,
): Promise<() => Promise<Impact>> {
  const clients: EnsembleClient[] = [];
  while (clients.length < STEADY_PER_SERVER) {
    const client = await connect(servers.join());
    if (client.server === victim) clients.push(client);
    else await client.close();
  }
  const impact = { pauseMs: 0, lostConnections: 0, failedRequests: 0 };
  let isStopping = false;
  const loops = clients.map(async (client) => {
    client.onState((state) => (impact.lostConnections += Number(state === "disconnected")));
    while (!isStopping) {
      const startMs = performance.now();
      await client.setData("/", "").catch(() => (impact.failedRequests += 1));
      impact.pauseMs = Math.max(impact.pauseMs, performance.now() - startMs);
      await sleep(PAUSE_MS);
    }
    await client.close();
  });
  return async () => {
    isStopping = true;
    await Promise.all(loops);
    return impact;
  };
}
