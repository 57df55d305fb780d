import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { mergeRuns } from "../../src/system/index.ts";

test("calls during a run share the next one, also after a failure", async () => {
  const runs: PromiseWithResolvers<void>[] = [];
  const call = mergeRuns(() => {
    runs.push(Promise.withResolvers());
    return runs.at(-1)!.promise;
  });
  const first = call();
  await nextTurn();
  const later = [call(), call(), call()];
  await nextTurn();
  expect(runs).toHaveLength(1);
  runs[0]!.reject(new Error("failed"));
  await expect(first).rejects.toThrow("failed");
  await nextTurn();
  runs[1]!.resolve();
  await Promise.all(later);
  expect(runs).toHaveLength(2);
  expect(call()).not.toBe(later[0]);
});
