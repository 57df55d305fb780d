/**
 * Runs the simulator of archives with some seeds. A failure names the seed. To run more:
 * `npm run sim:archives -- --count 10000`.
 */
import { expect, test } from "vitest";
import { IS_FULL_SCALE, SLOW, scaled } from "../../support/scale.ts";
import { edited } from "../machine/substitution.ts";
import { defects } from "./defects.ts";
import { runSimulation } from "./simulation.ts";

const SEEDS = scaled(20);

test("each read of a moment equals the model, or lacks something that it needs", async () => {
  const steps = new Set<string>();
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const counts = await runSimulation(seed).catch((cause: unknown) => {
      const repeat = `npm run sim:archives -- --seed ${seed} --verbose`;
      throw new Error(`Seed ${seed}: ${String(cause)}\n  ${repeat}`, { cause });
    });
    for (const kind of Object.keys(counts)) steps.add(kind);
  }
  if (!IS_FULL_SCALE) return;
  // A simulation in which nothing happens would also keep all rules.
  const reads = ["latest", "zxid", "before", "time"].flatMap((it) => [
    `read-${it}`,
    `refuse-${it}`,
  ]);
  const changes = ["copy", "rebuild", "restore", "staging", "drill", "prune", "clock"];
  const harm = ["lost", "cut", "flipped", "overwritten", "duplicated", "refused"];
  expect([...steps]).toEqual(expect.arrayContaining([...reads, ...changes, ...harm]));
});

test("the same seed repeats a run exactly", SLOW, async () => {
  const linesOf = async (seed: number): Promise<string[]> => {
    const lines: string[] = [];
    await runSimulation(seed, (line) => lines.push(line));
    return lines;
  };
  expect(await linesOf(5)).toEqual(await linesOf(5));
});

test.each(defects)("the defect $name still fits the source", ({ edits }) => {
  for (const { file } of edits) expect(edited(file, edits)).not.toBe(edited(file, []));
});
