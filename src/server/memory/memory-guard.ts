/**
 * Provides the data size limit to the leader's preparer, and reports usage. Near the limit, it
 * finds the largest subtrees in the background. On every server, it triggers garbage collection
 * after large deletions.
 */
import { setImmediate as turn } from "node:timers/promises";
import type { Clock, Logger } from "../../base/index.ts";
import { LIMITS, type DataRoom } from "../../health/index.ts";
import { ENTRIES_MAX, findLargestSubtrees } from "../../tree/index.ts";
import type { DataTree, FootprintLimitOptions, Subtree, TreeBytes } from "../../tree/index.ts";
import type { MemoryLimit } from "../../wire/index.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import { SESSION_BYTES, UNIT_BYTES } from "./client-memory.ts";
import { collectIfWorth } from "./garbage-watch.ts";
import { MIB, footprintBytesMax, heapBytesMax, type MemoryBudget } from "./memory-budget.ts";
import type { TenantShares } from "./tenant-shares.ts";
import type { VoterLimits } from "./voter-limits.ts";

/** Data memory usage against its limit, as the leader sees it. */
export interface MemoryGuardOptions {
  /** Returns the smallest limit among the voters; undefined unless this server leads and guards. */
  readonly limit: () => MemoryLimit | undefined;
  readonly voterLimits: Pick<VoterLimits, "leastHeap" | "treeBytesMax" | "refresh">;
  readonly budget: Pick<MemoryBudget, "limitMiB">;
  /** Returns the memory of connections and watches; on a leader, of the voter that has most. */
  readonly clientBytes: () => number;
  readonly tree: () => DataTree;
  readonly shares?: TenantShares;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly limitedLog: RateLimitedLog;
}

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
  /** The growth of the last refused write, in the limit that it has met. */
  #refused = { bytes: 0, isOnHeap: false };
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

  get heapBytesMax(): number {
    const { limit, voterLimits } = this.#options;
    return limit() === undefined ? Infinity : heapBytesMax(voterLimits.leastHeap.mib);
  }

  get treeBytesMax(): TreeBytes {
    return this.#options.voterLimits.treeBytesMax;
  }

  get shares(): TenantShares | undefined {
    return this.#options.shares;
  }

  get usedBytes(): number {
    return this.#options.tree().footprintBytes + this.clientBytes;
  }

  /** The tenants' unused shares. They count as used once a write has been refused beside them. */
  get reservedBytes(): number {
    const { bytes, isOnHeap } = this.#refused;
    return bytes > 0 && !isOnHeap ? (this.#options.shares?.unusedBytes ?? 0) : 0;
  }

  /**
   * Undefined unless this server leads and guards. If the heap is nearly full and fuller than the
   * memory, `maxBytes` is how much data of the present kind fits.
   */
  get room(): DataRoom | undefined {
    const limit = this.#options.limit();
    if (limit === undefined) return undefined;
    const { bytes, isOnHeap } = this.#refused;
    const usedBytes = this.usedBytes + this.reservedBytes;
    const dataBytesMax = footprintBytesMax(limit.mib);
    const heapShare = this.#heapShare(0);
    const isHeapFull = isOnHeap && this.#heapShare(bytes) >= 1;
    const isHeapBound =
      isHeapFull || heapShare >= Math.max(LIMITS.dataRoomShare, usedBytes / dataBytesMax);
    const maxBytes = isHeapBound
      ? Math.min(dataBytesMax, Math.floor(usedBytes / heapShare))
      : dataBytesMax;
    const isFull = isHeapFull || usedBytes + (isOnHeap ? 0 : bytes) > maxBytes;
    const isLow = isHeapBound || usedBytes >= maxBytes * LIMITS.dataRoomShare;
    const state = isFull ? "full" : isLow ? "low" : "ample";
    const largest = state === "ample" ? [] : this.#largest;
    const room = { usedBytes, maxBytes, memoryBytes: limit.mib * MIB, largest };
    if (!isHeapBound) return { state, ...room, serverId: Number(limit.sid) };
    const { sid, mib } = this.#options.voterLimits.leastHeap;
    return { state, ...room, serverId: Number(sid), heapBytes: mib * MIB };
  }

  refused(path: string, growthBytes: number, isOnHeap = false): void {
    this.refusedCount += 1;
    this.#refused = { bytes: growthBytes, isOnHeap };
    const { limitedLog, shares } = this.#options;
    const fields = { path, growthBytes, ...this.room };
    const isReserved = !isOnHeap && this.usedBytes + growthBytes <= this.footprintBytesMax;
    if (isReserved && shares?.isOn === true) {
      const message = "Write refused: the free memory is reserved for other tenants";
      limitedLog.warn(message, { ...fields, ...shares.describe(shares.above(path)) });
    } else limitedLog.warn("Write refused: the data would exceed a voter's memory limit", fields);
  }

  start(): void {
    this.#timer = setInterval(() => void this.check(), CHECK_EVERY_MS).unref();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Updates the largest subtrees if that is due, and logs when the room becomes low or ample. */
  async check(): Promise<void> {
    const { clock, logger, tree, clientBytes, budget, voterLimits } = this.#options;
    voterLimits.refresh();
    tree().results.fitTo(Math.min(footprintBytesMax(budget.limitMiB), this.heapBytesMax));
    const bytes = clientBytes() + tree().globalSessions.size * SESSION_BYTES;
    this.clientBytes = bytes - (bytes % UNIT_BYTES);
    const { droppedBytes } = tree().table.memory;
    // The sum starts again with a new tree.
    const garbageBytes = droppedBytes - this.#collectedBytes;
    if (garbageBytes <= 0 || collectIfWorth(garbageBytes)) this.#collectedBytes = droppedBytes;
    const { room } = this;
    if (room?.state !== "full") this.#refused.bytes = 0;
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

  /** Returns how full the heap is after so much growth, in bytes or in entries. */
  #heapShare(growthBytes: number): number {
    const { heapBytes, heapEntries } = this.#options.tree();
    const bytes = heapBytes + this.clientBytes + growthBytes;
    return Math.max(bytes / this.heapBytesMax, heapEntries / ENTRIES_MAX);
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
