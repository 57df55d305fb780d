/**
 * Simulates whole servers with many seeds. Each seed stands for an ensemble and faults of its own
 * kind. A failure names the seed and the command that repeats it. To run more seeds than the build
 * has time for: `npm run sim -- --seeds 100000`.
 */
import { expect, test } from "vitest";
import { numberIn } from "../../support/number-in.ts";
import { blocksOfSeeds } from "../blocks-of-seeds.ts";
import { edited } from "../machine/substitution.ts";
import { mutations } from "./mutations/mutations.ts";
import { optionsOf, withoutFaults } from "./options.ts";
import { runSeeds } from "./run-seeds.ts";
import type { RunResult } from "./simulation.ts";

const seedsPerBlock = Math.min(numberIn("ENSEMBLE_SEEDS", 50), 200);

/** Runs a block of seeds in two processes, because the build has two cores. */
async function runBlock(first: number): Promise<RunResult[]> {
  const all = Array.from({ length: seedsPerBlock }, (_, index) => first + index);
  const halves = [0, 1].map((half) => all.filter((seed) => seed % 2 === half));
  const results = await Promise.all(halves.map((seeds) => runSeeds({ seeds })));
  return results.flat();
}

function describeFailure({ seed, failure }: RunResult): string {
  const repeat = `npm run sim -- --seed ${seed} --verbose`;
  return `seed ${seed}: ${failure?.message}\n  ${repeat}\n  ${JSON.stringify(optionsOf(seed))}`;
}

for (const first of blocksOfSeeds(seedsPerBlock)) {
  test(`seeds ${first} to ${first + seedsPerBlock - 1} keep all promises`, async () => {
    const results = await runBlock(first);
    const failed = results.filter(({ failure }) => failure !== undefined);
    expect(failed.map(describeFailure)).toEqual([]);
    expect(results).toHaveLength(seedsPerBlock);
    // A simulation in which nothing happens would keep all promises, too.
    const sum = (of: (result: RunResult) => number): number =>
      results.reduce((total, result) => total + of(result), 0);
    expect(sum(({ decided }) => decided)).toBeGreaterThan(seedsPerBlock * 50);
    expect(sum(({ epochs }) => epochs)).toBeGreaterThan(seedsPerBlock * 2);
    expect(sum(({ memberChanges }) => memberChanges)).toBeGreaterThan(seedsPerBlock / 2);
    expect(sum(({ skews }) => skews)).toBeGreaterThan(seedsPerBlock / 10);
    expect(sum(({ expired }) => expired)).toBeGreaterThan(seedsPerBlock / 5);
  });
}

test("the same seed repeats a run exactly, and another seed gives a different run", async () => {
  const [first, again, other] = await runSeeds({ seeds: [12, 12, 8] });
  expect(first?.decided).toBeGreaterThan(20);
  expect(again).toEqual(first);
  expect(other?.traceHash).not.toBe(first?.traceHash);
});

test("a run is the same whether it is printed or not", async () => {
  const lines: string[] = [];
  const [printed] = await runSeeds({ seeds: [7], print: (line) => lines.push(line) });
  const [silent] = await runSeeds({ seeds: [7] });
  expect(printed).toEqual(silent);
  expect(lines.length).toBeGreaterThan(100);
});

test("an only voter keeps leading while its disk stalls", async () => {
  const calm = withoutFaults(optionsOf(1));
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
