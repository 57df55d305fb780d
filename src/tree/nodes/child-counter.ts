/**
 * A node's child counter: the stored `cversion`, which numbers sequential nodes. It is a signed
 * 32-bit integer that saturates at its maximum (ZooKeeper 3.9 `DataTree.createNode`). Only files of
 * ZooKeeper 3.5 and earlier have counters that wrapped to negative values.
 */
import { CHILD_COUNTER_MAX } from "../../wire/index.ts";

/** A tree lists its parents from this counter on, which is less than 1 % of the range. */
const BUSY_FROM = 2 ** 24;

/** A node that has had many children. */
export interface BusyParent {
  readonly path: string;
  /** `CHILD_COUNTER_MAX` also if the counter has gone beyond it. */
  readonly counter: number;
}

/** Returns the counter after one more creation. */
export function nextCounter(counter: number): number {
  return counter === CHILD_COUNTER_MAX ? counter : counter + 1;
}

export function isCounterExhausted(counter: number): boolean {
  return counter === CHILD_COUNTER_MAX || counter < 0;
}

export function isBusyCounter(counter: number): boolean {
  return counter >= BUSY_FROM || counter < 0;
}

/** Returns the parents with the highest counter first. */
export function rankParents(parents: Iterable<BusyParent>): BusyParent[] {
  return Array.from(parents, ({ path, counter }) => {
    return { path, counter: counter < 0 ? CHILD_COUNTER_MAX : counter };
  }).sort((left, right) => right.counter - left.counter);
}
