/** What the clients do. A workload prepares its clients and znodes, and then runs in waves. */
import type { EnsembleClient } from "../../../src/client/index.ts";
import { Lock } from "../../../src/recipes/index.ts";
import { times, type Application } from "./application.ts";

export const WAVES = 3;

type Workload = (app: Application) => Promise<(wave: number) => Promise<unknown>>;

/** A closed session must not leave a znode with this prefix. */
export const CLOSED_PREFIX = "/app/closed-";

export const WORKLOADS = {
  /** Tasks on their own znodes, with 50 % and 10 % writes, and then an alternating pipeline. */
  async "mixed-tasks"(app) {
    const client = await app.connect();
    const paths = await createNodes(client, 20);
    const request = (path: string, isWrite: boolean) =>
      app.retry<unknown>(() => (isWrite ? client.setData(path, "x") : client.getData(path)));
    return async (wave) => {
      const period = wave === 1 ? 10 : 2;
      // Tasks that drift apart would make the count of round trips a matter of chance.
      for (let step = 0; step < 10; step++)
        await times(paths.length, (task) => request(paths[task]!, (task + step) % period === 0));
      await times(40, (index) => request(paths[index % 2]!, index % 2 === 1));
    };
  },

  /** Twice as many clients as the rate limit allows requests per second. One of them reads. */
  async "idle-fleet"(app) {
    const fleet = await times(60, () => app.connect());
    return (wave) => app.retry(() => fleet[wave]!.exists("/app"));
  },

  async lock(app) {
    const clients = await times(3, () => app.connect());
    await clients[0]!.create("/app/lock");
    const work = (client: EnsembleClient) =>
      app.retry(() => new Lock(client, "/app/lock").run(() => client.setData("/app", "x")));
    return () => Promise.all(clients.map(work));
  },

  /** A wave ends when the watcher has an event for each znode. */
  async watcher(app) {
    const [watcher, writer] = [await app.connect(), await app.connect()];
    const paths = await createNodes(writer, 20);
    const watchOnce = async (path: string) => {
      const { promise: event, resolve: watch } = Promise.withResolvers();
      await app.retry(() => watcher.getData(path, { watch }));
      return { event };
    };
    return async (wave) => {
      const events = await Promise.all(paths.map(watchOnce));
      const data = String(wave + 1);
      await app.retry(() => writer.multi(paths.map((path) => ({ type: "setData", path, data }))));
      await Promise.all(events.map(({ event }) => event));
    };
  },

  async "large-request"(app) {
    const client = await app.connect();
    return async () => {
      await app.retry(() => client.setData("/app", Buffer.alloc(900_000)));
      await app.retry(() => client.getData("/app"));
    };
  },

  /** The owner of an ephemeral znode writes once more, and closes without waiting for the reply. */
  async close(app) {
    const clients = await times(WAVES, () => app.connect());
    await times(WAVES, (wave) =>
      clients[wave]!.create(`${CLOSED_PREFIX}${wave}`, "", { mode: "ephemeral" }),
    );
    return (wave) => {
      const write = clients[wave]!.setData("/app", "last").catch(() => (app.lost.requests += 1));
      return Promise.all([write, clients[wave]!.close()]);
    };
  },
} satisfies Record<string, Workload>;

export type WorkloadName = keyof typeof WORKLOADS;

function createNodes(client: EnsembleClient, count: number): Promise<string[]> {
  return times(count, (index) => client.create(`/app/${index}`, "0"));
}
