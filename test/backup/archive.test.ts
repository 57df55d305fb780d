import { beforeEach, describe, expect, test } from "vitest";
import { openArchive } from "../../src/backup/archive/open-archive.ts";
import { findRanges } from "../../src/backup/archive/recovery-ranges.ts";
import { readTreeAt } from "../../src/backup/point-in-time/read-tree.ts";
import type { RecoveryTarget } from "../../src/backup/names/recovery-target.ts";
import { findRaises, noteCounters, prepareTree } from "../../src/backup/restore/prepare-tree.ts";
import { drill } from "../../src/backup/maintenance/drill.ts";
import { prune } from "../../src/backup/maintenance/prune.ts";
import { OpCode } from "../../src/wire/index.ts";
import { ArchivedHistory, START_MS } from "./support/archived-history.ts";

const zxidOf = (count: number): bigint => 0x100000000n + BigInt(count);
const MINUTE_MS = 60_000;

/** Transaction N creates /nN. There is a base after 2, and 5 to 6 are a gap before one after 7. */
let history: ArchivedHistory;

beforeEach(async () => {
  history = new ArchivedHistory();
  for (let count = 1; count <= 9; count++) {
    history.create(`/n${count}`, count + 1);
    if (count === 2 || count === 7) await history.addBase();
  }
  await history.addSegment(3, 3);
  await history.addSegment(4, 4);
  await history.addSegment(8, 9);
});

async function nodesAt(target: RecoveryTarget): Promise<number> {
  const { tree } = await readTreeAt(history.store, "demo", target);
  return tree.getNode("/")!.childCount - 1;
}

describe("readTreeAt()", () => {
  test.each([
    ["after transaction 2", { kind: "zxid", zxid: zxidOf(2) }, 2],
    ["after transaction 4", { kind: "zxid", zxid: zxidOf(4) }, 4],
    ["before transaction 4", { kind: "before", zxid: zxidOf(4) }, 3],
    ["before transaction 9", { kind: "before", zxid: zxidOf(9) }, 8],
    ["of minute 3.5", { kind: "time", timeMs: START_MS + 3.5 * MINUTE_MS }, 3],
    ["at the time of the last transaction", { kind: "time", timeMs: START_MS + 9 * MINUTE_MS }, 9],
    ["of the archive's end", { kind: "latest" }, 9],
  ] as const)("returns the tree %s", async (_, target, count) => {
    expect(await nodesAt(target)).toBe(count);
  });

  test.each([
    ["before the first base", { kind: "zxid", zxid: zxidOf(1) }, "begins at 0x100000002"],
    ["in a gap", { kind: "zxid", zxid: zxidOf(6) }, "no recovery point between 0x100000004 (2026"],
    ["that ends in a gap", { kind: "before", zxid: zxidOf(6) }, "and 0x100000007 (2026-12-01"],
    [
      "whose time is in a gap",
      { kind: "time", timeMs: START_MS + 6 * MINUTE_MS },
      "no recovery point",
    ],
    ["after the end", { kind: "zxid", zxid: zxidOf(10) }, "ends at 0x100000009"],
    [
      "whose time is after the end",
      { kind: "time", timeMs: START_MS + 600 * MINUTE_MS },
      "ends at",
    ],
  ] as const)("refuses a moment %s", async (_, target, message) => {
    await expect(nodesAt(target)).rejects.toThrow(message);
  });

  test("names the segment whose transactions lead to another tree", async () => {
    const [name = "", content = Buffer.alloc(0)] =
      [...history.store.objects].find(([key]) => key.includes("/log/0000000100000003")) ?? [];
    const other = new ArchivedHistory();
    for (const path of ["/n1", "/n2", "/other"]) other.create(path, 2);
    await other.addSegment(3, 3);
    const [wrong = Buffer.alloc(0)] = other.store.objects.values();
    expect(wrong.equals(content)).toBe(false);
    history.store.objects.set(name, wrong);
    await expect(nodesAt({ kind: "zxid", zxid: zxidOf(4) })).rejects.toThrow(name);
  });
});

test("findRanges() shows the gap between two ranges of moments", async () => {
  const archive = await openArchive(history.store, "demo");
  const ranges = findRanges(archive);
  expect(ranges.map(({ from, to }) => [from.zxid, to.zxid])).toEqual([
    [zxidOf(2), zxidOf(4)],
    [zxidOf(7), zxidOf(9)],
  ]);
});

test("a drill adds a base from which later moments are restored", async () => {
  const { manifest } = await drill(history.store, "demo", { nowMs: START_MS });
  expect(manifest).toMatchObject({ exactFrom: zxidOf(9), timeMs: history.timeMs, log: null });
  const { bases } = await openArchive(history.store, "demo");
  expect(bases.map(({ exactFrom }) => exactFrom)).toEqual([zxidOf(2), zxidOf(7), zxidOf(9)]);
  expect(await nodesAt({ kind: "latest" })).toBe(9);
  // Nothing has changed since, so there is no further base.
  await drill(history.store, "demo", { nowMs: START_MS + 1 });
  expect((await openArchive(history.store, "demo")).bases).toHaveLength(3);
});

test("prune() removes what no kept moment needs, in the run after the grace period", async () => {
  const retention = { keepMs: 1.5 * MINUTE_MS, daily: 0, weekly: 0, monthly: 0 };
  const at = (minutes: number) => {
    return { nowMs: START_MS + minutes * MINUTE_MS, retention, graceMs: 60 };
  };
  // The newest base is older than what to keep, so it may be all that works.
  expect(await prune(history.store, "demo", at(9))).toEqual({
    removedCount: 0,
    waitingCount: 0,
    warnings: [],
  });
  await drill(history.store, "demo", { nowMs: START_MS });
  // Minute 7 is needed for 7.5, so all before the base there can go. The drill has merged its log.
  const first = await prune(history.store, "demo", at(9));
  expect(first).toEqual({ removedCount: 0, waitingCount: 3, warnings: [] });
  expect(await nodesAt({ kind: "zxid", zxid: zxidOf(3) })).toBe(3);
  expect(await prune(history.store, "demo", at(9.5))).toEqual({
    removedCount: 3,
    waitingCount: 0,
    warnings: [],
  });
  expect(await nodesAt({ kind: "latest" })).toBe(9);
  expect(await nodesAt({ kind: "zxid", zxid: zxidOf(7) })).toBe(7);
  await expect(nodesAt({ kind: "zxid", zxid: zxidOf(3) })).rejects.toThrow("begins at 0x100000007");
  // Without a new base, nothing more goes.
  await prune(history.store, "demo", at(9000));
  await prune(history.store, "demo", at(9001));
  expect(await nodesAt({ kind: "zxid", zxid: zxidOf(8) })).toBe(8);
});

test("prepareTree() ends sessions, begins an epoch, and gives no sequence number out twice", () => {
  const { tree } = history;
  history.commit({ type: OpCode.createSession, timeoutMs: 1000 }, 7n);
  history.create("/n1/lock", 1, true);
  const counters = new Map<string, number>();
  noteCounters(tree, counters, new ArchivedHistory().create("/n1/later", 42));
  prepareTree(tree, 0x900000001n, findRaises(tree, counters));
  expect([...tree.globalSessions]).toEqual([]);
  expect(tree.getNode("/n1/lock")).toBeUndefined();
  expect(tree.getNode("/n1")).toMatchObject({ cversion: 42, childCount: 0 });
  expect(tree.lastProcessedZxid >> 32n).toBe(9n);
});
