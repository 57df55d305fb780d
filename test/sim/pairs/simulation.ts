/** Runs one row in virtual time: the shipped client library against the shipped servers. */
import { messageOf } from "../../../src/base/index.ts";
import type { Counts } from "./application.ts";
import { CONDITIONS, LEAD_MS } from "./conditions.ts";
import type { Row } from "./rows.ts";
import { Site } from "./site.ts";
import { CLOSED_PREFIX, WAVES, WORKLOADS } from "./workloads.ts";

/** Longer than each fault, and too short for a session to expire. */
const WAVE_MS = 19_000;

export interface Costs extends Counts {
  /** Sessions that still own a znode at the end of the wave in which they were closed. */
  readonly unclosed: number;
  /** The time that the waves took. It shows the round trips and queues behind the client port. */
  readonly waitMs: number;
}

export type Outcome =
  | { readonly costs: Costs; readonly clients: number; readonly failure?: undefined }
  | { readonly failure: string };

export function runSimulation(request: {
  readonly override: Row;
  readonly print?: (line: string) => void;
}): Outcome {
  const site = new Site(request.override, request.print);
  try {
    return { costs: play(site, request.override), clients: site.app.clients.length };
  } catch (error) {
    return { failure: messageOf(error) };
  } finally {
    for (const { process } of site.servers) process?.end();
  }
}

function play(site: Site, { condition, workload }: Row): Costs {
  const { servers, scheduler, app, neighbour } = site;
  const settle = () => site.expect("all serve", () => servers.every(({ isServing }) => isServing));
  // Waves begin at fixed times, so that the servers' timers have the same phase in each run.
  const waitForWave = () => site.wait(WAVE_MS - (scheduler.nowMs % WAVE_MS));
  for (const server of servers) server.start();
  settle();
  site.expect("clients begin at a follower", () => site.leader !== site.home);
  for (const root of ["/app", "/neighbour"]) site.finish(() => neighbour.createRoot(root));
  const runWave = site.finish<(wave: number) => Promise<unknown>>(() => WORKLOADS[workload](app));
  const strike = CONDITIONS[condition](site);
  waitForWave();
  let [unclosed, waitMs] = [0, 0];
  for (let wave = 0; wave < WAVES; wave++) {
    strike(wave);
    site.wait(LEAD_MS);
    const startMs = scheduler.nowMs;
    site.note(0n, "wave begins", wave, JSON.stringify(app.counts));
    site.finish(() => runWave(wave));
    site.note(0n, "wave ends", wave, JSON.stringify(app.counts));
    waitMs += scheduler.nowMs - startMs;
    waitForWave();
    settle();
    if (site.leader.replica!.tree.getNode(`${CLOSED_PREFIX}${wave}`) !== undefined) unclosed += 1;
  }
  // An idle client has not always noticed a loss yet.
  const open = app.clients.filter(({ state }) => state !== "closed");
  site.finish(() => Promise.all(open.map((client) => app.retry(() => client.exists("/app")))));
  return { ...app.counts, unclosed, waitMs };
}
