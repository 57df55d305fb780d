/** Upgrades of simulated fleets. For more seeds: `npm run sim:operator -- --fleet --count 1000`. */
import { expect, test } from "vitest";
import { decideUpgrade, type FleetEntry } from "../../../src/operator/plan/fleet.ts";
import { IS_FULL_SCALE, SLOW, scaled } from "../../support/scale.ts";
import { runFleet } from "./fleet.ts";

test("all seeds keep the rules of upgrades, and end with one good image", () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= scaled(8); seed += 1)
    for (const reason of Object.keys(runFleet({ seed }))) seen.add(reason);
  const rare = IS_FULL_SCALE ? ["UpgradeFailed", "Halted", "AwaitsWindow", "Paused"] : [];
  expect([...seen]).toEqual(expect.arrayContaining(["Upgrading", "Upgraded", ...rare]));
});

const proof = (to: string) => ({
  key: "proof",
  formerImages: [],
  rest: "Paused",
  upgrade: { to, reason: "Upgraded" },
});
const unfailed = (one: FleetEntry) =>
  one.upgrade?.reason === "UpgradeFailed" ? { ...one, rest: "Paused" } : one;

const DEFECTS: Record<string, typeof decideUpgrade> = {
  "a broken image reaches one healthy ensemble at a time": (own, fleet, policy) =>
    decideUpgrade(own, [...fleet, proof(policy.image)], policy),
  "the limit holds": (own, fleet, policy) =>
    decideUpgrade(own, fleet, { ...policy, maxConcurrent: policy.maxConcurrent + 1 }),
  "a failure halts the rest": (own, fleet, policy) =>
    decideUpgrade(own, fleet.map(unfailed), policy),
  "a good image reaches all": (own, fleet, policy) =>
    own.upgrade?.reason === "UpgradeFailed" ? "continue" : decideUpgrade(own, fleet, policy),
};

test.each(Object.entries(DEFECTS))("a planted defect breaks: %s", SLOW, (rule, decide) => {
  const breaks = (seed: number): boolean => {
    try {
      runFleet({ seed, decide });
      return false;
    } catch (error) {
      return String(error).includes(rule);
    }
  };
  expect(Array.from({ length: 40 }, (_, index) => index + 1).some(breaks)).toBe(true);
});
