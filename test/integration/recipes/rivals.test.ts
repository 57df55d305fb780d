/** Recipes that would not wait for each other never hold one path together. */
import { expect, onTestFinished, test, vi } from "vitest";
import { Election, Lock, Perms, ReadWriteLock, Semaphore } from "../../../src/index.ts";
import type { EnsembleClient, Hold } from "../../../src/index.ts";
import { twoClients } from "../support/two-clients.ts";
import { connect } from "../../support/strict-client.ts";

const { steady, servers } = await twoClients();

type Take = (client: EnsembleClient, path: string) => Promise<Hold>;

const kazoo = { layout: "kazoo" } as const;
const semaphores: Record<string, Take> = {
  semaphore: (client, path) => new Semaphore(client, path, 3).acquire(),
  "kazoo-semaphore": (client, path) => new Semaphore(client, path, 3, kazoo).acquire(),
};
const locks: Record<string, Take> = {
  lock: (client, path) => new Lock(client, path).acquire(),
  "kazoo-lock": (client, path) => new Lock(client, path, kazoo).acquire(),
  reader: (client, path) => new ReadWriteLock(client, path).read.acquire(),
  "kazoo-reader": (client, path) => new ReadWriteLock(client, path, kazoo).read.acquire(),
  writer: (client, path) => new ReadWriteLock(client, path).write.acquire(),
  election: (client, path) => new Election(client, path).lead(),
};
const recipes = { ...semaphores, ...locks };
const pairs = [
  ...Object.keys(semaphores).flatMap((one) => Object.keys(locks).map((other) => [one, other])),
  ...[
    ["lock", "reader"],
    ["lock", "election"],
    ["writer", "election"],
  ],
].flatMap((pair) => [pair, pair.toReversed()]) as [string, string][];

const REFUSAL = { code: "badArguments", message: expect.stringContaining("to another recipe") };

test.for(pairs)("a %s keeps out a %s", async ([first, second]) => {
  const path = `/${first}/${second}`;
  await using hold = await recipes[first]!(steady, path);
  await expect(recipes[second]!(steady, path)).rejects.toMatchObject(REFUSAL);
  expect(hold.isHeld).toBe(true);
});

test.for(pairs)("a %s and a %s that race do not both hold", async ([first, second]) => {
  await using other = await connect(servers);
  // Each head start meets another step of the first recipe.
  for (let headStart = 0; headStart < 8; headStart++) {
    const path = `/race/${first}/${second}/${headStart}`;
    await steady.ensurePath(path);
    const late = async () => {
      for (let left = headStart; left > 0; left--) await other.sync();
      return recipes[second]!(other, path);
    };
    const outcomes = await Promise.allSettled([recipes[first]!(steady, path), late()]);
    const refusals = outcomes.filter((one) => one.status === "rejected");
    expect(refusals[0]?.reason).toMatchObject(REFUSAL);
  }
});

test.for(Object.keys(semaphores))("a path passes between a lock and a %s", async (name) => {
  for (const recipe of [name, "lock", name]) {
    await using hold = await recipes[recipe]!(steady, `/in-turn/${name}`);
    expect(hold.isHeld).toBe(true);
  }
});

test.for(["leases", "locks", "lock", "ab".repeat(16)])(
  "a nested lock '%s' is no rival",
  async (name) => {
    await using inner = await new Lock(steady, `/nested-${name}/${name}`).acquire();
    await using outer = await new Lock(steady, `/nested-${name}`).acquire();
    expect([inner.isHeld, outer.isHeld]).toEqual([true, true]);
  },
);

test("a lock asks about each nested folder once, and about one batch at a time", async () => {
  await steady.create("/folders");
  const names = Array.from({ length: 2500 }, (_, index) => String(index).padEnd(32, "a"));
  await steady.multi(names.map((name) => ({ type: "create", path: `/folders/${name}` })));
  const exists = steady.exists.bind(steady);
  const counts = { all: 0, open: 0, openMax: 0 };
  const spy = vi.spyOn(steady, "exists").mockImplementation((path, options) => {
    if (!names.includes(path.slice("/folders/".length))) return exists(path, options);
    counts.all += 1;
    counts.openMax = Math.max(counts.openMax, ++counts.open);
    return exists(path, options).finally(() => counts.open--);
  });
  onTestFinished(() => spy.mockRestore());
  for (let turn = 0; turn < 3; turn++) await (await locks.lock!(steady, "/folders")).release();
  expect(counts).toEqual({ all: 2500, open: 0, openMax: 250 });

  await steady.create(`/folders/${"f".repeat(32)}`, "", { mode: "ephemeral" });
  await expect(locks.lock!(steady, "/folders")).rejects.toMatchObject(REFUSAL);
});

test("a lock says why it needs to read a child", async () => {
  await steady.create("/hidden");
  const acl = [{ perms: Perms.all & ~Perms.read, id: { scheme: "world", id: "anyone" } }];
  await steady.create("/hidden/leases", "", { acl });
  await expect(new Lock(steady, "/hidden").acquire()).rejects.toMatchObject({
    code: "noAuth",
    message: expect.stringMatching(/'\/hidden\/leases', which shows .* grant it read/u),
  });
});

test("a free lock lists its path once", async () => {
  const lists = vi.spyOn(steady, "getChildren");
  onTestFinished(() => lists.mockRestore());
  await using hold = await new Lock(steady, "/free").acquire();
  expect([hold.isHeld, lists.mock.calls.length]).toEqual([true, 1]);
});
