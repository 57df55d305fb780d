/**
 * Tests of the simulation of the operator. If an operator lacks a precaution, the simulation must
 * notice within a few seeds, by a rule that the precaution protects.
 */
import { expect, test } from "vitest";
import { decideUpgrade, type FleetEntry } from "../../../src/operator/plan/fleet.ts";
import { Violation } from "../violation.ts";
import { defects, type Defect } from "./defects.ts";
import { runFleet } from "./fleet.ts";
import { runSimulation } from "./simulation.ts";

const SEEDS_MAX = 300;

/** Returns the rules that were broken, up to the first expected one. */
function brokenRules({ rules, ...defect }: Defect): string[] {
  const broken: string[] = [];
  for (let seed = 1; seed <= SEEDS_MAX; seed += 1) {
    try {
      runSimulation({ ...defect, seed });
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      broken.push(error.rule);
      if (rules.includes(error.rule)) return broken;
    }
  }
  return broken;
}

test.each(defects)("the simulation notices an operator that $name", (defect) => {
  expect(defect.rules).toContain(brokenRules(defect).at(-1));
});

const proof = (to: string) => ({
  key: "proof",
  formerImages: [],
  rest: "Paused",
  upgrade: { to, reason: "Upgraded" },
});
const unfailed = (one: FleetEntry) =>
  one.upgrade?.reason === "UpgradeFailed" ? { ...one, rest: "Paused" } : one;

const FLEET_DEFECTS: Record<string, typeof decideUpgrade> = {
  "a broken image reaches one healthy ensemble at a time": (own, fleet, policy) =>
    decideUpgrade(own, [...fleet, proof(policy.image)], policy),
  "the limit holds": (own, fleet, policy) =>
    decideUpgrade(own, fleet, { ...policy, maxConcurrent: policy.maxConcurrent + 1 }),
  "a failure halts the rest": (own, fleet, policy) =>
    decideUpgrade(own, fleet.map(unfailed), policy),
  "a good image reaches all": (own, fleet, policy) =>
    own.upgrade?.reason === "UpgradeFailed" ? "continue" : decideUpgrade(own, fleet, policy),
};

test.each(Object.entries(FLEET_DEFECTS))(
  "a planted defect of upgrades breaks: %s",
  (rule, decide) => {
    const breaks = (seed: number): boolean => {
      try {
        runFleet({ seed, decide });
        return false;
      } catch (error) {
        return String(error).includes(rule);
      }
    };
    expect(Array.from({ length: 40 }, (_, index) => index + 1).some(breaks)).toBe(true);
  },
);
