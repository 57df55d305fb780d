/**
 * What happens around the clients, which begin at a follower. A condition prepares itself, and then
 * strikes once for each wave.
 */
import { assert } from "../../../src/base/index.ts";
import { sleep, times } from "./application.ts";
import type { Site } from "./site.ts";

type Condition = (site: Site) => (wave: number) => void;

/** Neighbours begin so long before a wave, so that it meets their load. */
export const LEAD_MS = 100;

/** A fault comes while the wave's first requests are in flight. */
function fault(inject: (site: Site, wave: number) => void): Condition {
  return (site) => (wave) => site.scheduler.after(LEAD_MS + 5, () => inject(site, wave));
}

export const CONDITIONS = {
  healthy: () => () => undefined,

  /** 100 kB/s for each client, in each direction. */
  "slow-link"({ network, port: clientPort }) {
    network.bytesPerMs = (...ends) =>
      ends.some(({ port }) => port === clientPort) ? 100 : Infinity;
    return () => undefined;
  },

  /** The leader freezes for 3 s, then the clients' server for 9 s, and then all servers. */
  stall: fault((site, wave) => {
    for (const server of [[site.leader], [site.home], site.servers][wave]!) {
      server.freeze();
      site.scheduler.after(wave === 0 ? 3_000 : 9_000, () => server.thaw());
    }
  }),

  /** Another client of the same identity reads far more bytes than the limit allows. */
  "throttled-neighbour"(site) {
    const client = site.finish(() => site.neighbour.connect());
    site.finish(() => client.setData("/neighbour", Buffer.alloc(900_000)));
    return () =>
      site.begin(async () => {
        for (let count = 0; count < 3; count++)
          await client.getData("/neighbour").then(() => sleep(100));
      });
  },

  /** Ten clients connect at once, create more znodes than their quota allows, and leave. */
  burst: (site) => () =>
    site.begin(() =>
      times(10, async () => {
        await using client = await site.neighbour.connect();
        const create = () =>
          client.create("/neighbour/n", Buffer.alloc(5_000), { mode: "ephemeralSequential" });
        await Promise.allSettled(Array.from({ length: 30 }, create));
      }),
    ),

  /** The clients' server is last, so that their next server does not decide what they lose. */
  "rolling-restart": fault((site, wave) =>
    [site.servers[0]!, site.leader, site.home][wave]!.stop(),
  ),

  /** The leader loses power. After a quiet wave, its successor is killed: the clients' server. */
  failover: fault((site, wave) => {
    if (wave === 1) return;
    const victim = wave === 0 ? site.leader : site.home;
    victim.crash(wave === 0);
    site.scheduler.after(8_000, () => victim.start());
  }),

  /** Between the first two waves, a neighbour takes all the room that the memory guard allows. */
  "full-memory": (site) => (wave) => {
    if (wave > 0) return;
    const fill = async () => {
      await using client = await site.neighbour.connect();
      const create = (bytes: number) =>
        client.create("/neighbour/n", Buffer.alloc(bytes), { mode: "persistentSequential" });
      await Promise.allSettled(Array.from({ length: 20 }, (_, step) => create(2 ** (19 - step))));
      const [last] = await Promise.allSettled([create(1000)]);
      assert((last.status === "rejected") === site.on.includes("memoryGuard"), "the guard refuses");
    };
    site.scheduler.after(10_000, () => site.begin(fill));
  },
} satisfies Record<string, Condition>;

export type ConditionName = keyof typeof CONDITIONS;
