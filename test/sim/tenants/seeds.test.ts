/** Simulates unequal files of tenants. More seeds: `npm run sim:tenants`. */
import { expect, test } from "vitest";
import { IS_FULL_SCALE } from "../../support/scale.ts";
import { edited } from "../machine/substitution.ts";
import { seedsFrom, sumCounts } from "../mistakes/run-seeds.ts";
import { runScenario } from "../servers/run-seeds.ts";
import { defects } from "./defects.ts";
import type { TenantsResult } from "./simulation.ts";

const size = IS_FULL_SCALE ? 4 : 1;

test(`seeds 1 to ${size} keep all promises`, async () => {
  const results = await runScenario<object, TenantsResult>("tenants", {
    seeds: seedsFrom(1, size),
  });
  expect(results.filter(({ failure }) => failure !== undefined)).toEqual([]);
  const counts = sumCounts(results);
  for (const what of ["shop ok", "neighbour noAuth", "sessions revoked"])
    expect(counts[what], what).toBeGreaterThan(0);
});

test("each planted defect can be applied to the current source", () => {
  for (const { name, edits } of defects) {
    for (const { file } of edits) expect(() => edited(file, edits), name).not.toThrow();
  }
});
