/**
 * A first-in-first-out queue in a ring, which allocates nothing while its length goes up and down.
 * The queue has no maximum length: the code that fills it must define and enforce one.
 */

const SLOTS_MIN = 4;
/** A larger ring is given up when it becomes empty. */
const KEPT_SLOTS_MAX = 1024;

/** Shared by all queues that have had no item yet, as most of an idle connection's. */
const noSlots = emptySlots<never>(0);

export class Fifo<T> {
  /** The number of slots is 0 or a power of two. Free slots hold undefined. */
  #slots: (T | undefined)[] = noSlots;
  #head = 0;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  push(item: T): void {
    if (this.#length === this.#slots.length) this.#grow();
    this.#slots[(this.#head + this.#length) & (this.#slots.length - 1)] = item;
    this.#length += 1;
  }

  /** Returns the oldest item without removing it. */
  peek(): T | undefined {
    return this.#length === 0 ? undefined : this.#slots[this.#head];
  }

  /** Returns the item that has `index` older items before it. */
  at(index: number): T | undefined {
    if (index < 0 || index >= this.#length) return undefined;
    return this.#slots[(this.#head + index) & (this.#slots.length - 1)];
  }

  /** Returns the items with an index in `[from, to)`, oldest first. */
  slice(from = 0, to: number = this.#length): T[] {
    return Array.from({ length: to - from }, (_, index) => this.at(from + index) as T);
  }

  /** Removes and returns the oldest item. */
  shift(): T | undefined {
    if (this.#length === 0) return undefined;
    const slots = this.#slots;
    const item = slots[this.#head];
    slots[this.#head] = undefined;
    this.#head = (this.#head + 1) & (slots.length - 1);
    this.#length -= 1;
    if (this.#length === 0 && slots.length > KEPT_SLOTS_MAX) this.clear();
    return item;
  }

  /** Removes the newest item. */
  dropNewest(): void {
    if (this.#length === 0) return;
    this.#length -= 1;
    this.#slots[(this.#head + this.#length) & (this.#slots.length - 1)] = undefined;
  }

  clear(): void {
    this.#slots = noSlots;
    this.#head = 0;
    this.#length = 0;
  }

  #grow(): void {
    const larger = emptySlots<T>(Math.max(SLOTS_MIN, this.#length * 2));
    for (let index = 0; index < this.#length; index++) larger[index] = this.at(index);
    this.#slots = larger;
    this.#head = 0;
  }
}

function emptySlots<T>(count: number): (T | undefined)[] {
  return new Array<T | undefined>(count).fill(undefined);
}
