import { expect, test } from "vitest";
import { randomInt, seededRandom } from "../../src/base/index.ts";
import { Slab, sizeClassOf } from "../../src/tree/nodes/slabs.ts";
import { NO_ROW } from "../../src/tree/nodes/stat-pages.ts";

test.each([8, 12, 13, 252, 253, 508, 509, 1050, 70_000, 200_000])(
  "a slab keeps records of %i bytes apart, in memory that follows their number",
  (length) => {
    const random = seededRandom(length);
    const slab = new Slab(sizeClassOf(length));
    const slots = new Map<number, number>();
    const recordAt = (slot: number): Buffer =>
      slab.pageOf(slot).bytes.subarray(slab.offsetOf(slot), slab.offsetOf(slot) + length);
    const remove = (owner: number, slot: number): void => {
      expect(recordAt(slot).equals(Buffer.alloc(length, `${owner},`))).toBe(true);
      slots.delete(owner);
      const moved = slab.free(slot);
      if (moved !== NO_ROW) slots.set(moved, slot);
      expect(slab.heldBytes).toBeLessThan(slots.size * (length * 1.032 + 12) + 200_000);
    };
    const owners = length > 10_000 ? 20 : 1000;
    for (let step = 0; step < owners * 2; step++) {
      const owner = randomInt(random, 1, owners);
      const slot = slots.get(owner);
      if (slot !== undefined) remove(owner, slot);
      else recordAt(slots.set(owner, slab.take(owner)).get(owner)!).fill(`${owner},`);
    }
    for (const [owner, slot] of slots) remove(owner, slot);
  },
);
