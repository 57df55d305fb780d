/** Divides a simulator's seeds into blocks, one for each test. */
import { numberIn } from "../support/number-in.ts";

/** Returns the first seed of each block. Without ENSEMBLE_SEEDS there is one block. */
export function blocksOfSeeds(size: number): number[] {
  const first = numberIn("ENSEMBLE_FIRST_SEED", 1);
  const length = Math.ceil(numberIn("ENSEMBLE_SEEDS", size) / size);
  return Array.from({ length }, (_, block) => first + block * size);
}
