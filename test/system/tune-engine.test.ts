import { expect, test } from "vitest";
import { chooseGrowthPercent } from "../../src/system/process/tune-engine.ts";

test.each([
  ["a small heap gets room for buffers", 20, 4096, 100],
  ["V8 decides where memory is short", 20, 280, 0],
  ["V8 decides where that room would be large", 100, 4096, 0],
  ["a large heap stays tight", 128, 4096, 40],
  ["a large heap stays tight where memory is short", 128, 280, 40],
])("%s", (_, usedMiB, limitMiB, percent) => {
  expect(chooseGrowthPercent(usedMiB * 2 ** 20, limitMiB * 2 ** 20)).toBe(percent);
});
