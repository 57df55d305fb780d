/** An option breaks nothing that works without it. `npm run sim:pairs` replays single rows. */
import { beforeAll, expect, test } from "vitest";
import { DEADLINE_MS } from "../../support/deadline.ts";
import { compare, type Comparison } from "./compare.ts";
import { EXCEPTIONS } from "./exceptions.ts";
import { OPTION_NAMES } from "./options.ts";
import { coveringArray } from "./rows.ts";
import { problemsOf } from "./verdict.ts";

let comparisons: Comparison[];

beforeAll(async () => {
  comparisons = await compare(coveringArray());
}, 4 * DEADLINE_MS);

test.for(OPTION_NAMES)("%s costs no more than its exceptions allow", (name) => {
  const own = comparisons.filter(({ option }) => option === name);
  expect(own.flatMap((one) => problemsOf(one))).toEqual([]);
});

// Equal counts would also result if nothing were counted.
test.for(EXCEPTIONS)("$option still needs the exception $reason", (exception) => {
  const others = EXCEPTIONS.filter((other) => other !== exception);
  expect(comparisons.flatMap((one) => problemsOf(one, others))).not.toEqual([]);
});
