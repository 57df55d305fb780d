/** Plants a defect in each guard against mistakes. The careless administrator must notice it. */
import { expect, test } from "vitest";
import { SEEDS_MAX } from "../servers/mutations/catch.ts";
import { defects } from "./defects.ts";
import { runMistakes, seedsFrom } from "./run-seeds.ts";

test.for(defects)("it is noticed when $defect", async ({ edits, override }) => {
  const seeds = seedsFrom(1, SEEDS_MAX);
  const last = (await runMistakes({ seeds, edits, override, isFirstEnough: true })).at(-1);
  expect(last?.failure).toBeDefined();
  // The seed must fail because of the defect.
  const [intact] = await runMistakes({ seeds: [last?.seed ?? 0], override });
  expect(intact?.failure, `seed ${last?.seed}`).toBeUndefined();
});
