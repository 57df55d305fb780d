/**
 * Finds the first items of a queue at a cost that does not grow with their number. It keeps a
 * listing, and checks it against the parent's stat before each use:
 *
 * - Items that others have deleted are looked for at the front only.
 * - New items without a priority or delay sort last, and so can wait until the listing is used up.
 * - The names of other new items come from `Arrivals`.
 *
 * Claims are never kept, so a requeued item is found in its place without any watch.
 */
import { hasCode, mapInBatches, type ReadOptions, type Watcher } from "../../client/index.ts";
import { joinPath } from "../../wire/index.ts";
import { catchUp } from "../nodes.ts";
import { requestOptions, unlessAborted } from "../retry.ts";
import { Arrivals } from "./arrivals.ts";
import type { ItemReader } from "./item-reader.ts";
import { Listing } from "./listing.ts";
import type { QueueContext } from "./queue-item.ts";
import { hasRank } from "./queue-layouts.ts";

/** A queue is listed each time unless it has this many more nodes than its claims path. */
const EXCESS_MIN = 50;
/** Asking about one item costs about as much as listing this many. */
const NAMES_PER_REQUEST = 20;
/** Each round of the search for deleted items asks about this many times more. */
const SEARCH_GROWTH = 4;

interface Kept {
  readonly listing: Listing;
  /** A new session may be one with servers that have lost their data. */
  readonly sessionId: bigint;
  readonly hasRanks: boolean;
}

/** The backlog of one `Queue`. Its consumers share it. */
export class Backlog {
  /** The children of the claims path, which each take lists anyway. */
  claimCount = 0;
  readonly #place: QueueContext;
  readonly #reader: ItemReader;
  readonly #dueMsOf: (name: string) => number;
  readonly #arrivals: Arrivals;
  #kept: Kept | null = null;

  constructor(place: QueueContext, reader: ItemReader, dueMsOf: (name: string) => number) {
    this.#place = place;
    this.#reader = reader;
    this.#dueMsOf = dueMsOf;
    this.#arrivals = new Arrivals(place);
  }

  /** Returns a listing for `firstFree`. `options.watch` fires for new items, until `unwatch`. */
  async read(options: ReadOptions): Promise<Listing> {
    const kept = this.#kept;
    const isLong = kept !== null && kept.listing.size - this.claimCount >= EXCESS_MIN;
    if (isLong && (await this.#update(kept, options))) return kept.listing;
    const { client, items, layout } = this.#place;
    this.#arrivals.clear();
    const { children, stat } = await client.getChildren(items, options);
    const names = this.#reader.itemsAmong(children);
    const listing = new Listing(names, stat, this.#dueMsOf);
    const hasRanks = names.some((name) => hasRank(layout, name));
    this.#kept = { listing, sessionId: client.sessionId, hasRanks };
    return listing;
  }

  unwatch(watcher: Watcher): void {
    this.#arrivals.unsubscribe(watcher);
  }

  /** Notes that an item no longer exists. */
  deleted(name: string): void {
    this.#kept?.listing.delete(name);
  }

  /**
   * Returns the first `count` items that are due and free, or all if there are fewer. Returns null
   * if the listing is used up: `read` again.
   */
  async firstFree(
    listing: Listing,
    count: number,
    isFree: (name: string) => boolean,
    signal: AbortSignal | undefined,
  ): Promise<string[] | null> {
    const present = new Set<string>();
    const isDoubtful = (name: string): boolean => isFree(name) && !present.has(name);
    let first = listing.firstDue(count, isFree);
    for (
      let size = count;
      listing.staleCount > 0 && first.some(isDoubtful);
      size *= SEARCH_GROWTH
    ) {
      const doubtful = listing.firstDue(Math.min(size, listing.staleCount), isDoubtful);
      await mapInBatches(this.#place.client, doubtful, async (name) => {
        if (await this.#exists(name, signal)) present.add(name);
        else listing.delete(name);
      });
      first = listing.firstDue(count, isFree);
    }
    if (first.length === count || listing.missingNumber === null) return first;
    if (this.#kept?.listing === listing) this.#kept = null;
    return null;
  }

  /** Returns false if the queue must be listed, or if that is cheaper. */
  async #update(kept: Kept, { signal, watch }: ReadOptions): Promise<boolean> {
    const { client, items } = this.#place;
    const { listing } = kept;
    if (watch !== undefined) {
      // A child watch comes only with a listing.
      if (!this.#arrivals.subscribe(watch)) return false;
      // Earlier events may have come from a server that is ahead of the client's.
      await catchUp(client, signal);
    }
    const stat = await client.exists(items, requestOptions(signal));
    if (stat === null || client.sessionId !== kept.sessionId || !listing.observe(stat))
      return false;
    if (listing.staleCount * NAMES_PER_REQUEST > listing.size) return false;
    return !kept.hasRanks || unlessAborted(signal, this.#arrivals.complete(listing));
  }

  async #exists(name: string, signal: AbortSignal | undefined): Promise<boolean> {
    const { client, items } = this.#place;
    try {
      return (await client.exists(joinPath(items, name), requestOptions(signal))) !== null;
    } catch (error) {
      // `ItemReader` reports an unreadable item.
      if (hasCode(error, "noAuth")) return true;
      throw error;
    }
  }
}
