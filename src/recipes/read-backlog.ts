/**
 * A deduplicating queue of paths to read, with bounded concurrency. Reads of the same path never
 * overlap, so their results arrive in order. The paths that follow from a read are queued only as
 * the queue drains, deepest first, so that it never holds a whole level of a large tree.
 */
import { KeyedQueue } from "../base/index.ts";

/** The default of `readsMax`. */
const READS_MAX = 256;

/** Reads one path; resolves with paths below it that must be read in the same way. */
export type ReadOne = (path: string, isDeep: boolean) => Promise<Iterable<string>>;

interface Entry {
  readonly isDeep: boolean;
  /** Reads that follow from a read belong to its batch. */
  readonly batch: number;
}

export class ReadBacklog {
  readonly #readOne: ReadOne;
  readonly #readsMax: number;
  readonly #waiting = new KeyedQueue<string, Entry>();
  readonly #reading = new Set<string>();
  /** The paths that finished reads have yet to queue. Each entry counts as an unfinished read. */
  readonly #following: (Entry & { readonly paths: Iterator<string> })[] = [];
  /** The number of unfinished reads of each batch that has any. */
  readonly #unfinished = new Map<number, number>();
  #batch = 0;
  #settling: { readonly batch: number; readonly resolve: () => void }[] = [];

  /**
   * @param readOne must not reject.
   * @param readsMax how many reads may be under way.
   */
  constructor(readOne: ReadOne, readsMax = READS_MAX) {
    this.#readsMax = readsMax;
    this.#readOne = readOne;
  }

  /** Reads `path` soon; `isDeep` is passed on to `readOne`. */
  add(path: string, isDeep: boolean): void {
    this.#add(path, { isDeep, batch: this.#batch });
    this.#begin();
  }

  /** Resolves when all that was added before the call has been read, and what followed from it. */
  settled(): Promise<void> {
    const batch = this.#batch;
    this.#batch += 1;
    return new Promise((resolve) => {
      this.#settling.push({ batch, resolve });
      this.#settle();
    });
  }

  #add(path: string, entry: Entry): void {
    const earlier = this.#waiting.get(path) ?? entry;
    const batch = Math.min(earlier.batch, entry.batch);
    this.#count(batch, 1);
    if (this.#waiting.has(path)) this.#count(earlier.batch, -1);
    this.#waiting.add(path, { isDeep: earlier.isDeep || entry.isDeep, batch });
  }

  #begin(): void {
    for (const { key: path, value: entry } of this.#waiting) {
      if (this.#reading.size >= this.#readsMax) return;
      if (this.#reading.has(path)) continue;
      this.#waiting.delete(path);
      this.#reading.add(path);
      void this.#read(path, entry);
    }
  }

  async #read(path: string, { isDeep, batch }: Entry): Promise<void> {
    const more = await this.#readOne(path, isDeep);
    this.#reading.delete(path);
    this.#following.push({ isDeep, batch, paths: more[Symbol.iterator]() });
    this.#refill();
    this.#settle();
    this.#begin();
  }

  /** Queues at least one path, so that a steady stream of additions cannot starve a walk. */
  #refill(): void {
    for (let last = this.#following.at(-1); last !== undefined; last = this.#following.at(-1)) {
      const next = last.paths.next();
      if (next.done === true) {
        this.#following.pop();
        this.#count(last.batch, -1);
      } else {
        this.#add(next.value, last);
        if (this.#waiting.size >= this.#readsMax) return;
      }
    }
  }

  #count(batch: number, change: number): void {
    const count = (this.#unfinished.get(batch) ?? 0) + change;
    if (count === 0) this.#unfinished.delete(batch);
    else this.#unfinished.set(batch, count);
  }

  #settle(): void {
    if (this.#settling.length === 0) return;
    const oldest = Array.from(this.#unfinished.keys()).reduce((a, b) => Math.min(a, b), Infinity);
    this.#settling = this.#settling.filter(({ batch, resolve }) => {
      if (batch >= oldest) return true;
      resolve();
      return false;
    });
  }
}
