/**
 * Backlogs drain in linear time. A new iterator of a `Map` or `Set` skips all entries that were
 * deleted before, so these tests count the iterators that begin on a long one.
 */
import { expect, test } from "vitest";
import { EventStream } from "../../src/client/index.ts";
import type { Session } from "../../src/client/session/session.ts";
import { WatchTable } from "../../src/client/session/watch-table.ts";
import { WatchSweeper } from "../../src/client/watch-sweeper.ts";
import { ReadBacklog } from "../../src/recipes/index.ts";
import { RoomQueue } from "../../src/server/limits/room-queue.ts";

const LONG = 1000;
const paths = Array.from({ length: 20_000 }, (_, at) => `/${at}`);

/** Spies would record each call, also those that the spies themselves make. */
async function iteratorsDuring(work: () => Promise<void> | void): Promise<number> {
  let count = 0;
  const methods = [Map.prototype, Set.prototype].flatMap((owner) =>
    ["entries", "keys", "values", Symbol.iterator].map((name) => {
      return { owner, name, original: Reflect.get(owner, name) as () => unknown };
    }),
  );
  for (const { owner, name, original } of methods) {
    Reflect.set(owner, name, function (this: { readonly size: number }) {
      if (this.size >= LONG) count += 1;
      return original.call(this);
    });
  }
  try {
    await work();
  } finally {
    for (const { owner, name, original } of methods) Reflect.set(owner, name, original);
  }
  return count;
}

test("the count notices a set that is drained from its front", async () => {
  const set = new Set(paths.slice(0, LONG + 9));
  const drain = (): void => {
    for (let [first] = set; first !== undefined; [first] = set) set.delete(first);
  };
  expect(await iteratorsDuring(drain)).toBe(10);
});

test("the events of a watch or a cache, of which the newest for each key counts", async () => {
  const stream = new EventStream<string>();
  for (const path of paths) stream.push(path, path);
  stream.push("/0", "again");
  stream.end();
  const events: string[] = [];
  const drain = async (): Promise<void> => {
    for await (const event of stream.read()) events.push(event);
  };
  expect(await iteratorsDuring(drain)).toBe(0);
  expect(events).toEqual([...paths.slice(1), "again"]);
});

test("the reads of a cache", async () => {
  const read: string[] = [];
  const backlog = new ReadBacklog((path) => {
    read.push(path);
    return Promise.resolve([]);
  });
  for (const path of paths) backlog.add(path, false);
  expect(await iteratorsDuring(() => backlog.settled())).toBe(0);
  expect(read).toEqual(paths);
});

test("the removals of watches", async () => {
  const table = new WatchTable();
  const session = { state: "connected", watches: { table } } as unknown as Session;
  const removed: string[] = [];
  const all = Promise.withResolvers<undefined>();
  const sweeper = new WatchSweeper(session, 100, (path) => {
    if (removed.push(path) === paths.length) all.resolve(undefined);
    return Promise.resolve();
  });
  const watcher = (): void => undefined;
  for (const path of paths) table.add("data", path, watcher);
  for (const path of paths) sweeper.removeWatcher(path, watcher);
  expect(await iteratorsDuring(() => all.promise)).toBe(0);
  expect(removed).toEqual(paths);
});

test("the connections that wait for room at a server", async () => {
  const queue = new RoomQueue();
  for (const address of paths) queue.add({ address, wantedBytes: 1, grant: () => undefined });
  const drain = (): void => {
    while (!queue.isEmpty) queue.shift();
  };
  expect(await iteratorsDuring(drain)).toBe(0);
});
