/** A sample of the fault matrix. `npm run sim:matrix` runs all cells. */
import { expect, test } from "vitest";
import { SLOW, STRIDE } from "../../../support/scale.ts";
import { cells, nameOf } from "./cells.ts";
import { compare } from "./compare.ts";

test("the default loses no more than a server without an election timeout", SLOW, async () => {
  const sample = cells.filter(
    (cell, index) => nameOf(cell).endsWith("leader/3/writes/3s") || index % (61 * STRIDE) === 0,
  );
  const results = await compare(sample, 1);
  expect(results.flatMap(({ problems }) => problems)).toEqual([]);
  // Equal counts would also result if nothing were counted.
  expect(results.some(({ on, off }) => on.connections < off.connections)).toBe(true);
});
