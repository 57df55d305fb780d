/**
 * Recipes contend with Curator and kazoo under faults that are drawn from a seed. ENSEMBLE_SEED
 * gives other faults. The seed fixes the faults, but not the moments at which they strike.
 */
import { expect, test } from "vitest";
import { numberIn } from "../support/number-in.ts";
import { runContention } from "./contention/contention.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { recipePrograms } from "./support/recipe-peer.ts";

const SEED = numberIn("ENSEMBLE_SEED", 1);
const FAULTS = 120;
const timeout = 25 * 60_000;

await describeWithPeers("Recipes under random faults", Object.values(recipePrograms), () => {
  test(`keep their promises in ${FAULTS} faults of seed ${SEED}`, { timeout }, async () => {
    const verdict = await runContention({ seed: SEED, faults: FAULTS });
    console.log(JSON.stringify(verdict));
    expect(verdict.violations, verdict.faults.join("; ")).toEqual([]);
    expect(verdict.leaseEnds).toBeGreaterThan(0);
  });

  // The question must reach the holder before its wrong lease ends, which a busy machine may miss.
  test("a lease that is twice too long is found", { timeout }, async () => {
    const defect = new URL("contention/long-lease.ts", import.meta.url).href;
    const env = { NODE_OPTIONS: `--import=${defect}` };
    const verdict = await runContention({ seed: SEED, faults: 60, env });
    console.log(JSON.stringify(verdict));
    expect(verdict.violations).toContainEqual(expect.stringContaining("after its deletion"));
  });
});
