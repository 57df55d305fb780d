/**
 * The names of a queue's items, from one listing and the changes that have become known since.
 *
 * The parent's stat tells how many changes are still unknown: its `cversion` counts creations and
 * deletions, and its `numChildren` is their difference. The creations before an item are also its
 * sequence number.
 */
import { CHILD_COUNTER_MAX, counterOf, type Stat } from "../../wire/index.ts";
import { SortedList } from "./sorted-list.ts";

interface Entry {
  readonly name: string;
  /** In ms since 1970. */
  readonly dueMs: number;
}

export class Listing {
  readonly #czxid: bigint;
  readonly #dueMsOf: (name: string) => number;
  readonly #entries: Map<string, Entry>;
  /** The entries that were due at `#nowMs`, by name. */
  readonly #due: SortedList<Entry>;
  /** The other entries, by due time. */
  readonly #later: SortedList<Entry>;
  #nowMs = Date.now();
  /** The changes that the entries reflect. */
  readonly #known: Changes;
  /** The changes according to the latest stat. */
  #observed: Changes;

  constructor(names: readonly string[], parent: Stat, dueMsOf: (name: string) => number) {
    const entries = names.map((name) => ({ name, dueMs: dueMsOf(name) }));
    const isDue = ({ dueMs }: Entry): boolean => dueMs <= this.#nowMs;
    const later = entries.filter((entry) => !isDue(entry));
    this.#czxid = parent.czxid;
    this.#dueMsOf = dueMsOf;
    this.#entries = new Map(entries.map((entry) => [entry.name, entry]));
    this.#due = new SortedList(entries.filter(isDue), byName);
    this.#later = new SortedList(later, byDueTime);
    this.#known = changesOf(parent);
    this.#observed = changesOf(parent);
  }

  get size(): number {
    return this.#entries.size;
  }

  /** The sequence number of the oldest child that is missing here; null if none is. */
  get missingNumber(): number | null {
    return this.#known.creations < this.#observed.creations ? this.#known.creations : null;
  }

  /** At most this many of the names belong to items that were deleted before the latest stat. */
  get staleCount(): number {
    return this.#observed.deletions - this.#known.deletions;
  }

  /** When the next item becomes due that was not at the last `advance`. */
  get nextDueMs(): number {
    return this.#later.at(0)?.dueMs ?? Infinity;
  }

  has(name: string): boolean {
    return this.#entries.has(name);
  }

  /** Returns false if the stat or the clock cannot confirm the listing, which is useless then. */
  observe(parent: Stat): boolean {
    this.#observed = changesOf(parent);
    // A creation is no longer counted then, and a deletion would hide it.
    if (this.#observed.creations === CHILD_COUNTER_MAX) return false;
    const isLater = this.#observed.creations >= this.#known.creations && this.staleCount >= 0;
    return parent.czxid === this.#czxid && isLater && Date.now() >= this.#nowMs;
  }

  /** Adds the item that has `missingNumber`. */
  add(name: string): void {
    this.#known.creations += 1;
    if (this.has(name)) return;
    const entry = { name, dueMs: this.#dueMsOf(name) };
    this.#entries.set(name, entry);
    (entry.dueMs <= this.#nowMs ? this.#due : this.#later).add(entry);
  }

  /** Notes that an item has been deleted. */
  delete(name: string): void {
    const entry = this.#entries.get(name);
    if (entry === undefined) return;
    this.#known.deletions += 1;
    this.#entries.delete(name);
    if (!this.#due.delete(entry)) this.#later.delete(entry);
  }

  advance(nowMs: number): void {
    this.#nowMs = Math.max(this.#nowMs, nowMs);
    for (let entry = this.#later.at(0); entry !== undefined; entry = this.#later.at(0)) {
      if (entry.dueMs > this.#nowMs) return;
      this.#later.delete(entry);
      this.#due.add(entry);
    }
  }

  /** Returns the first names that were due at the last `advance`, and pass `isWanted`. */
  firstDue(countMax: number, isWanted: (name: string) => boolean): string[] {
    const names: string[] = [];
    for (let at = 0; names.length < countMax; at++) {
      const entry = this.#due.at(at);
      if (entry === undefined) break;
      if (isWanted(entry.name)) names.push(entry.name);
    }
    return names;
  }
}

/** How many children a parent has gained and lost since its creation. */
interface Changes {
  creations: number;
  deletions: number;
}

function changesOf(parent: Stat): Changes {
  const creations = counterOf(parent);
  return { creations, deletions: creations - parent.numChildren };
}

function byName(one: Entry, other: Entry): number {
  if (one.name === other.name) return 0;
  return one.name < other.name ? -1 : 1;
}

function byDueTime(one: Entry, other: Entry): number {
  return one.dueMs - other.dueMs || byName(one, other);
}
