import { expect, test } from "vitest";
import { chooseGrowthPercent, chooseTriggerPercent } from "../../src/system/process/tune-engine.ts";

test.each([
  ["a small heap gets room for buffers", 20, 4096, 100],
  ["V8 decides where memory is short", 20, 280, 0],
  ["V8 decides where that room would be large", 100, 4096, 0],
  ["a large heap stays tight", 128, 4096, 40],
  ["a large heap stays tight where memory is short", 128, 280, 40],
])("%s", (_, usedMiB, limitMiB, percent) => {
  expect(chooseGrowthPercent(usedMiB * 2 ** 20, limitMiB * 2 ** 20)).toBe(percent);
});

test.each([
  ["young collections keep V8's default while little survives", 80, 0.1, 80],
  ["they come earlier when much survives", 80, 4, 20],
  ["but not without a limit", 20, 8, 10],
  ["they stay where the pause is short enough", 20, 1, 20],
  ["they come later step by step, because the next burst may follow", 20, 0, 30],
  ["a full collection frees more than it promotes", 20, -50, 30],
])("%s", (_, percent, promotedMiB, next) => {
  expect(chooseTriggerPercent(percent, promotedMiB * 2 ** 20)).toBe(next);
});
