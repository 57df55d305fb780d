import { expect, test } from "vitest";
import { SortedRecords } from "../../src/system/index.ts";

test.each([0, 1, 2000])("%i records come in path order, combined oldest first", (count) => {
  const records = new SortedRecords<{ path: string; ids: number[] }>((older, { path, ids }) => {
    return { path, ids: [...older.ids, ...ids] };
  });
  const expected = new Map<string, number[]>();
  for (let id = 0; id < count; id++) {
    const path = `/${(id * id) % 701}`;
    expected.set(path, [...(expected.get(path) ?? []), id]);
    // The stated size makes a dozen runs.
    records.add({ path, ids: [id] }, 100_000);
  }
  const sorted = [...expected.keys()].sort().map((path) => ({ path, ids: expected.get(path) }));
  expect([[...records.values()], [...records.values()]]).toEqual([sorted, sorted]);
});
