/**
 * Sums of changes that are proposed but not applied yet, by key: how much a total will grow or
 * shrink compared with the tree. Entries arrive in zxid order. They are dropped when their
 * transaction has been applied, or when their multi has failed.
 */

/** A number of nodes, and their bytes. */
export interface Amount {
  readonly count: number;
  readonly bytes: number;
}

interface Sum<Key> {
  readonly key: Key;
  count: number;
  bytes: number;
  entryCount: number;
}

interface Entry<Key> extends Amount {
  readonly sum: Sum<Key>;
  readonly zxid: bigint;
}

const nothing: Amount = { count: 0, bytes: 0 };

/** Applied entries are discarded together, when they are so many and half of all. */
const DEAD_ENTRIES_MIN = 1024;

export class PendingSums<Key> {
  readonly #sums: Map<Key, Sum<Key>>;
  #entries: Entry<Key>[] = [];
  #head = 0;

  /** @param sums an empty map that suits the keys. */
  constructor(sums = new Map<Key, Sum<Key>>()) {
    this.#sums = sums;
  }

  /** Returns the pending amount for `key`. */
  of(key: Key): Amount {
    return this.#sums.get(key) ?? nothing;
  }

  /** Whether `key` has entries, even if their sum is 0. */
  has(key: Key): boolean {
    return this.#sums.has(key);
  }

  add(zxid: bigint, key: Key, { count, bytes }: Amount): void {
    let sum = this.#sums.get(key);
    if (sum === undefined) {
      sum = { key, count: 0, bytes: 0, entryCount: 0 };
      this.#sums.set(key, sum);
    }
    const entry = { zxid, sum, count, bytes };
    this.#entries.push(entry);
    this.#change(entry, 1);
  }

  /** Drops the entries up to `zxid`, because the tree has applied them. */
  applied(zxid: bigint): void {
    if (this.#entries.length === 0) return;
    for (; this.#head < this.#entries.length; this.#head++) {
      const entry = this.#entries[this.#head]!;
      if (entry.zxid > zxid) break;
      this.#change(entry, -1);
    }
    if (this.#head === this.#entries.length) this.#entries.length = 0;
    else if (this.#head < Math.max(DEAD_ENTRIES_MIN, this.#entries.length / 2)) return;
    else this.#entries = this.#entries.slice(this.#head);
    this.#head = 0;
  }

  /** Drops the entries of `zxid`, which must be the newest. */
  rollBack(zxid: bigint): void {
    for (let last = this.#entries.at(-1); last?.zxid === zxid; last = this.#entries.at(-1)) {
      this.#entries.pop();
      this.#change(last, -1);
    }
  }

  #change({ sum, count, bytes }: Entry<Key>, sign: 1 | -1): void {
    sum.count += sign * count;
    sum.bytes += sign * bytes;
    sum.entryCount += sign;
    if (sum.entryCount === 0) this.#sums.delete(sum.key);
  }
}
