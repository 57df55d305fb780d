/** Healing is never worse than waiting. More seeds: `npm run sim:operator -- --healing`. */
import { describe, expect, test } from "vitest";
import { planEnsemble, type ObservedEnsembleMember } from "../../../src/operator/plan/index.ts";
import { IS_FULL_SCALE, SLOW, scaled } from "../../support/scale.ts";
import { Violation } from "../violation.ts";
import {
  NO_CROWD,
  NO_WORSE,
  compareWithWaiting,
  isExcusedMember,
  type Whereabouts,
} from "./healing.ts";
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
});

describe("a lost quorum is excused", () => {
  const node = (name: string, failure: "dead" | null, isFull = false) => ({
    name,
    failure,
    isFull,
  });
  const [first, dead, well] = [node("a", "dead"), node("b", "dead"), node("c", null)];
  const keptOn = (on: typeof first, isWhole = true) => ({ node: on, disk: { isWhole } });

  test.each<[string, Partial<Whereabouts>]>([
    ["its second node has failed too", { home: dead }],
    ["its second node has no room for its next pod", { home: node("c", null, true) }],
    ["it is replaced again before a new volume had the data", { kept: keptOn(dead, false) }],
    ["its second node has failed while it moves on", { hasData: false, kept: keptOn(dead) }],
    ["its twin has followed its volume to a node that stayed", { home: first, twin: well }],
  ])("by a member if %s", (_, change) => {
    const member = { first, home: well, twin: first, hasData: true, kept: undefined, ...change };
    expect(isExcusedMember(member)).toBe(true);
  });

  test.each<[string, Partial<Whereabouts>]>([
    ["its new node is well", {}],
    ["it shares the failed node of its twin", { home: first }],
    ["its data is on the failed node of its twin", { hasData: false, kept: keptOn(first) }],
    ["it has its data, and has left a failed node", { kept: keptOn(dead) }],
    [
      "it was sent back to its failed first node",
      { home: first, twin: well, kept: { ...keptOn(first), isRolledBack: true } },
    ],
  ])("by no member if %s", (_, change) => {
    const member = { first, home: well, twin: first, hasData: true, kept: undefined, ...change };
    expect(isExcusedMember(member)).toBe(false);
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
