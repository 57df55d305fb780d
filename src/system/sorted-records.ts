/**
 * Sorts millions of records by path, outside the JavaScript heap. As in an LSM tree, recent records
 * are packed into a sorted, compressed run from time to time, and a reader merges all runs.
 */
import { deserialize, serialize } from "node:v8";
import { deflateRawSync, inflateRawSync } from "node:zlib";

/** The approximate memory of the records of one run, before they are packed. */
const RUN_BYTES = 16 * 1024 * 1024;
const RECORD_OVERHEAD_BYTES = 512;
const LARGE_RECORD_BYTES = 4096;
/** A reader unpacks one block of each run at a time. */
const BLOCKS_PER_RUN = 128;

export class SortedRecords<Item extends { readonly path: string }> {
  readonly #combine: (older: Item, newer: Item) => Item;
  readonly #recent = new Map<string, Item>();
  #recentBytes = 0;
  /** Oldest first. */
  readonly #runs: Uint8Array[][] = [];

  /** @param combine joins two records with the same path. It must be associative. */
  constructor(combine = (_older: Item, newer: Item): Item => newer) {
    this.#combine = combine;
  }

  /** @param item plain data, whose buffers have `dataBytes`. */
  add(item: Item, dataBytes = 0): void {
    const older = this.#recent.get(item.path);
    this.#recent.set(item.path, older === undefined ? item : this.#combine(older, item));
    this.#recentBytes += RECORD_OVERHEAD_BYTES + item.path.length + dataBytes;
    if (this.#recentBytes >= RUN_BYTES) this.#pack();
  }

  /** Yields one record for each path, in ascending order. */
  values(): Generator<Item> {
    this.#pack();
    return this.#merge(this.#runs);
  }

  #pack(): void {
    const items = [...this.#recent.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
    const count = Math.ceil(items.length / BLOCKS_PER_RUN);
    // Compression removes the overhead of small records. On large values it mostly costs time.
    const level = this.#recentBytes > items.length * LARGE_RECORD_BYTES ? 0 : 1;
    const run: Uint8Array[] = [];
    for (let at = 0; at < items.length; at += count) {
      const block = deflateRawSync(serialize(items.slice(at, at + count)), { level });
      // A copy, because zlib returns a view of a larger buffer.
      run.push(new Uint8Array(block));
    }
    this.#runs.push(run);
    this.#recent.clear();
    this.#recentBytes = 0;
  }

  *#merge(runs: readonly Uint8Array[][]): Generator<Item> {
    if (runs.length === 1) {
      for (const block of runs.flat()) yield* deserialize(inflateRawSync(block)) as Item[];
      return;
    }
    const newer = this.#merge(runs.slice(runs.length >> 1));
    let next = newer.next();
    for (const item of this.#merge(runs.slice(0, runs.length >> 1))) {
      for (; next.done !== true && next.value.path < item.path; next = newer.next()) {
        yield next.value;
      }
      if (next.done !== true && next.value.path === item.path) {
        yield this.#combine(item, next.value);
        next = newer.next();
      } else yield item;
    }
    if (next.done !== true) yield next.value;
    yield* newer;
  }
}
