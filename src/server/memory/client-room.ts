/**
 * Limits the watches and sessions of one server by its own memory and heap. Clients may take what
 * the data leaves of its limits, and a number of reserves more that depends on what they ask for.
 * The unused shares of tenants are only for those tenants. Socket buffers get what is left, and a
 * reserve of their own.
 */
import type { LogFields } from "../../base/index.ts";
import { ENTRIES_MAX, textHeapBytes } from "../../tree/index.ts";
import type { DataTree, TreeBytes, WatchTable } from "../../tree/index.ts";
import type { BufferLimits, RateLimitedLog } from "../limits/index.ts";
import type { ServerMetrics } from "../metrics/index.ts";
import { largestHolders, stalledHolders, type BufferHolder } from "./buffer-holders.ts";
import { CONNECTION_BYTES, SESSION_BYTES, UNIT_BYTES, WATCH_BYTES } from "./client-memory.ts";
import type { ClientMemory } from "./client-memory.ts";
import { MIB, bufferBytesMax, footprintBytesMax, heapBytesMax } from "./memory-budget.ts";
import type { MemoryBudget } from "./memory-budget.ts";
import type { TenantShares } from "./tenant-shares.ts";

/** One reserve, as a share of the data's limit. Twelve fit into what `memory-budget.ts` leaves. */
const HEAP_RESERVE_SHARE = 1 / 32;
const MEMORY_RESERVE_SHARE = 1 / 96;
const MEMORY_RESERVE_BYTES_MIN = 2 * MIB;

/** How many reserves may be in use. What is refused first harms least. */
const Reserves = {
  newWatch: 2,
  /** Watches count only up to `newWatch`, so that somebody can still connect and delete. */
  newSession: 4,
  restoredWatch: 6,
  afterEviction: 8,
  smallChange: 9,
  resumedSession: 11,
  beforeEviction: 12,
} as const;

const EVICT_EVERY_MS = 100;

interface Evictable {
  readonly meter: { readonly watchCount: number; readonly rule: string };
  readonly remoteAddress: string;
  readonly canResume: boolean;
  destroy(): void;
}

export interface ClientRoomOptions {
  readonly budget: Pick<MemoryBudget, "limitMiB" | "heapMiB">;
  readonly isOn: () => boolean;
  readonly server: () => {
    readonly replica: { readonly tree: DataTree };
    readonly watches: Pick<WatchTable, "pathCount" | "watchCount">;
    readonly connections: Iterable<Evictable>;
    readonly sessions: { readonly localCount: number };
    readonly clientMemory: Pick<ClientMemory, "connectionBytes" | "watchBytes">;
    readonly metrics: Pick<ServerMetrics, "noteRejection">;
  };
  /** @default none */
  readonly shares?: TenantShares;
  readonly limitedLog: Pick<RateLimitedLog, "warn">;
}

export class ClientRoom {
  readonly #options: ClientRoomOptions;
  /** What watches may take before the usage is calculated again. */
  #grantedBytes = 0;
  #evictAtMs = 0;
  #resizeAtMs = 0;

  constructor(options: ClientRoomOptions) {
    this.#options = options;
  }

  /** How large small changes may make the tree beside this server's present clients. */
  get treeBytesMax(): TreeBytes | undefined {
    const { isOn, budget } = this.#options;
    if (!isOn()) return undefined;
    const { memory, heap } = limitsOf(budget);
    const clientBytes = this.#usedBytes();
    const maxOf = ({ maxBytes, reserveBytes }: Limit): number =>
      maxBytes + Reserves.smallChange * reserveBytes - clientBytes;
    return { footprintBytes: maxOf(memory), heapBytes: maxOf(heap) };
  }

  /**
   * @param isRestored whether it takes the place of a watch that the client has restored.
   * @param rule the limit rule of the client's account.
   */
  grantsWatch(path: string, isRestored: boolean, rule = ""): boolean {
    const bytes = watchBytesOf(path);
    if ((this.#grantedBytes -= bytes) >= 0) return true;
    const freeBytes = this.#freeForWatches(Reserves.newWatch, 1, this.#reservedBytes()) - bytes;
    this.#grantedBytes = Math.min(freeBytes, UNIT_BYTES);
    if (freeBytes >= 0) return true;
    if (this.#fitsShare(rule, bytes, 1) || (isRestored && this.#fitsRestored(bytes, 1)))
      return true;
    const fields = { path, ...this.#describeShare(rule) };
    return this.#refuse("Watch refused: this server's memory is full", fields);
  }

  /** Decides on a reconnected client's watches as a whole, because none may be left out. */
  admitsWatches(paths: readonly string[], rule = ""): boolean {
    const bytes = paths.reduce((sum, path) => sum + watchBytesOf(path), 0);
    const count = paths.length;
    if (bytes === 0 || this.#fitsRestored(bytes, count) || this.#fitsShare(rule, bytes, count))
      return true;
    const message = "Closing client connection: this server has no memory for its watches";
    return this.#refuse(message, { watches: paths.length });
  }

  admitsSession(): boolean {
    // Before its login, any client may be a tenant with an unused share.
    const reserves = this.#options.shares?.isOn ? Reserves.restoredWatch : Reserves.newSession;
    const hasEntry = this.#sessionCount() < ENTRIES_MAX || !this.#options.isOn();
    if (hasEntry && this.#freeForSessions(reserves) > 0) return true;
    return this.#refuse("Refusing client: this server's memory is full of sessions and watches");
  }

  /** Decides on a new session again, once its account is known. */
  keepsSession(rule: string): boolean {
    if (this.#options.shares?.isOn !== true || rule === "super") return true;
    if (this.#isInShare(rule, CONNECTION_BYTES + SESSION_BYTES)) return true;
    if (this.#freeForSessions(Reserves.newSession, this.#reservedBytes()) > 0) return true;
    const message = "Refusing client: this server's free memory is reserved for other tenants";
    return this.#refuse(message, this.#describeShare(rule));
  }

  admitsResumedSession(): boolean {
    if (this.#freeBytes(Reserves.resumedSession) > 0) return true;
    return this.#refuse("Closing client connection: this server has no memory for it");
  }

  /**
   * Closes the connections with the most watches if the data has grown into their memory, or the
   * limit has shrunk. A leader hears of watches late, and does not consider those of observers.
   * Those that would lose their session go last. Tenants within their shares go after all others.
   * Call when the watches of closed connections are gone.
   */
  evict(nowMs: number): void {
    if (nowMs < this.#evictAtMs) return;
    this.#evictAtMs = nowMs + EVICT_EVERY_MS;
    if (this.#freeBytes(Reserves.beforeEviction) >= 0) return;
    const { connections, watches, clientMemory } = this.#options.server();
    const watchesOf = ({ meter }: Evictable): number => meter.watchCount;
    const watchers = [...connections].filter((connection) => watchesOf(connection) > 0);
    const isInShare = ({ meter }: Evictable): number => Number(this.#isInShare(meter.rule, 0));
    watchers.sort(
      (left, right) =>
        isInShare(left) - isInShare(right) ||
        Number(right.canResume) - Number(left.canResume) ||
        watchesOf(right) - watchesOf(left),
    );
    const bytesPerWatch = clientMemory.watchBytes / watches.watchCount;
    let freeBytes = this.#freeBytes(Reserves.afterEviction);
    for (const connection of watchers) {
      if (freeBytes >= 0) return;
      freeBytes += CONNECTION_BYTES + watchesOf(connection) * bytesPerWatch;
      const message = "Closing client connection: the data needs the memory of its watches";
      this.#close(connection, message, { watches: watchesOf(connection) });
    }
  }

  /** Fits the socket buffers to the free memory. Call at the end of each turn. */
  limitBuffers(
    buffers: BufferLimits,
    connections: Iterable<Evictable & BufferHolder>,
    nowMs: number,
  ): void {
    if (nowMs >= this.#resizeAtMs) {
      this.#resizeAtMs = nowMs + EVICT_EVERY_MS;
      buffers.resize(this.#bufferRoomBytes());
      if (buffers.hasWaiters) {
        const message = "Closing client connection: it has stalled, and others need its buffers";
        this.#closeHolders(stalledHolders(connections, buffers), message, buffers);
      }
    }
    if (buffers.isExceeded) {
      const message = "Closing client connection: this server's memory for socket buffers is full";
      this.#closeHolders(largestHolders(connections, buffers), message, buffers);
    }
    buffers.wake();
  }

  #bufferRoomBytes(): number {
    const { isOn, budget, server } = this.#options;
    if (!isOn()) return Infinity;
    const { footprintBytes, results } = server().replica.tree;
    const usedBytes = footprintBytes + results.footprintBytes + this.#usedBytes();
    return bufferBytesMax(budget.limitMiB, usedBytes);
  }

  #closeHolders(
    holders: readonly (Evictable & BufferHolder)[],
    message: string,
    { roomBytes: bufferLimitBytes }: BufferLimits,
  ): void {
    for (const holder of holders) {
      const bytes = holder.frames.buffers.memoryBytes;
      this.#close(holder, message, { remote: holder.remoteAddress, bytes, bufferLimitBytes });
    }
  }

  #close(connection: Evictable, message: string, fields: LogFields): void {
    this.#refuse(message, fields);
    this.#options.server().metrics.noteRejection("memory", connection.remoteAddress);
    connection.destroy();
  }

  #refuse(message: string, fields = {}): false {
    const { limitMiB, heapMiB } = this.#options.budget;
    this.#options.limitedLog.warn(message, { ...fields, limitMiB, heapMiB });
    return false;
  }

  #sessionCount(): number {
    const { replica, sessions } = this.#options.server();
    return replica.tree.globalSessions.size + sessions.localCount;
  }

  #usedBytes(): number {
    const { connectionBytes, watchBytes } = this.#options.server().clientMemory;
    return connectionBytes + watchBytes + this.#sessionCount() * SESSION_BYTES;
  }

  #fitsRestored(bytes: number, count: number): boolean {
    return this.#freeForWatches(Reserves.restoredWatch, count, this.#reservedBytes()) >= bytes;
  }

  #fitsShare(rule: string, bytes: number, count: number): boolean {
    if (!this.#isInShare(rule, bytes)) return false;
    return this.#freeForWatches(Reserves.afterEviction, count) >= bytes;
  }

  #isInShare(rule: string, bytes: number): boolean {
    const { shares } = this.#options;
    const share = shares?.ofRule(rule);
    return share !== undefined && shares !== undefined && shares.leftOf(share) >= bytes;
  }

  #reservedBytes(): number {
    return this.#options.shares?.unusedBytes ?? 0;
  }

  #describeShare(rule: string): LogFields {
    const { shares } = this.#options;
    return shares?.isOn === true ? shares.describe(shares.ofRule(rule)) : {};
  }

  #freeForWatches(reserves: number, count: number, reservedBytes = 0): number {
    const { isOn, server } = this.#options;
    const hasEntries = server().watches.pathCount + count <= ENTRIES_MAX || !isOn();
    return hasEntries ? this.#freeBytes(reserves, reservedBytes) : 0;
  }

  #freeForSessions(reserves: number, reservedBytes = 0): number {
    const { watchBytes } = this.#options.server().clientMemory;
    const excessBytes = Math.max(0, watchBytes - this.#roomBytes(Reserves.newWatch, reservedBytes));
    return this.#freeBytes(reserves, reservedBytes) + excessBytes;
  }

  #freeBytes(reserves: number, reservedBytes = 0): number {
    return this.#roomBytes(reserves, reservedBytes) - this.#usedBytes();
  }

  /** Write results count as data, and data above its limit takes nothing from the reserves. */
  #roomBytes(reserves: number, reservedBytes: number): number {
    const { isOn, budget, server } = this.#options;
    if (!isOn()) return Infinity;
    const { footprintBytes, heapBytes, results } = server().replica.tree;
    const { memory, heap } = limitsOf(budget);
    const roomOf = (treeBytes: number, { maxBytes, reserveBytes }: Limit): number =>
      Math.max(0, maxBytes - treeBytes - results.footprintBytes) + reserves * reserveBytes;
    return Math.min(roomOf(footprintBytes + reservedBytes, memory), roomOf(heapBytes, heap));
  }
}

function watchBytesOf(path: string): number {
  return WATCH_BYTES + textHeapBytes(path);
}

interface Limit {
  readonly maxBytes: number;
  readonly reserveBytes: number;
}

function limitsOf({ limitMiB, heapMiB }: ClientRoomOptions["budget"]): {
  memory: Limit;
  heap: Limit;
} {
  const memoryBytes = footprintBytesMax(limitMiB);
  const heapBytes = heapBytesMax(heapMiB);
  const reserveBytes = Math.max(memoryBytes * MEMORY_RESERVE_SHARE, MEMORY_RESERVE_BYTES_MIN);
  return {
    memory: { maxBytes: memoryBytes, reserveBytes },
    heap: { maxBytes: heapBytes, reserveBytes: heapBytes * HEAP_RESERVE_SHARE },
  };
}
