import { expect, test } from "vitest";
import { ascending, finishSteps, groupInSteps, hashText } from "../../src/base/index.ts";
import { sortInSteps } from "../../src/base/index.ts";

test.for([0, 1, 64, 65, 129, 5000])(
  "sortInSteps() sorts %i items stably, few at a time",
  (length) => {
    const items = Array.from({ length }, (_, at) => ({ at, key: (at * 7919) % 101 }));
    let compared = 0;
    const steps = sortInSteps(items, (left, right) => {
      compared += 1;
      return ascending(left.key, right.key);
    });
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) {
      expect(compared).toBeLessThan(500);
      compared = 0;
    }
    expect(compared).toBeLessThan(500);
    expect(step.value).toEqual(items.toSorted((left, right) => left.key - right.key));
  },
);

test("groupInSteps() takes a step for each item, and passes on the empty steps", () => {
  const group = () => groupInSteps([1, 2, undefined, 3], (item) => [item % 2, String(item)]);
  expect([...group()]).toHaveLength(4);
  expect([...finishSteps(group())]).toEqual([
    [1, ["1", "3"]],
    [0, ["2"]],
  ]);
});

test("hashText() continues the hash of a text's start", () => {
  expect(hashText("ße", hashText("Stra"))).toBe(hashText("Straße"));
});
