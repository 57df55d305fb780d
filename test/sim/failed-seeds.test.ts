/**
 * Runs each seed that is known to have failed. When a seed fails, fix the cause and add a line to
 * the table of its simulator. "False alarm" marks a defect of the simulator itself.
 *
 * A change of the source or of a simulator can give a seed another run. So a defect also needs a
 * test of its own, or a planted defect.
 */
import { beforeAll, describe, expect, test } from "vitest";
import { runSimulation as runArchives } from "./archives/simulation.ts";
import { runMistakes } from "./mistakes/run-seeds.ts";
import { runSimulation as runOperator } from "./operator/simulation.ts";
import { newVoterAhead } from "./servers/mutations/circumstances.ts";
import type { SimOptions } from "./servers/options.ts";
import { runSeeds } from "./servers/run-seeds.ts";
import type { RunResult } from "./servers/simulation.ts";
import { runSimulation as runCore } from "./simulation.ts";

type Row = readonly [seed: number, found: string];

/** What a run of the operator must still contain: a kind of action, or a text in its trace. */
interface Reaches {
  readonly action?: keyof ReturnType<typeof runOperator>["actions"];
  readonly text?: string;
}

const SERVERS: readonly Row[] = [
  [76, "a member did not start after its only snapshot was renamed as damaged"],
  [422, "the file 'initialize' came back after a loss of power"],
  [711, "the file 'initialize' came back after a loss of power"],
  [736, "the file 'initialize' came back after a loss of power"],
  [805, "the file 'initialize' came back after a loss of power"],
  [813, "the file 'initialize' came back after a loss of power"],
  [839, "false alarm: a paused socket lost what it received"],
  [1040, "a leader's wrong digest at the start of an epoch was taken for a lost log"],
  [1245, "false alarm: a transaction was decided that came only in a snapshot"],
  [1667, "a leader's wrong digest at the start of an epoch was taken for a lost log"],
  [1885, "the only voter elected itself before it heard the next voter"],
  [5011, "a learner got a log with a hole at the end of an epoch"],
  [6123, "a learner got a log with a hole at the end of an epoch"],
  [1_798_437_109, "a new voter without a quorum was elected again and again"],
];

const slowTurns = { ...newVoterAhead, turnMaxMs: 30 };

/** Seeds of whole servers that failed with other options than their own. */
const AIMED: readonly (readonly [...Row, override: Partial<SimOptions>])[] = [
  [9, "a server crashed when one turn introduced and elected a leader", slowTurns],
  [38, "a server crashed when one turn introduced and elected a leader", slowTurns],
  [40, "a server crashed when one turn introduced and elected a leader", newVoterAhead],
];

const MISTAKES: readonly Row[] = [
  [112, "a snapshot kept a start alone from being taken back"],
  [159, "status advised a recovery from an incomplete disk"],
  [188, "status had no step for an incomplete disk with only its own line"],
  [194, "status advised to wait for a disk that a follower kept out"],
  [251, "status advised to give the others the one line of a server that ran alone"],
  [267, "false alarm: a folder that was set aside went with its disk"],
  [31, "a recovered server and an empty disk counted as consent"],
  [145, "copies of a recovered disk counted as consent"],
  [95, "older logs beside a new epoch won an election"],
  [132, "false alarm: a split question hid a server's fault from status"],
  [141, "an incomplete disk forgot what it knew to be committed"],
  [232, "a leader that used an epoch again replaced what an incomplete disk had left"],
  [279, "a disk that ran alone and lost its record won an election"],
  [332, "false alarm: the administrator did not know a warning"],
  [305, "a server that still ran alone gave way to a restore of its history"],
  [375, "false alarm: the administrator did not follow the advice of a restore"],
  [399, "status advised only an undo, for which the other voters had no files"],
  [230, "status advised an empty member to wait for voters that its leader had left"],
  [265_845_956, "status advised to wait, although too few disks were whole"],
];

const CORE: readonly Row[] = [
  [1200, "a voter that had accepted a later epoch stayed out"],
  [2704, "false alarm: leaders of two epochs counted as a healed ensemble"],
  [3366, "a voter that had accepted a later epoch stayed out"],
  [3380, "a voter that had accepted a later epoch stayed out"],
];

const ARCHIVES: readonly Row[] = [
  [204, "a folder whose only manifest is damaged"],
  [4386, "a fast clock in a segment that was written after the next base"],
  [5765, "a copy that meets a history without a whole manifest"],
  [51_108_635, "false alarm: a folder lost its only moment, and got another history"],
  [1_798_291_425, "two bases that an archiver's clock has dated"],
];

const OPERATOR: readonly (readonly [...Row, reaches?: Reaches])[] = [
  [240, "a pod that had fenced itself counted as one that is being replaced"],
  [3701, "claims were not marked while a roll was stuck"],
  [3992, "claims were not marked while a roll was stuck"],
  [9468, "a dead imported server kept the ensemble from shrinking"],
  [10_455, "a cancelled import never ended while a member did not serve"],
  [11_238, "claims were not marked while a roll was stuck"],
  [13_339, "claims were not marked while a roll was stuck"],
  [38_976, "claims were not marked while the ensemble was paused"],
  [44_366, "failed hand-overs of a former leadership prevented a new one"],
  [49_597, "claims were not marked while the ensemble was paused"],
  [85_544_208, "a new authority did not wait for a pending pod", { action: "changeStores" }],
  [131_743_479, "a member on a deleted volume got a vote", { action: "recordAdopted" }],
  [194_139_571, "a fenced member stayed out when a disk was lost"],
  [117, "stands in for the seed above, which fences nobody now", { text: '"reason":"Fenced"' }],
  [
    265_846_888,
    "a member went back past a deleted volume that had voted",
    { action: "outdateVolumes" },
  ],
  [1844, "a restore waited for a pod that had fenced itself", { text: "is fenced, but" }],
  [432_305_901, "false alarm: a member went back to a foreign volume"],
  ...[432_305_950, 432_306_010, 432_306_274, 432_306_576, 432_307_597].map(
    (seed) => [seed, "false alarm: a former pod's own fence was passed on"] as const,
  ),
];

describe("npm run sim --", () => {
  let results: RunResult[] = [];

  // The seeds share a process, because its start takes longer than a run.
  beforeAll(async () => {
    results = await runSeeds({ seeds: SERVERS.map(([seed]) => seed) });
  });

  test.for(SERVERS)("--seed %i (%s)", ([seed]) => {
    const result = results.find((one) => one.seed === seed);
    expect(result).toBeDefined();
    expect(result?.failure).toBeUndefined();
  });
});

describe("whole servers under aimed faults", () => {
  test.for(AIMED)("seed %i (%s)", async ([seed, , override]) => {
    const results = await runSeeds({ seeds: [seed], override });
    expect(results.map(({ failure }) => failure)).toEqual([undefined]);
  });
});

test("npm run sim:mistakes -- --seed N", async () => {
  const results = await runMistakes({ seeds: MISTAKES.map(([seed]) => seed) });
  expect(results.filter(({ failure }) => failure !== undefined)).toEqual([]);
  expect(results).toHaveLength(MISTAKES.length);
});

describe("npm run sim:core --", () => {
  test.for(CORE)("--seed %i (%s)", ([seed]) => {
    expect(runCore({ seed }).committed).toBeGreaterThan(0);
  });
});

describe("npm run sim:archives --", () => {
  test.for(ARCHIVES)("--seed %i (%s)", async ([seed]) => {
    expect(Object.keys(await runArchives(seed))).toContain("archive");
  });
});

describe("npm run sim:operator --", () => {
  test.for(OPERATOR)("--seed %i (%s)", ([seed, , { action, text } = {}]) => {
    const lines: string[] = [];
    // The run throws if a rule is broken, or if the ensemble does not reach its spec.
    const { actions } = runOperator({ seed, print: (line) => lines.push(line) });
    if (action !== undefined) expect(actions[action]).toBeGreaterThan(0);
    if (text !== undefined) expect(lines).toContainEqual(expect.stringContaining(text));
  });
});
