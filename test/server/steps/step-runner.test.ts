import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import type { Steps } from "../../../src/base/index.ts";
import { STEPS_PER_TURN_MAX, StepRunner } from "../../../src/server/steps/step-runner.ts";

/** A runner whose clock advances only with its steps. */
function setUp(stepMs: number) {
  let taken = 0;
  const runner = new StepRunner({ monotonicMs: () => taken * stepMs, wallMs: () => 0 });
  const step = (): number => ++taken;
  function* work(count: number): Steps<number> {
    for (let done = 1; done < count; done++) {
      step();
      yield;
    }
    return step();
  }
  /** Returns the steps of each iteration of the event loop, up to `total`. */
  const countTurns = async (total: number): Promise<number[]> => {
    const counts: number[] = [];
    while (taken < total) {
      const before = taken;
      await nextTurn();
      counts.push(taken - before);
    }
    return counts;
  };
  return { runner, step, work, countTurns };
}

test.for([1, 50])("%i jobs share the steps of one turn", async (jobs) => {
  const { runner, work, countTurns } = setUp(0);
  const total = 4 * STEPS_PER_TURN_MAX;
  const results = Array.from({ length: jobs }, () => runner.run(work(total / jobs)));
  expect(await countTurns(total)).toEqual(new Array(4).fill(STEPS_PER_TURN_MAX));
  expect(Math.max(...(await Promise.all(results)))).toBe(total);
});

test("slow steps end a turn early, also those of single calls", async () => {
  const { runner, step, work, countTurns } = setUp(1);
  const results = [runner.run(work(4)), ...Array.from({ length: 4 }, () => runner.call(step))];
  expect(await countTurns(8)).toEqual([2, 2, 2, 2]);
  await Promise.all(results);
});

test("a short job does not wait for the end of a long one", async () => {
  const { runner, step, work } = setUp(0);
  const [, short] = await Promise.all([runner.run(work(20_000)), runner.call(step)]);
  expect(short).toBe(101);
});

test("a job that throws fails alone", async () => {
  const { runner, work } = setUp(0);
  const failed = runner.call(() => JSON.parse("{") as unknown);
  const other = runner.run(work(3));
  await expect(failed).rejects.toThrow(SyntaxError);
  expect(await other).toBe(3);
});
