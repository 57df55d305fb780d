/** A server's own limits: its heap, and its room for watches and sessions. */
import { expect, test } from "vitest";
import { ClientRoom } from "../../../src/server/memory/index.ts";
import { MIB, oldSpaceMiB } from "../../../src/server/memory/memory-budget.ts";
import { DataTree, ENTRIES_MAX } from "../../../src/tree/index.ts";

test.each([
  [536, "--max-semi-space-size=8", 512],
  [256, "--max-old-space-size=64", 64],
  [224, "--max_old_space_size=100 --max-old-space-size=200 --max-semi-space-size=8", 200],
  [4288, "", 4096],
])("of %i MiB with '%s', the old generation has %i", (totalMiB, flags, expected) => {
  expect(oldSpaceMiB(totalMiB, flags)).toBe(expected);
});

function createRoom(limitMiB: number, heapMiB: number) {
  const server = {
    replica: { tree: new DataTree() },
    watches: { pathCount: 0 },
    sessions: { localCount: 0 },
    clientMemory: { ownBytes: 0, watchBytes: 0 },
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
  const ask = () => [room.grantsWatch("/".padEnd(40_000, "x")), room.admitsSession()];
  return { server, ask };
}

test.each([
  ["heap", 8192, 192],
  ["memory", 257, 4096],
])("in a full %s, watches end first and then new sessions", (_, limitMiB, heapMiB) => {
  const { server, ask } = createRoom(limitMiB, heapMiB);
  const askWith = (mib: number) => {
    server.clientMemory.ownBytes = mib * MIB;
    return ask();
  };
  expect([107, 109, 121].map(askWith)).toEqual([
    [true, true],
    [false, true],
    [false, false],
  ]);
  server.isOn = false;
  expect(ask()).toEqual([true, true]);
});

test("watches far above their limit leave sessions their reserve, and no more", () => {
  const { server, ask } = createRoom(8192, 192);
  const askWith = (connectionsMiB: number) => {
    server.clientMemory = { watchBytes: 500 * MIB, ownBytes: (500 + connectionsMiB) * MIB };
    return ask();
  };
  expect([0, 11, 13].map(askWith)).toEqual([
    [false, true],
    [false, true],
    [false, false],
  ]);
});

test("data far above its limit leaves room for clients", () => {
  const { server, ask } = createRoom(256, 256);
  Object.defineProperty(server.replica.tree, "footprintBytes", { value: 1000 * MIB });
  expect(ask()).toEqual([true, true]);
});

test("watched paths and sessions end before V8's tables do", () => {
  const { server, ask } = createRoom(2 ** 20, 2 ** 20);
  server.watches.pathCount = ENTRIES_MAX;
  expect(ask()).toEqual([false, true]);
  server.sessions.localCount = ENTRIES_MAX;
  expect(ask()).toEqual([false, false]);
});
