/**
 * Takes one item. Even a failed claim is a replicated transaction, so consumers avoid a thundering
 * herd: those that find nothing, or lose once, join a waiting line. The first waiter takes the
 * first free item, the second the next, and so on. A claim also deletes the waiter's node, which
 * preserves that order. Only the first few waiters watch the queue.
 */
import { deleteForSure, type ReadOptions, type Watcher } from "../../client/index.ts";
import { baseName, joinPath } from "../../wire/index.ts";
import { watchIfExists } from "../nodes.ts";
import { inAnySession, requestOptions } from "../retry.ts";
import { untilWoken } from "../wake-up.ts";
import type { Backlog } from "./backlog.ts";
import type { ItemReader } from "./item-reader.ts";
import type { Listing } from "./listing.ts";
import { claimItem, type Delivery, type QueueContext } from "./queue-item.ts";
import { WAITER_NAME, postponementsAmong, waitersAmong } from "./queue-layouts.ts";

/** The number of waiters that watch the queue. */
const WATCHERS_MAX = 4;
/** The first waiter is skipped if it leaves an item unclaimed for this long. */
const STALL_MS = 2000;
/** The longest sleep before an item is due, because the clock may be set meanwhile. */
const SLEEP_MS_MAX = 60_000;

export interface ConsumerParts {
  readonly place: QueueContext;
  readonly reader: ItemReader;
  readonly backlog: Backlog;
  /** Runs `attempt`, creating the parent nodes if they are missing. */
  readonly withFolders: <T>(attempt: () => Promise<T>) => Promise<T>;
  readonly signal: AbortSignal | undefined;
}

/** A snapshot of the queue. */
interface QueueState {
  /** The first items that are due and unclaimed: one for this consumer, and each waiter ahead. */
  readonly due: readonly string[];
  /** How long it takes until another one is due. */
  readonly waitMs: number;
  readonly waiters: readonly string[];
  /** The postponement nodes that have expired, by item name. */
  readonly postponements: ReadonlyMap<string, readonly string[]>;
}

export class Consumer {
  readonly #parts: ConsumerParts;
  /** Unusable nodes that were skipped. */
  readonly #bad = new Set<string>();
  /** The name of this consumer's waiter node. */
  #own = "";
  /** The first waiter and first item, and since when both are unchanged. */
  #stall = { pair: "", sinceMs: 0 };

  constructor(parts: ConsumerParts) {
    this.#parts = parts;
  }

  /** Claims the first item that is free and due, whoever waits. */
  async tryTake(): Promise<Delivery | null> {
    for (;;) {
      const state = await this.#readState();
      const [name] = state.due;
      if (name === undefined) return null;
      const delivery = await this.#claim(name, state);
      if (delivery !== null) return delivery;
    }
  }

  async take(): Promise<Delivery> {
    const first = await this.#readState();
    const [name] = first.waiters.length === 0 ? first.due : [];
    const direct = name === undefined ? null : await this.#claim(name, first);
    if (direct !== null) return direct;
    try {
      for (;;) {
        const delivery = await this.#step();
        if (delivery !== null) return delivery;
      }
    } finally {
      if (this.#own !== "") this.#remove(this.#own);
    }
  }

  async #step(): Promise<Delivery | null> {
    const state = await this.#readState();
    const rank = state.waiters.indexOf(this.#own);
    if (rank < 0) {
      await this.#join();
      return null;
    }
    const name = state.due[rank] ?? (this.#stallLeftMs(state) <= 0 ? state.due[0] : undefined);
    if (name === undefined) {
      await (rank < WATCHERS_MAX
        ? this.#watchQueue()
        : this.#watchLine(state.waiters[rank - WATCHERS_MAX]!, rank));
      // A node that was bad may have been repaired.
      this.#bad.clear();
      return null;
    }
    const delivery = await this.#claim(name, state);
    if (delivery === null) return null;
    this.#own = "";
    // A skipped consumer rejoins the line when it resumes.
    if (state.due[rank] === undefined) this.#remove(state.waiters[0]!);
    return delivery;
  }

  async #join(): Promise<void> {
    const { place, signal, withFolders } = this.#parts;
    const { client, claims } = place;
    const options = { mode: "ephemeralSequential", protected: true } as const;
    const join = () =>
      client.create(joinPath(claims, WAITER_NAME), "", { ...options, ...requestOptions(signal) });
    this.#own = baseName(await inAnySession(client, signal, () => withFolders(join)));
  }

  #watchQueue(): Promise<void> {
    const { items, claims } = this.#parts.place;
    return this.#sleep([items, claims], async (watch) => {
      const state = await this.#list({ watch });
      const rank = state.waiters.indexOf(this.#own);
      const hasTurn = rank < 0 || rank < state.due.length;
      return hasTurn ? 0 : Math.min(state.waitMs, this.#stallLeftMs(state));
    });
  }

  /** All watching waiters may be stalled, so the others poll, at intervals that grow by rank. */
  #watchLine(ahead: string, rank: number): Promise<void> {
    const { client, claims } = this.#parts.place;
    const path = joinPath(claims, ahead);
    return this.#sleep([path], async (watch) => {
      return (await watchIfExists(client, path, watch)) ? rank * STALL_MS : 0;
    });
  }

  /** @param watchFor sets watches on `paths`, and returns the longest sleep. */
  async #sleep(paths: string[], watchFor: (wake: () => void) => Promise<number>): Promise<void> {
    const { place, backlog, signal } = this.#parts;
    let timer: NodeJS.Timeout | undefined;
    let watcher: Watcher | undefined;
    try {
      await untilWoken(place.client, paths, signal, async (wake) => {
        watcher = wake;
        const waitMs = Math.min(await watchFor(wake), SLEEP_MS_MAX);
        signal?.throwIfAborted();
        if (waitMs > 0) timer = setTimeout(wake, waitMs);
        return waitMs > 0;
      });
    } finally {
      clearTimeout(timer);
      if (watcher !== undefined) backlog.unwatch(watcher);
    }
  }

  /** Returns the time that the first waiter has left to claim the first item. */
  #stallLeftMs({ due: [item], waiters: [waiter] }: QueueState): number {
    const pair = `${waiter ?? ""}/${item ?? ""}`;
    if (pair !== this.#stall.pair) this.#stall = { pair, sinceMs: performance.now() };
    return item === undefined ? Infinity : this.#stall.sinceMs + STALL_MS - performance.now();
  }

  async #claim(name: string, { postponements }: QueueState): Promise<Delivery | null> {
    const { place, reader, signal } = this.#parts;
    const node = await reader.read(name, signal);
    if (node === "bad") this.#bad.add(name);
    if (node === "gone") place.onDeleted(name);
    if (typeof node === "string") return null;
    const spent = [...(postponements.get(name) ?? []), ...(this.#own === "" ? [] : [this.#own])];
    return claimItem(place, node, spent, signal);
  }

  #readState(): Promise<QueueState> {
    const { place, signal } = this.#parts;
    return inAnySession(place.client, signal, () => this.#list(requestOptions(signal)));
  }

  async #list(options: ReadOptions): Promise<QueueState> {
    const { place, backlog, withFolders } = this.#parts;
    const { client, claims } = place;
    for (;;) {
      const [listing, { children: side }] = await withFolders(() =>
        Promise.all([backlog.read(options), client.getChildren(claims, options)]),
      );
      backlog.claimCount = side.length;
      const state = await this.#stateOf(listing, side, options.signal);
      if (state !== null) return state;
    }
  }

  /**
   * Returns null if the listing is used up.
   *
   * @param side the children of the claims path.
   */
  async #stateOf(
    listing: Listing,
    side: readonly string[],
    signal: AbortSignal | undefined,
  ): Promise<QueueState | null> {
    const nowMs = Date.now();
    listing.advance(nowMs);
    let { nextDueMs } = listing;
    const taken = new Set(side);
    const postponements = new Map<string, string[]>();
    for (const { name, item, dueMs } of postponementsAmong(side)) {
      if (dueMs > nowMs) {
        taken.add(item);
        nextDueMs = Math.min(nextDueMs, dueMs);
      } else if (listing.has(item)) {
        postponements.set(item, [...(postponements.get(item) ?? []), name]);
      } else {
        // A consumer of another library has taken the item, or it is newer than the listing.
        this.#remove(name);
      }
    }
    const waiters = waitersAmong(side);
    const count = Math.max(waiters.indexOf(this.#own), 0) + 1;
    const isFree = (name: string): boolean => !taken.has(name) && !this.#bad.has(name);
    const due = await this.#parts.backlog.firstFree(listing, count, isFree, signal);
    return due && { due, waitMs: nextDueMs - Date.now(), waiters, postponements };
  }

  #remove(name: string): void {
    const { client, claims } = this.#parts.place;
    void deleteForSure(client, joinPath(claims, name));
  }
}
