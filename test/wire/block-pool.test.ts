/** The memory for output is used again. */
import { expect, test } from "vitest";
import { Block } from "../../src/wire/block-pool.ts";

test.each([
  [100, 200_000],
  [4, 4_000_000],
])("a second burst of %i outputs of %i bytes needs no new memory", (count, bytes) => {
  const burst = () => Array.from({ length: count }, () => Block.acquire(bytes));
  const first = new Set(burst());
  for (const block of first) block.release();
  const second = new Set(burst());
  expect([second.size, new Set([...first, ...second]).size]).toEqual([count, count]);
});

test("a block whose write has failed is not used again", () => {
  const block = Block.acquire(3000);
  block.release(new Error("reset"));
  expect(Block.acquire(3000)).not.toBe(block);
});
