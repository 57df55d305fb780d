/** Plants a defect in each rule for tenants. The simulation must notice it. */
import { expect, test } from "vitest";
import { seedsFrom } from "../mistakes/run-seeds.ts";
import { SEEDS_MAX } from "../servers/mutations/catch.ts";
import { runScenario } from "../servers/run-seeds.ts";
import { defects } from "./defects.ts";
import type { TenantsResult } from "./simulation.ts";

const run = (request: Parameters<typeof runScenario<object, TenantsResult>>[1]) =>
  runScenario<object, TenantsResult>("tenants", request);

test.for(defects)("it is noticed when $defect", async ({ edits }) => {
  const last = (await run({ seeds: seedsFrom(1, SEEDS_MAX), edits, isFirstEnough: true })).at(-1);
  expect(last?.failure).toBeDefined();
  // The seed must fail because of the defect.
  const [intact] = await run({ seeds: [last?.seed ?? 0] });
  expect(intact?.failure, `seed ${last?.seed}`).toBeUndefined();
});
