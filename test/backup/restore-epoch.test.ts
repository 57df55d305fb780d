/** Tests of the epoch that restored data begins with, and of the mark in its tree. */
import { expect, test } from "vitest";
import { epochByClock } from "../../src/backup/restore/restore-epoch.ts";
import { prepareTree } from "../../src/backup/restore/prepare-tree.ts";
import { DataTree } from "../../src/tree/index.ts";
import { OpCode, makeZxid } from "../../src/wire/index.ts";

const NOW_MS = Date.UTC(2026, 1, 1);
const CLOCK = 31 * 86_400;

test.each([
  [0, CLOCK],
  [3001, CLOCK],
  [CLOCK, CLOCK + 1],
  [CLOCK + 3600, CLOCK + 3601],
])("after epoch %i, a restore takes %i", (known, epoch) => {
  expect(epochByClock(known, NOW_MS)).toEqual({ epoch, warnings: [] });
});

test.each([
  [CLOCK + 3601, NOW_MS, "is behind the known epoch"],
  [5, 0, "is implausible"],
  [5, Date.UTC(2200, 0, 1), "is implausible"],
])("after epoch %i, a clock at %i ms is not used, with a warning", (known, nowMs, fault) => {
  const warnings = [expect.stringContaining(fault)];
  expect(epochByClock(known, nowMs)).toEqual({ epoch: known + 1000, warnings });
});

test("a restore refuses an epoch that no election could follow", () => {
  expect(() => epochByClock(0x7fffffff - 1000, NOW_MS)).toThrow("the maximum is 2147483646");
});

test("a restore marks /zookeeper, and keeps its data and version", () => {
  const tree = new DataTree();
  const header = { clientId: 1n, cxid: 0, zxid: 1n, timeMs: 5, type: OpCode.setData };
  const data = Buffer.from("kept");
  tree.apply(header, { type: OpCode.setData, path: "/zookeeper", data, version: 3 });
  const mzxid = makeZxid(CLOCK, 1);
  prepareTree(tree, mzxid, []);
  expect(tree.getNode("/zookeeper")).toMatchObject({ data, version: 3, mzxid, mtimeMs: 5 });
  expect(tree.lastProcessedZxid).toBe(mzxid);
});
