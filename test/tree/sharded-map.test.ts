import { expect, test } from "vitest";
import { randomInt, seededRandom } from "../../src/base/index.ts";
import { ShardedMap } from "../../src/tree/reads/sharded-map.ts";

test("it holds what a Map holds, while it grows and shrinks", () => {
  const random = seededRandom(1);
  const sharded = new ShardedMap<number>();
  const plain = new Map<string, number>();
  for (const addedShare of [0.9, 0.1, 0.6]) {
    for (let step = 0; step < 100_000; step++) {
      const key = `/w${randomInt(random, 0, 50_000)}`;
      if (random.next() > addedShare) {
        for (const map of [sharded, plain]) map.delete(key);
        continue;
      }
      if (sharded.get(key) === undefined) sharded.add(key, step);
      else sharded.replace(key, step);
      plain.set(key, step);
    }
    expect(sharded.size).toBe(plain.size);
    expect([...sharded.entries()].filter(([key, step]) => plain.get(key) === step)).toHaveLength(
      plain.size,
    );
  }
});
