/** A server's own limits: its heap, and its room for watches and sessions. */
import { expect, test } from "vitest";
import { ClientRoom } from "../../../src/server/memory/index.ts";
import { MIB, oldSpaceMiB } from "../../../src/server/memory/memory-budget.ts";
import { ServerMetrics } from "../../../src/server/metrics/index.ts";
import { DataTree, ENTRIES_MAX, WatchTable } from "../../../src/tree/index.ts";
import { WatcherType } from "../../../src/tree/reads/watches.ts";
import { EventType } from "../../../src/wire/index.ts";

test.each([
  [536, "--max-semi-space-size=8", 512],
  [256, "--max-old-space-size=64", 64],
  [224, "--max_old_space_size=100 --max-old-space-size=200 --max-semi-space-size=8", 200],
  [4288, "", 4096],
])("of %i MiB with '%s', the old generation has %i", (totalMiB, flags, expected) => {
  expect(oldSpaceMiB(totalMiB, flags)).toBe(expected);
});

function watcherOf(watchCount: number, closed: number[], canResume = true) {
  const destroy = () => closed.push(watchCount);
  return { meter: { watchCount }, remoteAddress: "10.0.0.7", canResume, destroy };
}

function createRoom(limitMiB: number, heapMiB: number) {
  const server = {
    replica: { tree: new DataTree() },
    watches: { pathCount: 0, watchCount: 0 },
    connections: [] as ReturnType<typeof watcherOf>[],
    metrics: new ServerMetrics(0),
    sessions: { localCount: 0 },
    clientMemory: { connectionBytes: 0, watchBytes: 0 },
    isOn: true,
  };
  const budget = { limitMiB, heapMiB };
  const limitedLog = { warn: () => undefined };
  const room = new ClientRoom({
    budget,
    limitedLog,
    isOn: () => server.isOn,
    server: () => server,
  });
  // A path this long is never covered by an earlier grant.
  const path = "/".padEnd(40_000, "x");
  const ask = () => {
    const answers = {
      watch: room.grantsWatch(path, false),
      session: room.admitsSession(),
      restore: room.admitsWatches([path]),
      rewatch: room.grantsWatch(path, true),
      resume: room.admitsResumedSession(),
    };
    return Object.entries(answers).flatMap(([name, isGranted]) => (isGranted ? [] : name));
  };
  return { server, room, budget, ask };
}

// Either limit is 96 MiB.
test.each([
  ["heap", 8192, 192, 3],
  ["memory", 257, 4096, 2],
])("a full %s refuses what harms least first", (_, limitMiB, heapMiB, reserveMiB) => {
  const { server, ask } = createRoom(limitMiB, heapMiB);
  const refusedAt = (reserves: number) => {
    server.clientMemory.connectionBytes = (96 + reserves * reserveMiB) * MIB;
    return ask();
  };
  expect([1.5, 2.5, 4.5, 6.5, 11.5].map(refusedAt)).toEqual([
    [],
    ["watch"],
    ["watch", "session"],
    ["watch", "session", "restore", "rewatch"],
    ["watch", "session", "restore", "rewatch", "resume"],
  ]);
  server.isOn = false;
  expect(ask()).toEqual([]);
});

test("restored watches leave sessions their reserve, and no more", () => {
  const { server, room, ask } = createRoom(8192, 192);
  const refusedAt = (connectionsMiB: number) => {
    server.clientMemory = { watchBytes: 114 * MIB, connectionBytes: connectionsMiB * MIB };
    return ask();
  };
  const watches = ["watch", "restore", "rewatch"];
  expect([0, 5].map(refusedAt)).toEqual([watches, watches]);
  expect(room.treeBytesMax?.heapBytes).toBe(4 * MIB);
  expect(refusedAt(7)).toContain("session");
  expect(room.admitsWatches([])).toBe(true);
});

test("data far above its limit, and write results, leave room for clients", () => {
  const { server, ask } = createRoom(256, 256);
  const { tree } = server.replica;
  Object.defineProperty(tree, "footprintBytes", { value: 1000 * MIB });
  Object.defineProperty(tree.results, "footprintBytes", { value: 6 * MIB });
  expect(ask()).toEqual([]);
});

test("watched paths and sessions end before V8's tables do", () => {
  const { server, ask } = createRoom(2 ** 20, 2 ** 20);
  server.watches.pathCount = ENTRIES_MAX;
  expect(ask()).toEqual(["watch", "restore", "rewatch"]);
  server.sessions.localCount = ENTRIES_MAX;
  expect(ask()).toEqual(["watch", "session", "restore", "rewatch"]);
});

test("a limit that shrinks evicts as few connections as it must, and none without watches", () => {
  const { server, room, budget } = createRoom(1024, 4096);
  const closed: number[] = [];
  server.connections = [10, 0, 70, 40, 80].map((watchCount) => watcherOf(watchCount, closed));
  server.watches.watchCount = 200;
  server.clientMemory.watchBytes = 200 * MIB;
  const evictAt = (nowMs: number) => {
    room.evict(nowMs);
    return closed.splice(0);
  };
  expect(evictAt(0)).toEqual([]);
  budget.limitMiB = 257;
  expect(evictAt(1000)).toEqual([80, 70]);
  server.clientMemory.connectionBytes = 500 * MIB;
  expect(evictAt(2000)).toEqual([80, 70, 40, 10]);
  server.isOn = false;
  expect(evictAt(3000)).toEqual([]);
});

test("an eviction counts the connection's memory too, and spares those that cannot resume", () => {
  const { server, room } = createRoom(257, 4096);
  const closed: number[] = [];
  const small = Array.from({ length: 10_000 }, () => watcherOf(1, closed));
  server.connections = [watcherOf(5, closed, false), ...small];
  server.watches.watchCount = 10_005;
  // About 12 MiB above what may remain, and each connection frees 6 KiB and 128 bytes.
  const watchBytes = 10_005 * 128;
  server.clientMemory = { watchBytes, connectionBytes: 124 * MIB - watchBytes };
  room.evict(0);
  expect(closed).not.toContain(5);
  expect((closed.length * (6144 + 128)) / MIB).toBeCloseTo(12, 0);
  expect(server.metrics.connectionsRejected).toBe(closed.length);
  server.clientMemory.connectionBytes = 500 * MIB;
  room.evict(1000);
  expect(closed.at(-1)).toBe(5);
});

test("a watch costs the same whether it is new or restored", () => {
  const { server, room } = createRoom(257, 4096);
  const path = "/".padEnd(400_000, "x");
  // Restored watches may use four reserves more.
  const ask = (freeBytes: number) => {
    server.clientMemory.connectionBytes = 100 * MIB - freeBytes;
    const isGranted = room.grantsWatch(path, false);
    server.clientMemory.connectionBytes += 8 * MIB;
    return [isGranted, room.admitsWatches([path])];
  };
  expect([500_000, 300_000].flatMap(ask)).toEqual([true, true, false, false]);
});

test("the map of a shared path counts until its last watch is gone", () => {
  const table = new WatchTable();
  const [first, second] = [{ process: () => undefined }, { process: () => undefined }];
  for (const watcher of [first, second])
    for (const path of ["/a", "/b"]) table.addData(path, watcher);
  expect(table.pathBytes).toBe(2 * (2 + 2 + 128));
  table.trigger(EventType.nodeDeleted, "/a", 1n);
  table.remove("/b", WatcherType.data, first);
  expect(table.pathBytes).toBe(2 + 128);
  table.remove("/b", WatcherType.data, second);
  expect(table.pathBytes).toBe(0);
});
