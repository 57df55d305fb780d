/** A restart changes no decision, whatever the first start found, and wherever it was interrupted. */
import { expect, test } from "vitest";
import { forgetsDoubt, writesDoubt } from "../mistakes/defects.ts";
import { dataCases, memberCases, staleFile } from "./cases.ts";
import { runStarts } from "./run-starts.ts";

test.for([
  ["file, record and stored membership", memberCases, ["unproven", "\nproven", "refuses"]],
  [
    "data and bootstrap",
    dataCases,
    ["empty", "short", "lost", "discarded", "branch: alone", "ensemble.runAlone"],
  ],
] as const)("for each combination of %s", async ([, cases, outcomes]) => {
  const { results, failures } = await runStarts(
    cases.map((start, index) => ({ ...start, failsCalls: index % 13 === 0 })),
  );
  expect(failures).toEqual([]);
  const decisions = results.map(({ decision }) => decision).join();
  for (const outcome of outcomes) expect(decisions).toContain(outcome);
  const interruptions = results.reduce((sum, one) => sum + one.interruptions, 0);
  expect(interruptions).toBeGreaterThan(4 * cases.length);
});

test.for([
  ["an unproven membership is written", writesDoubt],
  ["the doubt is not stored either", forgetsDoubt],
] as const)("it notices the planted defect: %s", async ([, edits]) => {
  const { failures } = await runStarts([staleFile], edits);
  expect(failures).toEqual([expect.stringContaining("written under a version")]);
});

test("it notices a start that forgets its input before it has stored the result", async () => {
  const find = "const mayBeginEmpty =";
  const replace = `if (isInitial) await dataFolder.removeInOrder([INITIALISE_NAME]); ${find}`;
  const { failures } = await runStarts(
    [{ ...staleFile, file: "current", data: "short", isInitial: true }],
    [{ file: "src/server/load-from-disk.ts", find, replace }],
  );
  expect(failures).toEqual([expect.stringContaining("disk: short")]);
});
