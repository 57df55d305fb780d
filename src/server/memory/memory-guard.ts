/**
 * Provides the data size limit to the leader's preparer, and reports usage. Near the limit, it
 * finds the largest subtrees in the background. On every server, it triggers garbage collection
 * after large deletions.
 */
import { setImmediate as turn } from "node:timers/promises";
import type { Clock, Logger } from "../../base/index.ts";
import { LIMITS, type DataRoom } from "../../health/index.ts";
import { findLargestSubtrees } from "../../tree/index.ts";
import type { DataTree, FootprintLimitOptions, Subtree } from "../../tree/index.ts";
import type { MemoryLimit } from "../../wire/index.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import { UNIT_BYTES } from "./client-memory.ts";
import { collectIfWorth } from "./garbage-watch.ts";
import { MIB, footprintBytesMax } from "./memory-budget.ts";

/** Data memory usage against its limit, as the leader sees it. */
export interface MemoryGuardOptions {
  /** Returns the smallest limit among the voters; undefined unless this server leads and guards. */
  readonly limit: () => MemoryLimit | undefined;
  readonly ownLimitMiB: number;
  /** Returns the memory of connections and watches; on a leader, of the voter that has most. */
  readonly clientBytes: () => number;
  readonly tree: () => DataTree;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly limitedLog: RateLimitedLog;
}

/** A session without its connection: its entries in the tree and in the leader's tracker. */
const SESSION_BYTES = 256;
const CHECK_EVERY_MS = 1000;
/** The pause after a search, as a multiple of its duration. */
const COOLDOWN_FACTOR = 100;

export class MemoryGuard implements FootprintLimitOptions {
  /** Requests that were refused since the start. */
  refusedCount = 0;
  /** The memory of sessions and watches at the last check. */
  clientBytes = 0;
  readonly #options: MemoryGuardOptions;
  #collectedBytes = 0;
  #refusedBytes = 0;
  #largest: Subtree[] = [];
  #wasLow = false;
  #searchedAtBytes = 0;
  #cooldownUntilMs = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: MemoryGuardOptions) {
    this.#options = options;
  }

  get footprintBytesMax(): number {
    const limit = this.#options.limit();
    return limit === undefined ? Infinity : footprintBytesMax(limit.mib);
  }

  get usedBytes(): number {
    return this.#options.tree().footprintBytes + this.clientBytes;
  }

  /** Undefined unless this server leads and guards. */
  get room(): DataRoom | undefined {
    const limit = this.#options.limit();
    if (limit === undefined) return undefined;
    const { usedBytes } = this;
    const maxBytes = footprintBytesMax(limit.mib);
    const isFull = usedBytes + this.#refusedBytes > maxBytes;
    const isLow = usedBytes >= maxBytes * LIMITS.dataRoomShare;
    const state = isFull ? "full" : isLow ? "low" : "ample";
    const largest = state === "ample" ? [] : this.#largest;
    const serverId = Number(limit.sid);
    return { state, usedBytes, maxBytes, serverId, memoryBytes: limit.mib * MIB, largest };
  }

  refused(path: string, growthBytes: number): void {
    this.refusedCount += 1;
    this.#refusedBytes = growthBytes;
    const message = "Write refused: the data would exceed a voter's memory limit";
    this.#options.limitedLog.warn(message, { path, growthBytes, ...this.room });
  }

  start(): void {
    this.#timer = setInterval(() => void this.check(), CHECK_EVERY_MS).unref();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Updates the largest subtrees if that is due, and logs when the room becomes low or ample. */
  async check(): Promise<void> {
    const { clock, logger, tree, clientBytes, ownLimitMiB } = this.#options;
    tree().results.fitTo(footprintBytesMax(ownLimitMiB));
    const bytes = clientBytes() + tree().globalSessions.size * SESSION_BYTES;
    this.clientBytes = bytes - (bytes % UNIT_BYTES);
    const { droppedBytes } = tree().table.memory;
    // The sum starts again with a new tree.
    const garbageBytes = droppedBytes - this.#collectedBytes;
    if (garbageBytes <= 0 || collectIfWorth(garbageBytes)) this.#collectedBytes = droppedBytes;
    const { room } = this;
    if (room?.state !== "full") this.#refusedBytes = 0;
    if (room === undefined || room.state === "ample") {
      if (this.#wasLow && room) logger.info("Data memory usage is normal again", { ...room });
      this.#wasLow = false;
      this.#largest = [];
      this.#searchedAtBytes = 0;
      return;
    }
    const startMs = clock.monotonicMs();
    if (startMs < this.#cooldownUntilMs || room.usedBytes === this.#searchedAtBytes) return;
    this.#cooldownUntilMs = Infinity;
    this.#searchedAtBytes = room.usedBytes;
    const busyMs = await this.#search();
    this.#cooldownUntilMs = clock.monotonicMs() + busyMs * COOLDOWN_FACTOR;
    if (!this.#wasLow) logger.warn("The data nears a voter's memory limit", { ...this.room });
    this.#wasLow = true;
  }

  /** Returns the time that the search has taken from other work, in ms. */
  async #search(): Promise<number> {
    const { clock, tree } = this.#options;
    const searched = tree();
    const steps = findLargestSubtrees(searched);
    let busyMs = 0;
    // A tree that was replaced must not be kept in memory.
    while (tree() === searched) {
      const startMs = clock.monotonicMs();
      const step = steps.next();
      busyMs += clock.monotonicMs() - startMs;
      if (step.done === true) {
        this.#largest = step.value;
        break;
      }
      await turn();
    }
    return busyMs;
  }
}
