/**
 * Counts the load by key in bounded memory. A full table gives up its lighter half, and adds those
 * counts to coarser keys. A new key starts with the rank of the heaviest key that was given up, as
 * in the Space-Saving algorithm, so a key that becomes heavy late still gets in. Counts are never
 * too high.
 */

export interface Counts {
  reads: number;
  writes: number;
  /** Watch events. */
  events: number;
  bytes: number;
  /** The reads and writes that have failed, by their codes. */
  readonly errors: Map<number, number>;
}

export type Kind = "reads" | "writes" | "events";

export interface Hitter<Key> extends Counts {
  readonly key: Key;
  /** Text that was given with the first count. */
  readonly label: string;
  /** The load that the key may have had before it came into the table. */
  readonly head: number;
}

const KEYS_MAX = 512;
/** So many bytes weigh as much as one request. */
const BYTES_PER_REQUEST = 4096;

export class HeavyHitters<Key> {
  readonly #coarser: (key: Key, label: string) => Key | null;
  readonly #hitters = new Map<Key, Hitter<Key>>();
  #head = 0;

  /** @param coarser returns the key that takes over the counts; it must reach null in the end. */
  constructor(coarser: (key: Key, label: string) => Key | null = () => null) {
    this.#coarser = coarser;
  }

  /** Returns the counts of a key, for the caller to add to. */
  of(key: Key, label = ""): Counts {
    const known = this.#hitters.get(key);
    if (known !== undefined) return known;
    if (this.#hitters.size >= KEYS_MAX) this.#shrink(KEYS_MAX / 2, rankOf);
    return this.#insert(key, label);
  }

  /** Gives the counts of these keys to coarser ones. */
  fold(choose: (all: Hitter<Key>[]) => Hitter<Key>[]): void {
    const chosen = choose([...this.#hitters.values()]);
    for (const { key } of chosen) this.#hitters.delete(key);
    for (const hitter of chosen) this.#fold(hitter);
  }

  /** Reduces the table to `count` keys, and returns them, the heaviest first. */
  top(count: number): Hitter<Key>[] {
    this.#shrink(count, loadOf);
    return this.#sorted(loadOf);
  }

  #shrink(size: number, weigh: (hitter: Hitter<Key>) => number): void {
    while (this.#hitters.size > size) {
      // Coarser keys need room too.
      const light = this.#sorted(weigh).slice(Math.ceil(size * 0.9));
      this.#head = Math.max(this.#head, rankOf(light[0]!));
      this.fold(() => light);
    }
  }

  #fold({ key, label, reads, writes, events, bytes, errors }: Hitter<Key>): void {
    const coarser = this.#coarser(key, label);
    if (coarser === null) return;
    const sum = this.#hitters.get(coarser) ?? this.#insert(coarser, "");
    sum.reads += reads;
    sum.writes += writes;
    sum.events += events;
    sum.bytes += bytes;
    for (const [err, count] of errors) addErrors(sum, err, count);
  }

  #insert(key: Key, label: string): Hitter<Key> {
    const hitter = { key, label, head: this.#head, ...noCounts() };
    this.#hitters.set(key, hitter);
    return hitter;
  }

  #sorted(weigh: (hitter: Hitter<Key>) => number): Hitter<Key>[] {
    return [...this.#hitters.values()].sort((left, right) => weigh(right) - weigh(left));
  }
}

export function noCounts(): Counts {
  return { reads: 0, writes: 0, events: 0, bytes: 0, errors: new Map() };
}

export function addErrors({ errors }: Counts, err: number, count: number): void {
  errors.set(err, (errors.get(err) ?? 0) + count);
}

function loadOf({ reads, writes, events, bytes }: Counts): number {
  return reads + writes + events + bytes / BYTES_PER_REQUEST;
}

function rankOf(hitter: Hitter<unknown>): number {
  return hitter.head + loadOf(hitter);
}
