/**
 * Runs the core in the simulator with many seeds. Each seed has its own kind of cluster and its own
 * kinds of faults. A failure names the seed and the command that repeats it. To run more seeds than
 * the build has time for: `npm run sim:core -- --count 5000`.
 */
import { expect, test } from "vitest";
import { IS_FULL_SCALE, SLOW, scaled } from "../support/scale.ts";
import { runSimulation } from "./simulation.ts";

const SEEDS = scaled(100);

test(`seeds 1 to ${SEEDS} keep all promises`, () => {
  let committed = 0;
  let epochs = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const result = runSimulation({ seed });
    committed += result.committed;
    epochs += result.epochs;
  }
  // A simulation in which nothing happens would also keep all promises.
  expect(committed).toBeGreaterThan(0);
  if (!IS_FULL_SCALE) return;
  expect(committed).toBeGreaterThan(SEEDS * 50);
  expect(epochs).toBeGreaterThan(SEEDS * 2);
});

test("the same seed repeats a run exactly, and another seed gives a different run", SLOW, () => {
  const first = runSimulation({ seed: 5 });
  expect(first.committed).toBeGreaterThan(100);
  expect(runSimulation({ seed: 5 })).toEqual(first);
  expect(runSimulation({ seed: 6 }).traceHash).not.toBe(first.traceHash);
});

test("a run is the same whether it is printed or not", SLOW, () => {
  const lines: string[] = [];
  const printed = runSimulation({ seed: 5, print: (line) => lines.push(line) });
  expect(printed).toEqual(runSimulation({ seed: 5 }));
  expect(lines.length).toBeGreaterThan(100);
});
