/**
 * A map whose keys are paths, for many entries that are seldom read. The paths lie one after the
 * other in a buffer, so an entry costs the garbage collector one pointer, and no string.
 *
 * An entry is a number: its place in `#values`. A deleted one keeps its place and its path until
 * the map is rebuilt, which happens when it is full or mostly empty.
 */

const ENTRIES_MIN = 8;
const TEXT_BYTES_MIN = 256;
/** UTF-8 needs at most so many bytes for a unit of a string. */
const UNIT_BYTES_MAX = 3;
/** Random, to resist hash flooding with chosen paths. */
const SEED = Math.floor(Math.random() * 2 ** 32);

export class PathMap<Value extends object> {
  #values: (Value | undefined)[] = [];
  /** The path of entry `n` is `#text` from `#starts[n]` to `#starts[n + 1]`. */
  #text = Buffer.alloc(0);
  #starts = new Uint32Array(ENTRIES_MIN + 1);
  /** Entries plus one, by the hash of their path, with linear probing. At least half are 0. */
  #index = new Uint32Array(2 * ENTRIES_MIN);
  #size = 0;
  /** The end of the last lookup key, which is stored in `#text` after the entries' paths. */
  #soughtEnd = 0;

  get size(): number {
    return this.#size;
  }

  get(path: string): Value | undefined {
    if (this.#size === 0) return undefined;
    const entry = this.#index[this.#seek(path)]! - 1;
    return entry < 0 ? undefined : this.#values[entry];
  }

  set(path: string, value: Value): void {
    if (2 * this.#values.length === this.#index.length) this.#rebuild();
    const slot = this.#seek(path);
    if (this.#index[slot] === 0) {
      const count = this.#values.push(undefined);
      this.#index[slot] = count;
      this.#starts[count] = this.#soughtEnd;
    }
    const entry = this.#index[slot]! - 1;
    if (this.#values[entry] === undefined) this.#size += 1;
    this.#values[entry] = value;
  }

  /** Removes an entry; returns its value. */
  take(path: string): Value | undefined {
    if (this.#size === 0) return undefined;
    const entry = this.#index[this.#seek(path)]! - 1;
    const value = entry < 0 ? undefined : this.#values[entry];
    if (value === undefined) return undefined;
    this.#values[entry] = undefined;
    this.#size -= 1;
    if (this.#values.length > 8 * Math.max(this.#size, ENTRIES_MIN)) this.#rebuild();
    return value;
  }

  keys(): string[] {
    return this.#values.flatMap((value, entry) =>
      value === undefined
        ? []
        : [this.#text.toString("utf8", this.#starts[entry], this.#starts[entry + 1])],
    );
  }

  /** Returns the slot of the index that has the path's entry, or else would get it. */
  #seek(path: string): number {
    const from = this.#starts[this.#values.length]!;
    const neededBytes = from + UNIT_BYTES_MAX * path.length;
    if (neededBytes > this.#text.length) {
      const text = Buffer.allocUnsafeSlow(Math.max(TEXT_BYTES_MIN, Math.ceil(1.5 * neededBytes)));
      this.#text.copy(text, 0, 0, from);
      this.#text = text;
    }
    this.#soughtEnd = from + this.#text.write(path, from);
    return this.#slotOf(from, this.#soughtEnd);
  }

  #slotOf(from: number, to: number): number {
    const text = this.#text;
    const mask = this.#index.length - 1;
    let hash = SEED;
    for (let at = from; at < to; at++) {
      hash = Math.imul(hash ^ text[at]!, 0x9e3779b1);
      hash ^= hash >>> 15;
    }
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const entry = this.#index[slot]! - 1;
      if (entry < 0 || this.#hasPath(entry, from, to)) return slot;
    }
  }

  #hasPath(entry: number, from: number, to: number): boolean {
    const start = this.#starts[entry]!;
    if (this.#starts[entry + 1]! - start !== to - from) return false;
    // Paths differ mostly at their ends.
    let at = to - from - 1;
    while (at >= 0 && this.#text[start + at] === this.#text[from + at]) at--;
    return at < 0;
  }

  /** Drops the deleted entries, and makes room for at least half as many again as are left. */
  #rebuild(): void {
    const values = this.#values;
    const starts = this.#starts;
    const text = this.#text;
    const capacity = 2 ** Math.ceil(Math.log2(Math.max(ENTRIES_MIN, 1.5 * this.#size)));
    this.#values = [];
    this.#starts = new Uint32Array(capacity + 1);
    this.#index = new Uint32Array(2 * capacity);
    let end = 0;
    values.forEach((value, entry) => {
      if (value === undefined) return;
      const from = starts[entry]!;
      const to = starts[entry + 1]!;
      const start = end;
      if (start !== from) text.copyWithin(start, from, to);
      end += to - from;
      const count = this.#values.push(value);
      this.#index[this.#slotOf(start, end)] = count;
      this.#starts[count] = end;
    });
    if (text.length > 4 * Math.max(end, TEXT_BYTES_MIN)) {
      this.#text = Buffer.from(text.subarray(0, end));
    }
  }
}
