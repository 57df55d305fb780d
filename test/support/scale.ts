/**
 * What keeps `npm test` short: the tag `slow`, and ENSEMBLE_SCALE_PERCENT. `.ci/slow-tests` finds
 * the test files that import this module, and runs their slow tests too. So no rig may import it.
 */
import { numberIn } from "./number-in.ts";

const PERCENT = numberIn("ENSEMBLE_SCALE_PERCENT", 100);

/** The options of a test or suite that `npm test` leaves out. */
export const SLOW = { tags: ["slow"] };

/** A sample is too small for assertions such as "every action occurred". */
export const IS_FULL_SCALE = PERCENT >= 100;

/** The step of a sweep. It is odd, so that it does not follow the alignment of fields. */
export const STRIDE = Math.floor(100 / PERCENT) | 1;

/** Scales a number of seeds, rounds or property runs. */
export function scaled(count: number): number {
  return Math.ceil((count * PERCENT) / 100);
}

/** Returns the cases of a sweep that this scale covers. */
export function sampled<T>(cases: Iterable<T>): T[] {
  return [...cases].filter((_, index) => index % STRIDE === 0);
}
