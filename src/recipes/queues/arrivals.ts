/**
 * Learns the names of new items without a listing, from a recursive watch. Events may be late or
 * missing: a `Listing` knows which numbers it needs, and without one of them the queue is listed
 * again.
 */
import type { WatchEvent, Watcher } from "../../client/index.ts";
import { baseName, parentPath } from "../../wire/index.ts";
import type { Listing } from "./listing.ts";
import { OnDemandWatch } from "./on-demand-watch.ts";
import type { QueueContext } from "./queue-item.ts";
import { sequenceNumberOf } from "./queue-layouts.ts";

/** More names are dropped. */
const NAMES_MAX = 10_000;

export class Arrivals {
  readonly #place: QueueContext;
  /** By sequence number. */
  readonly #names = new Map<number, string>();
  readonly #sleepers = new Set<Watcher>();
  readonly #watch: OnDemandWatch;

  constructor(place: QueueContext) {
    this.#place = place;
    this.#watch = new OnDemandWatch(place.client, place.items, this.#onEvent);
  }

  /** Adds the missing items to a listing. Returns false if some of their names are unknown. */
  async complete(listing: Listing): Promise<boolean> {
    if (this.#fill(listing)) return true;
    await this.#watch.use()?.flush();
    return this.#fill(listing);
  }

  /**
   * Calls `wake` once, when an item may have arrived. Returns false if there is no watch.
   */
  subscribe(wake: Watcher): boolean {
    if (this.#watch.use() === null) return false;
    this.#sleepers.add(wake);
    return true;
  }

  unsubscribe(wake: Watcher): void {
    this.#sleepers.delete(wake);
  }

  /** Drops the names so far, which a new listing is about to cover. */
  clear(): void {
    this.#names.clear();
  }

  #fill(listing: Listing): boolean {
    for (let number = listing.missingNumber; number !== null; number = listing.missingNumber) {
      const name = this.#names.get(number);
      if (name === undefined) return false;
      this.#names.delete(number);
      listing.add(name);
      this.#watch.keep();
    }
    return true;
  }

  readonly #onEvent = (event: WatchEvent): void => {
    const { items, layout } = this.#place;
    const { type, path } = event;
    if (path === items) {
      // The watch has ended, or the parent was deleted and its numbers begin again.
      this.clear();
    } else if (type === "nodeCreated" && parentPath(path) === items) {
      const name = baseName(path);
      const number = name.startsWith(layout.prefix) ? sequenceNumberOf(name) : null;
      if (number !== null && this.#names.size < NAMES_MAX) this.#names.set(number, name);
    } else {
      return;
    }
    for (const wake of this.#sleepers) wake(event);
    this.#sleepers.clear();
  };
}
