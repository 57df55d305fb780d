/** Finds the seeds that notice a planted defect. */
import { runSeeds } from "../run-seeds.ts";
import type { Mutation } from "./mutation.ts";

/**
 * Each defect must be noticed within this many seeds. A change of the source changes the runs, so
 * aim the faults until one seed in ten notices it: `npm run sim:defects -- --only NAME --rate`.
 */
export const SEEDS_MAX = 50;

export interface Catch {
  /** How many seeds it took. */
  readonly seeds: number;
  /** The rule that was found broken. */
  readonly rule: string;
}

/** @returns undefined if none of the first `seedsMax` seeds notices the defect. */
export async function catchMutation(
  { edits, override }: Mutation,
  seedsMax: number,
): Promise<Catch | undefined> {
  const seeds = firstSeeds(seedsMax);
  const results = await runSeeds({ seeds, edits, override, isFirstEnough: true });
  const last = results.at(-1);
  if (last?.failure === undefined) return undefined;
  return { seeds: results.length, rule: last.failure.rule };
}

/** Returns how many of the first `count` seeds fail. */
export async function countFailures({ edits, override }: Mutation, count: number): Promise<number> {
  const results = await runSeeds({ seeds: firstSeeds(count), edits, override });
  return results.filter(({ failure }) => failure !== undefined).length;
}

function firstSeeds(count: number): number[] {
  return Array.from({ length: count }, (_, index) => index + 1);
}
