/** Runs seeds with a careless administrator, in a process of their own. */
import { runScenario, type SeedsRequest } from "../servers/run-seeds.ts";
import type { MistakeOptions } from "./options.ts";
import type { MistakeResult } from "./simulation.ts";

export function runMistakes(
  request: SeedsRequest<MistakeOptions, MistakeResult>,
): Promise<MistakeResult[]> {
  return runScenario("mistakes", request);
}

export function seedsFrom(first: number, length: number): number[] {
  return Array.from({ length }, (_, index) => first + index);
}

/** Returns the sum of each count, in order of name. */
export function sumCounts(
  results: readonly Pick<MistakeResult, "counts">[],
): Record<string, number> {
  const sums: Record<string, number> = {};
  const all = results.flatMap(({ counts }) => Object.entries(counts));
  for (const [name, count] of all.sort()) sums[name] = (sums[name] ?? 0) + count;
  return sums;
}
