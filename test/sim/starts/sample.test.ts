/** A sample of the starts. `sweep.test.ts` has all combinations. */
import { expect, test } from "vitest";
import { SLOW } from "../../support/scale.ts";
import { staleFile } from "./cases.ts";
import { runStarts } from "./run-starts.ts";

test("a restart keeps the doubt about a stale file, and an accepted short log", SLOW, async () => {
  const accepted = { ...staleFile, file: "current", data: "short", isInitial: true } as const;
  const { results, failures } = await runStarts([staleFile, accepted]);
  expect(failures).toEqual([]);
  expect(results.map(({ decision }) => decision)).toEqual([
    expect.stringContaining("unproven"),
    expect.stringContaining("disk: complete"),
  ]);
});
