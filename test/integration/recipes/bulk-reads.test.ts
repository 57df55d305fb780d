/** Recipes with ten times more znodes than their client may have requests in flight. */
import { tracingChannel } from "node:diagnostics_channel";
import { expect, onTestFinished, test } from "vitest";
import { Group, Lock, Partitioner, Services, TreeCache, connect } from "../../../src/index.ts";
import type { EnsembleClient } from "../../../src/index.ts";
import { twoClients } from "../support/two-clients.ts";

const { steady, servers } = await twoClients();
const OUTSTANDING_MAX = 100;
const COUNT = 10 * OUTSTANDING_MAX;
const names = Array.from({ length: COUNT }, (_, at) => String(at));

async function fill(parent: string, nameOf: (name: string) => string): Promise<void> {
  await steady.ensurePath(parent);
  await steady.multi(names.map((name) => ({ type: "create", path: `${parent}/${nameOf(name)}` })));
}

/** Returns a client, and the errors with which it has refused its own requests. */
async function smallClient() {
  const client = await connect(servers, { outstandingMax: OUTSTANDING_MAX });
  const refusals: unknown[] = [];
  const onError = (message: unknown): void => {
    const { error } = message as { readonly error: { readonly code?: string } };
    if (error.code === "queueFull") refusals.push(error);
  };
  const channel = tracingChannel("ensemble:client:request").error;
  channel.subscribe(onError);
  onTestFinished(async () => {
    channel.unsubscribe(onError);
    await client.close();
  });
  return { client, refusals };
}

await fill("/members", (name) => name);
await fill("/lock", (name) => `_c_${crypto.randomUUID()}-lock-${name.padStart(10, "0")}`);
await steady.ensurePath("/services/api");
for (const id of names)
  await new Services(steady, "/services").register("api", { id, address: id });

test.each<[string, (client: EnsembleClient) => Promise<number>]>([
  ["a group", async (client) => (await new Group(client, "/members").members()).length],
  ["a service", async (client) => (await new Services(client, "/services").list("api")).length],
  ["children with data", async (client) => (await client.getChildrenWithData("/members")).size],
  ["a lock", async (client) => (await new Lock(client, "/lock").participants()).waiters.length + 1],
  [
    "a cache",
    async (client) => {
      using cache = await TreeCache.open(client, "/members");
      await cache.refresh();
      return cache.size - 1;
    },
  ],
  [
    "a partitioner",
    async (client) => {
      const shares = new Partitioner(client, "/parts", names, { settleMs: 10 }).shares();
      const { value } = await shares.next();
      await shares.return();
      return value?.holds.size ?? 0;
    },
  ],
])("%s leaves room for other requests", async (_, read) => {
  const { client, refusals } = await smallClient();
  expect([await read(client), refusals.length]).toEqual([COUNT, 0]);
});

test("reads without a bound are refused", async () => {
  const { client, refusals } = await smallClient();
  await Promise.allSettled(names.map((name) => client.getData(`/members/${name}`)));
  expect(refusals.length).toBeGreaterThan(0);
});

test("a cache that is loading does not starve other bulk reads", async () => {
  const { client } = await smallClient();
  for (const name of "abcde") await fill(`/large/${name}`, (one) => one);
  const loading = TreeCache.open(client, "/large");
  const listing = new Group(client, "/members").members();
  expect(await Promise.race([loading, listing])).toHaveLength(COUNT);
  (await loading).close();
});
