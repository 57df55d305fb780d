/** The guard against a more costly server: it compares counts with those in `baseline.json`. */
import { BaselineFile } from "../baseline-file.ts";
import { formatCount } from "../numbers.ts";
import type { Costs } from "./count-row.ts";

export type CostsByRow = Readonly<Record<string, Costs | undefined>>;

export const baseline = new BaselineFile<Costs>("bench/counts/baseline.json");

const FACTOR_MAX = 1.05;
/** A row that allocates next to nothing may take one more small object. */
const SLACK = { instructions: 0, bytes: 16 };

/** Returns a sentence for each count of a row that is too high, or has no record. */
export function findExcess(name: string, costs: Costs, recorded: CostsByRow): string[] {
  const before = recorded[name];
  if (before === undefined) return [`${name} has no recorded counts`];
  return (["instructions", "bytes"] as const)
    .filter((unit) => !(costs[unit] <= before[unit] * FACTOR_MAX + SLACK[unit]))
    .map((unit) => `${name} takes ${formatCount(costs[unit])} ${unit}, not ${before[unit]}`);
}
