/**
 * Finds rows by the hash of their key. A `Map` holds at most 2^24 entries, and stops the thread
 * while it grows. This index has 256 shards outside the heap, each of which grows by itself. A
 * small index has only one, so that it stays in the CPU cache.
 *
 * A shard is an array of pairs: a hash, and a row or `NO_ROW`. Invariant (linear probing): no empty
 * pair lies between an entry and its home, the pair that its hash points to.
 */
import { assert } from "../../base/index.ts";
import { NO_ROW } from "./stat-pages.ts";

const SHARD_COUNT = 256;
const LOAD_MAX = 0.7;
/** With more entries, the only shard is split. That takes about a millisecond, once. */
const UNSPLIT_MAX = 10_000;

/** Stands for all shards that were never used. It is too small for an entry. */
const unused = new Int32Array(2);

/** Takes what `prefetch` has read, or the compiler would drop the reads. */
const prefetched = new Int32Array(1);

/** Knows the keys, which the index does not store. */
export interface KeyedRows<Key> {
  hasKey(row: number, key: Key): boolean;
}

export class HashIndex<Key> {
  readonly #rows: KeyedRows<Key>;
  readonly #shards: Int32Array[] = Array.from({ length: SHARD_COUNT }, () => unused);
  readonly #counts = new Int32Array(SHARD_COUNT);
  /** Until then, all shards are one array, and the first count is that of all. */
  #isSplit = false;

  constructor(rows: KeyedRows<Key>) {
    this.#rows = rows;
  }

  /** Returns the row with this key, or `NO_ROW`. A hash is a signed 32-bit integer. */
  find(hash: number, key: Key): number {
    const pairs = this.#shards[hash >>> 24]!;
    const mask = pairs.length - 1;
    for (let at = (hash << 1) & mask; ; at = (at + 2) & mask) {
      const row = pairs[at + 1]!;
      if (row === NO_ROW || (pairs[at] === hash && this.#rows.hasKey(row, key))) return row;
    }
  }

  /** Whether any row has this hash. */
  hasHash(hash: number): boolean {
    const pairs = this.#shards[hash >>> 24]!;
    const mask = pairs.length - 1;
    for (let at = (hash << 1) & mask; pairs[at + 1] !== NO_ROW; at = (at + 2) & mask) {
      if (pairs[at] === hash) return true;
    }
    return false;
  }

  /**
   * Brings the homes of these pairs of hash and row into the CPU cache. No branch depends
   * on what is read, so the reads overlap.
   */
  prefetch(entries: readonly number[]): void {
    let bits = 0;
    for (let at = 0; at < entries.length; at += 2) {
      const hash = entries[at]!;
      const pairs = this.#shards[hash >>> 24]!;
      bits |= pairs[(hash << 1) & (pairs.length - 1)]!;
    }
    prefetched[0] = bits;
  }

  /** Adds a row whose key is not in the index. */
  add(hash: number, row: number): void {
    if (!this.#isSplit && this.#counts[0] === UNSPLIT_MAX) this.#split();
    const shard = this.#isSplit ? hash >>> 24 : 0;
    let pairs = this.#shards[shard]!;
    if (++this.#counts[shard]! * 2 > pairs.length * LOAD_MAX) {
      pairs = this.#shards[shard] = doubled(pairs);
      if (!this.#isSplit) this.#shards.fill(pairs);
    }
    put(pairs, hash, row);
  }

  remove(hash: number, row: number): void {
    const pairs = this.#shards[hash >>> 24]!;
    const mask = pairs.length - 1;
    let gap = (hash << 1) & mask;
    for (; pairs[gap + 1] !== row; gap = (gap + 2) & mask) {
      assert(pairs[gap + 1] !== NO_ROW, "A removed row is in the index");
    }
    for (let at = (gap + 2) & mask; pairs[at + 1] !== NO_ROW; at = (at + 2) & mask) {
      const home = (pairs[at]! << 1) & mask;
      if (((at - home) & mask) < ((at - gap) & mask)) continue;
      pairs[gap] = pairs[at]!;
      pairs[gap + 1] = pairs[at + 1]!;
      gap = at;
    }
    pairs[gap + 1] = NO_ROW;
    this.#counts[this.#isSplit ? hash >>> 24 : 0]! -= 1;
  }

  #split(): void {
    const pairs = this.#shards[0]!;
    this.#shards.fill(unused);
    this.#counts[0] = 0;
    this.#isSplit = true;
    for (let at = 0; at < pairs.length; at += 2) {
      if (pairs[at + 1] !== NO_ROW) this.add(pairs[at]!, pairs[at + 1]!);
    }
  }
}

function put(pairs: Int32Array, hash: number, row: number): void {
  const mask = pairs.length - 1;
  let at = (hash << 1) & mask;
  while (pairs[at + 1] !== NO_ROW) at = (at + 2) & mask;
  pairs[at] = hash;
  pairs[at + 1] = row;
}

function doubled(pairs: Int32Array): Int32Array {
  const larger = new Int32Array(Math.max(16, pairs.length * 2));
  for (let at = 0; at < pairs.length; at += 2) {
    if (pairs[at + 1] !== NO_ROW) put(larger, pairs[at]!, pairs[at + 1]!);
  }
  return larger;
}
