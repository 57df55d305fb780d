/** Failure detection and connection leases, in virtual time. */
import { expect, test } from "vitest";
import { numberIn } from "../../support/number-in.ts";
import { incidents, withIncident, type IncidentName } from "./incidents.ts";
import { longPartitions } from "./mutations/circumstances.ts";
import type { SimOptions } from "./options.ts";
import { runSeeds } from "./run-seeds.ts";

const SEEDS = numberIn("ENSEMBLE_SEEDS", 5);

async function failuresOf(count: number, override: Partial<SimOptions>): Promise<string[]> {
  const seeds = Array.from({ length: count }, (_, index) => index + 1);
  const results = await runSeeds({ seeds, override });
  return results.flatMap(({ seed, failure }) => (failure ? `${seed}: ${failure.message}` : []));
}

test.for(Object.keys(incidents) as IncidentName[])("%s", async (name) => {
  expect(await failuresOf(SEEDS, withIncident(name))).toEqual([]);
});

test.for([false, true])(
  "random faults outlast sessions; linearizable: %s",
  async (isLinearizable) => {
    expect(await failuresOf(4 * SEEDS, { ...longPartitions, isLinearizable })).toEqual([]);
  },
);
