/** The keyed queue, against a `Map` as its model. */
import { expect, test } from "vitest";
import { KeyedQueue, randomInt, seededRandom } from "../../src/base/index.ts";

test.each([1, 2, 3, 4, 5])("it agrees with a Map, also while it is iterated (seed %i)", (seed) => {
  const random = seededRandom(seed);
  const [queue, model] = [new KeyedQueue<number, number>(), new Map<number, number>()];
  let [cursor, modelCursor] = [queue[Symbol.iterator](), model.entries()];
  const pairOf = (entry?: { key: number; value: number }) => entry && [entry.key, entry.value];
  for (let step = 0; step < 2000; step++) {
    const [choice, key] = [random.next(), randomInt(random, 0, 8)];
    if (choice < 0.4) {
      queue.add(key, step);
      model.set(key, step);
    } else if (choice < 0.6) {
      expect(queue.delete(key)).toBe(model.delete(key));
    } else if (choice < 0.7) {
      const [first] = model;
      expect([pairOf(queue.peek()), pairOf(queue.shift())]).toEqual([first, first]);
      model.delete(first?.[0] ?? -1);
    } else if (choice < 0.72) {
      queue.clear();
      model.clear();
    } else {
      const next = cursor.next();
      expect(next.done === true ? undefined : pairOf(next.value)).toEqual(modelCursor.next().value);
      if (next.done === true) [cursor, modelCursor] = [queue[Symbol.iterator](), model.entries()];
    }
    expect([queue.size, queue.has(key), queue.get(key)]).toEqual([
      model.size,
      model.has(key),
      model.get(key),
    ]);
  }
});
