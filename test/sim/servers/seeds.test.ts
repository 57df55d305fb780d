/**
 * Simulates whole servers with many seeds. Each seed stands for an ensemble and faults of its own
 * kind. A failure names the seed and the command that repeats it. To run more seeds than the build
 * has time for: `npm run sim -- --seeds 100000`.
 */
import { expect, test } from "vitest";
import { IS_FULL_SCALE, SLOW, scaled } from "../../support/scale.ts";
import { edited } from "../machine/substitution.ts";
import { mutations } from "./mutations/mutations.ts";
import { optionsOf, withoutFaults } from "./options.ts";
import { runSeeds } from "./run-seeds.ts";
import type { RunResult } from "./simulation.ts";

const SEEDS = scaled(50);

function describeFailure({ seed, failure }: RunResult): string {
  const repeat = `npm run sim -- --seed ${seed} --verbose`;
  return `seed ${seed}: ${failure?.message}\n  ${repeat}\n  ${JSON.stringify(optionsOf(seed))}`;
}

test(`seeds 1 to ${SEEDS} keep all promises`, async () => {
  const results = await runSeeds({ seeds: Array.from({ length: SEEDS }, (_, index) => index + 1) });
  const failed = results.filter(({ failure }) => failure !== undefined);
  expect(failed.map(describeFailure)).toEqual([]);
  expect(results).toHaveLength(SEEDS);
  // A simulation in which nothing happens would keep all promises, too.
  const sum = (of: (result: RunResult) => number): number =>
    results.reduce((total, result) => total + of(result), 0);
  expect(sum(({ decided }) => decided)).toBeGreaterThan(0);
  if (!IS_FULL_SCALE) return;
  expect(sum(({ decided }) => decided)).toBeGreaterThan(SEEDS * 50);
  expect(sum(({ epochs }) => epochs)).toBeGreaterThan(SEEDS * 2);
  expect(sum(({ memberChanges }) => memberChanges)).toBeGreaterThan(SEEDS / 2);
  expect(sum(({ skews }) => skews)).toBeGreaterThan(SEEDS / 10);
  expect(sum(({ expired }) => expired)).toBeGreaterThan(SEEDS / 5);
});

test("no fault invalidates a password while the key comes and goes", async () => {
  const seeds = Array.from({ length: scaled(40) }, (_, index) => index + 101);
  const override = { passwordFlipEveryMs: 2_500, sessionTimeoutMs: 4_000, faultyMs: 12_000 };
  const results = await runSeeds({ seeds, override });
  expect(results.filter(({ failure }) => failure).map(describeFailure)).toEqual([]);
  const changes = results.reduce((sum, { passwordChanges }) => sum + passwordChanges, 0);
  expect(changes).toBeGreaterThan(seeds.length);
});

test(
  "the same seed repeats a run exactly, and another seed gives a different run",
  SLOW,
  async () => {
    const [first, again, other] = await runSeeds({ seeds: [12, 12, 8] });
    expect(first?.decided).toBeGreaterThan(20);
    expect(again).toEqual(first);
    expect(other?.traceHash).not.toBe(first?.traceHash);
  },
);

test("a run is the same whether it is printed or not", SLOW, async () => {
  const lines: string[] = [];
  const [printed] = await runSeeds({ seeds: [7], print: (line) => lines.push(line) });
  const [silent] = await runSeeds({ seeds: [7] });
  expect(printed).toEqual(silent);
  expect(lines.length).toBeGreaterThan(100);
});

test("an only voter keeps leading while its disk stalls", SLOW, async () => {
  // With one log file, the stall hits the fsync of a write, and not that of the directory.
  const calm = { ...withoutFaults(optionsOf(1)), snapCount: 100_000, txnLogLimitKb: 0 };
  const faults = { ...calm.faults, slowDiskEveryMs: 1_000, slowDiskFactor: 700 };
  const disk = { syncMinMs: 2, syncMaxMs: 2 };
  const override = { ...calm, isFaultless: false, voters: 1, observers: 0, faults, disk };
  const lines: string[] = [];
  const [result] = await runSeeds({ seeds: [1], override, print: (line) => lines.push(line) });
  expect(lines.join()).toContain("Fsync of the transaction log was slow");
  expect([result?.failure, result?.epochs]).toEqual([undefined, 1]);
});

test("each planted defect can be applied to the current source", () => {
  for (const { name, edits } of mutations) {
    for (const { file } of edits) expect(() => edited(file, edits), name).not.toThrow();
  }
  expect(new Set(mutations.map(({ name }) => name)).size).toBe(mutations.length);
  expect(mutations.length).toBeGreaterThanOrEqual(20);
});
