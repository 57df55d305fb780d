/** The memory for output is used again. */
import { expect, test } from "vitest";
import { Block } from "../../src/wire/block-pool.ts";

test("a second burst of long replies needs no new memory", () => {
  const burst = () => Array.from({ length: 100 }, () => Block.acquire(200_000));
  const first = new Set(burst());
  for (const block of first) block.release();
  const second = new Set(burst());
  expect([second.size, new Set([...first, ...second]).size]).toEqual([100, 100]);
});

test("a block whose write has failed is not used again", () => {
  const block = Block.acquire(3000);
  block.release(new Error("reset"));
  expect(Block.acquire(3000)).not.toBe(block);
});
