import { expect, test } from "vitest";
import { summariseHistories } from "../../../src/backup/index.ts";
import { sizeRestores } from "../../../src/operator/reconcile/status/memory-condition.ts";
import { ArchivedHistory } from "../../backup/support/archived-history.ts";

test("the size for restores follows the data, but not its fluctuation", () => {
  let status = {};
  const sizes = [100, 1000, 1400, 500, null, 1500, 1400, 20].map((mib) => {
    const report = mib === null ? null : { dataRoom: { usedBytes: mib * 2 ** 20 } };
    const observation = { ensemble: { status }, observed: { members: [{ report }] } };
    return (status = sizeRestores(observation as never)).restoreMemoryMiB;
  });
  expect(sizes).toEqual([undefined, 1536, 1536, 1536, 1536, 2048, 2048, undefined]);
});

test("an archive's manifests tell the memory of its tree", async () => {
  const history = new ArchivedHistory();
  for (let at = 1; at <= 1000; at++) history.create(`/node-${at}`, at);
  await history.addBase();
  const [summary] = (await summariseHistories(history.store)).histories;
  expect(Number(summary?.footprintBytes) / history.tree.footprintBytes).toBeCloseTo(1, 1);
});
