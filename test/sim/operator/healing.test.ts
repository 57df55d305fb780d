/** Healing is never worse than waiting. More seeds: `npm run sim:operator -- --healing`. */
import { describe, expect, test } from "vitest";
import { planEnsemble, type ObservedEnsembleMember } from "../../../src/operator/plan/index.ts";
import { IS_FULL_SCALE, SLOW, scaled } from "../../support/scale.ts";
import { Violation } from "../violation.ts";
import { NO_CROWD, NO_WORSE, compareWithWaiting } from "./healing.ts";
import { OLD_VOLUME_LAST } from "./node-rules.ts";
import type { Planner } from "./planner.ts";

const SEEDS = scaled(100);

describe("healing keeps each quorum of waiting", () => {
  test("and some that waiting loses", () => {
    const sums: Record<string, number> = {};
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const compare = (): void => {
        for (const [what, count] of Object.entries(compareWithWaiting({ seed }))) {
          sums[what] = (sums[what] ?? 0) + count;
        }
      };
      expect(compare, `npm run sim:operator -- --healing --seed ${seed} --verbose`).not.toThrow();
    }
    if (!IS_FULL_SCALE) return;
    for (const what of ["abandonPod", "recallVolumes", "requestMove", "better"]) {
      expect(sums[what], what).toBeGreaterThan(SEEDS / 20);
    }
    expect(sums["excused"] ?? 0).toBeLessThan(sums["equal"]! / 5);
  });

  test.each([
    [626, "a probe ran in the place of another member"],
    [955, "excused: a member was replaced twice in a row"],
    [718036415, "a replacement took the zone of a member between two of its pods"],
    [718036156, "excused: the twin followed its volume to a node that stayed"],
    [548355167, "excused: a member's second node was away during its next replacement"],
    [548355190, "excused: a member's second node failed while it was moved off that node"],
  ])("with seed %i (%s)", SLOW, (seed) => {
    expect(() => compareWithWaiting({ seed })).not.toThrow();
  });
});

type Member = ObservedEnsembleMember;

function seeing(sees: (member: Member) => Member): Planner {
  return (wanted, observed) =>
    planEnsemble(wanted, { ...observed, members: observed.members.map(sees) });
}

test.each<[string, string, Planner]>([
  [
    "takes every probe for a success",
    NO_CROWD,
    seeing((one) => ({ ...one, probe: one.probe && { ...one.probe, hasRun: true } })),
  ],
  [
    "heals into a majority",
    NO_CROWD,
    (wanted, observed) => planEnsemble({ ...wanted, allowsMajorityInOnePlace: true }, observed),
  ],
  [
    "keeps no volume",
    OLD_VOLUME_LAST,
    seeing((one) => ({ ...one, claims: one.claims.map((it) => ({ ...it, isKept: undefined })) })),
  ],
  [
    "never goes back to a kept volume",
    NO_WORSE,
    seeing((one) => ({ ...one, former: one.former && { ...one.former, isNodeReady: false } })),
  ],
  [
    "moves no member back",
    "all becomes as wanted",
    (wanted, observed) => planEnsemble(wanted, { ...observed, ownMoves: Infinity }),
  ],
])("the comparison notices an operator that %s", SLOW, (_, rule, planner) => {
  const isFound = Array.from({ length: 50 }).some((__, index) => {
    try {
      compareWithWaiting({ seed: index + 1, planner });
      return false;
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      return error.rule === rule;
    }
  });
  expect(isFound).toBe(true);
});
