/**
 * A sorted list of distinct values. Adding near its end and deleting near its start cost the same
 * at any length.
 */

export class SortedList<T> {
  readonly #compare: (one: T, other: T) => number;
  #values: T[];
  /** The slots before it are unused. */
  #start = 0;

  constructor(values: readonly T[], compare: (one: T, other: T) => number) {
    this.#compare = compare;
    this.#values = values.toSorted(compare);
  }

  /** Returns the value that has `index` others before it. */
  at(index: number): T | undefined {
    return this.#values[this.#start + index];
  }

  add(value: T): void {
    this.#values.splice(this.#positionOf(value), 0, value);
  }

  /** Returns whether the value was in the list. */
  delete(value: T): boolean {
    const position = this.#positionOf(value);
    if (this.#values[position] !== value) return false;
    this.#values.copyWithin(this.#start + 1, this.#start, position);
    this.#start += 1;
    if (this.#start > this.#values.length / 2) {
      this.#values = this.#values.slice(this.#start);
      this.#start = 0;
    }
    return true;
  }

  /** Returns the first slot whose value does not come before `value`. */
  #positionOf(value: T): number {
    let low = this.#start;
    let high = this.#values.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#compare(this.#values[middle]!, value) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
