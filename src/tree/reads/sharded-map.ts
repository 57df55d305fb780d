/**
 * A map from texts that grows without a long pause. A `Map` copies all its entries when it doubles
 * or halves, which takes 100 ms for a million. Small maps pay nothing for this.
 */

/** Further entries go into the shards. */
const UNSHARDED_MAX = 16_384;
const SHARD_COUNT = 128;

export class ShardedMap<Value> {
  readonly #first = new Map<string, Value>();
  #shards: readonly Map<string, Value>[] = [];
  #shardedCount = 0;

  get size(): number {
    return this.#first.size + this.#shardedCount;
  }

  /** The map may change during the iteration, as a `Map` may. */
  *entries(): Generator<[string, Value]> {
    yield* this.#first;
    for (const shard of this.#shards) yield* shard;
  }

  get(key: string): Value | undefined {
    const value = this.#first.get(key);
    return value !== undefined || this.#shardedCount === 0 ? value : this.#shardOf(key).get(key);
  }

  /** Adds a key that is absent. */
  add(key: string, value: Value): void {
    if (this.#first.size < UNSHARDED_MAX) {
      this.#first.set(key, value);
      return;
    }
    if (this.#shards.length === 0)
      this.#shards = Array.from({ length: SHARD_COUNT }, () => new Map<string, Value>());
    this.#shardOf(key).set(key, value);
    this.#shardedCount += 1;
  }

  /** Changes the value of a key that is present. */
  replace(key: string, value: Value): void {
    (this.#first.has(key) ? this.#first : this.#shardOf(key)).set(key, value);
  }

  delete(key: string): void {
    if (this.#first.delete(key) || this.#shardedCount === 0) return;
    if (this.#shardOf(key).delete(key)) this.#shardedCount -= 1;
  }

  /**
   * The hash is FNV-1a. Keys that collide in it cost only what they would in one `Map`. The first
   * shard gets twice as many keys as the last, because equal shards would all double at once.
   */
  #shardOf(key: string): Map<string, Value> {
    let hash = 0x811c9dc5;
    for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193);
    const place = ((hash ^ (hash >>> 16)) & 0xffff) / 0x10000;
    return this.#shards[Math.floor((SHARD_COUNT * place * (2 + place)) / 3)]!;
  }
}
