/** Compares the queue with an array. */
import { expect, test } from "vitest";
import { Fifo } from "../../src/base/index.ts";
import { SLOW } from "../support/scale.ts";
import { fc } from "../support/seeded-fast-check.ts";

test("a queue keeps its order while its ring wraps around, grows and is given up", SLOW, () => {
  const change = fc.oneof(fc.integer({ min: -9, max: 9 }), fc.constantFrom(1500, -1500));
  const property = fc.property(fc.array(change, { maxLength: 30 }), (changes) => {
    const queue = new Fifo<number>();
    const model: number[] = [];
    let next = 0;
    for (const count of changes) {
      for (let pushed = 0; pushed < count; pushed++) {
        queue.push(next);
        model.push(next++);
      }
      const shifted = Array.from({ length: -count }, () => queue.shift());
      expect(shifted).toEqual(Array.from({ length: -count }, () => model.shift()));
      if (count % 3 === 0) {
        queue.dropNewest();
        model.pop();
      }
      expect(queue.slice()).toEqual(model);
      expect(queue.peek()).toBe(model[0]);
      expect([queue.at(-1), queue.at(model.length)]).toEqual([undefined, undefined]);
    }
  });
  fc.assert(property);
});
