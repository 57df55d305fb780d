/**
 * Work that grows with the data, as generators. Each `yield` ends a short step, after which a
 * server may do other work. The data may change between two steps.
 */

/** Work with a result. `yield*` makes it a part of other work. */
export type Steps<Result = void> = Generator<undefined, Result, undefined>;

/** Items that are made one by one. `undefined` ends a step that has made no item. */
export type Stepped<Item> = Iterable<Item | undefined, unknown, undefined>;

/** A generator of such items. */
export type Stream<Item> = Generator<Item | undefined, void, undefined>;

/** Items that one step of a sort handles; comparing two costs far less than a step. */
const SORTED_PER_STEP = 64;

/** Does all steps at once, for work that is known to be small. */
export function finishSteps<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

export function* forEachInSteps<Item>(items: Stepped<Item>, visit: (item: Item) => void): Steps {
  for (const item of items) {
    if (item !== undefined) visit(item);
    yield;
  }
}

export function* mapInSteps<Item, Made>(
  items: Stepped<Item>,
  make: (item: Item) => Made,
): Steps<Made[]> {
  const made: Made[] = [];
  yield* forEachInSteps(items, (item) => made.push(make(item)));
  return made;
}

export function listInSteps<Item>(items: Stepped<Item>): Steps<Item[]> {
  return mapInSteps(items, (item) => item);
}

/** Returns the values of each key, both in the order of the items. */
export function* groupInSteps<Item, Key, Value>(
  items: Stepped<Item>,
  entryOf: (item: Item) => readonly [Key, Value],
): Steps<Map<Key, Value[]>> {
  const groups = new Map<Key, Value[]>();
  yield* forEachInSteps(items, (item) => {
    const [key, value] = entryOf(item);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [value]);
    else group.push(value);
  });
  return groups;
}

/** Returns a stably sorted copy. The order of two items must not change meanwhile. */
export function* sortInSteps<Item>(
  items: readonly Item[],
  compare: (left: Item, right: Item) => number,
): Steps<Item[]> {
  let runs: Item[][] = [];
  for (let start = 0; start < items.length; start += SORTED_PER_STEP) {
    runs.push(items.slice(start, start + SORTED_PER_STEP).sort(compare));
    yield;
  }
  while (runs.length > 1) {
    const merged: Item[][] = [];
    for (let at = 0; at < runs.length; at += 2) {
      merged.push(yield* merge(runs[at]!, runs[at + 1] ?? [], compare));
    }
    runs = merged;
  }
  return runs[0] ?? [];
}

/** The order of `Array.prototype.sort` for strings, and the natural one for numbers. */
export function ascending<Value extends string | number | bigint>(
  left: Value,
  right: Value,
): number {
  return left < right ? -1 : Number(left > right);
}

function* merge<Item>(
  left: readonly Item[],
  right: readonly Item[],
  compare: (left: Item, right: Item) => number,
): Steps<Item[]> {
  const merged: Item[] = [];
  let inLeft = 0;
  let inRight = 0;
  while (inLeft < left.length || inRight < right.length) {
    const takesLeft =
      inRight === right.length ||
      (inLeft < left.length && compare(left[inLeft]!, right[inRight]!) <= 0);
    merged.push(takesLeft ? left[inLeft++]! : right[inRight++]!);
    if (merged.length % SORTED_PER_STEP === 0) yield;
  }
  return merged;
}
