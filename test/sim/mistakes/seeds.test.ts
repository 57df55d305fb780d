/** Simulates whole servers with a careless administrator. More seeds: `npm run sim:mistakes`. */
import { expect, test } from "vitest";
import { IS_FULL_SCALE } from "../../support/scale.ts";
import { edited } from "../machine/substitution.ts";
import { defects } from "./defects.ts";
import { runMistakes, seedsFrom, sumCounts } from "./run-seeds.ts";

const size = 2;

test(`seeds 1 to ${size} keep all promises, and one repeats`, async () => {
  const results = await runMistakes({
    seeds: [...seedsFrom(1, size), ...(IS_FULL_SCALE ? [1] : [])],
  });
  const failures = results.flatMap(({ seed, failure }) => {
    return failure === undefined
      ? []
      : `npm run sim:mistakes -- --seed ${seed}: ${failure.message}`;
  });
  expect(failures).toEqual([]);
  // A run in which nothing happens, or in which all is excused, would keep all promises too.
  const counts = sumCounts(results);
  expect(counts["write served"]).toBeGreaterThan(size * 20);
  if (!IS_FULL_SCALE) return;
  expect(results.at(-1)).toEqual(results[0]);
  expect(counts["write consented"]).toBeGreaterThan(0);
  expect(counts["write unknowable"] ?? 0).toBeLessThan((counts["write served"] ?? 0) / 8);
});

test("of two voters, one gets its replaced disk back from the other", async () => {
  const results = await runMistakes({
    seeds: seedsFrom(1, IS_FULL_SCALE ? 20 : 1),
    override: {
      ...{ voters: 2, bootstrap: "automatic", mistakes: ["wipe"], rounds: 2, inRowMax: 1 },
      ...{ absenceChance: 0, calmChance: 0, retires: false, replaces: false },
    },
  });
  expect(results.flatMap(({ failure }) => failure?.message ?? [])).toEqual([]);
});

test("each planted defect can be applied to the current source", () => {
  for (const { name, edits } of defects) {
    for (const { file } of edits) expect(() => edited(file, edits), name).not.toThrow();
  }
});
