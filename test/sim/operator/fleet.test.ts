/** Upgrades of simulated fleets. For more seeds: `npm run sim:operator -- --fleet --count 1000`. */
import { expect, test } from "vitest";
import { IS_FULL_SCALE, scaled } from "../../support/scale.ts";
import { runFleet } from "./fleet.ts";

test("all seeds keep the rules of upgrades, and end with one good image", () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= scaled(8); seed += 1)
    for (const reason of Object.keys(runFleet({ seed }))) seen.add(reason);
  const rare = IS_FULL_SCALE ? ["UpgradeFailed", "Halted", "AwaitsWindow", "Paused"] : [];
  expect([...seen]).toEqual(expect.arrayContaining(["Upgrading", "Upgraded", ...rare]));
});
