/**
 * Learns the names of new items without a listing, from a recursive watch. That takes an extra
 * session, so it exists only while it saves listings. Events may be late or missing: a `Listing`
 * knows which numbers it needs, and without one of them the queue is listed again.
 */
import type { SideWatch, WatchEvent, Watcher } from "../../client/index.ts";
import { baseName, parentPath } from "../../wire/index.ts";
import { POLL_INTERVAL_MS } from "../wake-up.ts";
import type { Listing } from "./listing.ts";
import type { QueueContext } from "./queue-item.ts";
import { sequenceNumberOf } from "./queue-layouts.ts";

/** An unused watch ends after this time, and one that has failed may then be set again. */
const IDLE_MS = 2 * POLL_INTERVAL_MS;
/** More names are dropped. */
const NAMES_MAX = 10_000;

export class Arrivals {
  readonly #place: QueueContext;
  /** By sequence number. */
  readonly #names = new Map<number, string>();
  readonly #sleepers = new Set<Watcher>();
  #watch: SideWatch | null = null;
  #idleTimer: NodeJS.Timeout | null = null;

  constructor(place: QueueContext) {
    this.#place = place;
  }

  /** Adds the missing items to a listing. Returns false if some of their names are unknown. */
  async complete(listing: Listing): Promise<boolean> {
    if (this.#fill(listing)) return true;
    await this.#use()?.flush();
    return this.#fill(listing);
  }

  /**
   * Calls `wake` once, when an item may have arrived. Returns false if there is no watch.
   */
  subscribe(wake: Watcher): boolean {
    if (this.#use() === null) return false;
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

  /** Returns the watch if it is set, and otherwise sets it at the second call within `IDLE_MS`. */
  #use(): SideWatch | null {
    const { client, items } = this.#place;
    if (this.#watch?.isSet === true) {
      this.#idleTimer?.refresh();
      return this.#watch;
    }
    if (this.#idleTimer === null) this.#idleTimer = setTimeout(this.#stop, IDLE_MS).unref();
    else this.#watch ??= client.watchAside(items, this.#onEvent);
    return null;
  }

  #fill(listing: Listing): boolean {
    for (let number = listing.missingNumber; number !== null; number = listing.missingNumber) {
      const name = this.#names.get(number);
      if (name === undefined) return false;
      this.#names.delete(number);
      listing.add(name);
      this.#idleTimer?.refresh();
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

  readonly #stop = (): void => {
    this.#watch?.close();
    this.#watch = null;
    this.#idleTimer = null;
  };
}
