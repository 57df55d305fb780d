/**
 * A first-in-first-out queue that holds each key once. No step costs more with a longer queue.
 *
 * A `Map` or `Set` has the same order, but each new iterator skips all entries that were deleted
 * since its last rehash, so draining one entry by entry is quadratic.
 *
 * The queue has no maximum length: the code that fills it must define and enforce one.
 */

interface KeyedEntry<Key, Value> {
  readonly key: Key;
  readonly value: Value;
}

interface Link<Key, Value> extends KeyedEntry<Key, Value> {
  value: Value;
  /** A removed link keeps this, so that an iterator finds its way back into the queue. */
  previous: Link<Key, Value> | undefined;
  next: Link<Key, Value> | undefined;
  isRemoved: boolean;
}

export class KeyedQueue<Key, Value = void> {
  readonly #links = new Map<Key, Link<Key, Value>>();
  #first: Link<Key, Value> | undefined;
  #last: Link<Key, Value> | undefined;

  get size(): number {
    return this.#links.size;
  }

  has(key: Key): boolean {
    return this.#links.has(key);
  }

  get(key: Key): Value | undefined {
    return this.#links.get(key)?.value;
  }

  /** Appends an entry. A key that is queued already keeps its place, and gets the new value. */
  add(key: Key, value: Value): void {
    const known = this.#links.get(key);
    if (known !== undefined) {
      known.value = value;
      return;
    }
    const link = { key, value, previous: this.#last, next: undefined, isRemoved: false };
    if (this.#last === undefined) this.#first = link;
    else this.#last.next = link;
    this.#last = link;
    this.#links.set(key, link);
  }

  /** Returns whether the key was queued. */
  delete(key: Key): boolean {
    const link = this.#links.get(key);
    if (link === undefined) return false;
    const { previous, next } = link;
    if (previous === undefined) this.#first = next;
    else previous.next = next;
    if (next === undefined) this.#last = previous;
    else next.previous = previous;
    link.next = undefined;
    link.isRemoved = true;
    return this.#links.delete(key);
  }

  /** Returns the oldest entry without removing it. */
  peek(): KeyedEntry<Key, Value> | undefined {
    return this.#first;
  }

  /** Removes and returns the oldest entry. */
  shift(): KeyedEntry<Key, Value> | undefined {
    const first = this.#first;
    if (first !== undefined) this.delete(first.key);
    return first;
  }

  clear(): void {
    while (this.#first !== undefined) this.delete(this.#first.key);
  }

  /** Yields the entries, oldest first. As with a `Map`, the queue may change meanwhile. */
  *[Symbol.iterator](): Generator<KeyedEntry<Key, Value>, void, undefined> {
    let link = this.#first;
    while (link !== undefined) {
      yield link;
      while (link?.isRemoved === true) link = link.previous;
      link = link === undefined ? this.#first : link.next;
    }
  }
}
