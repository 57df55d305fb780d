/**
 * Limits the watches and new sessions of one server by its own memory and heap. They may exceed
 * the limits of the data by a reserve, and sessions by twice that, so that somebody can still
 * connect to a full server and delete.
 */
import { ENTRIES_MAX, type DataTree, type WatchTable } from "../../tree/index.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import { SESSION_BYTES, UNIT_BYTES, WATCH_BYTES, type ClientMemory } from "./client-memory.ts";
import { MIB, footprintBytesMax, heapBytesMax, type MemoryBudget } from "./memory-budget.ts";

const RESERVE_SHARE = 1 / 8;
const RESERVE_BYTES_MIN = 4 * MIB;

export interface ClientRoomOptions {
  readonly budget: Pick<MemoryBudget, "limitMiB" | "heapMiB">;
  readonly isOn: () => boolean;
  readonly server: () => {
    readonly replica: { readonly tree: DataTree };
    readonly watches: Pick<WatchTable, "pathCount">;
    readonly sessions: { readonly localCount: number };
    readonly clientMemory: Pick<ClientMemory, "ownBytes" | "watchBytes">;
  };
  readonly limitedLog: Pick<RateLimitedLog, "warn">;
}

export class ClientRoom {
  readonly #options: ClientRoomOptions;
  /** What watches may take before the usage is calculated again. */
  #grantedBytes = 0;

  constructor(options: ClientRoomOptions) {
    this.#options = options;
  }

  grantsWatch(path: string): boolean {
    const bytes = WATCH_BYTES + 2 * path.length;
    if ((this.#grantedBytes -= bytes) >= 0) return true;
    const { server, limitedLog, budget } = this.#options;
    const freeBytes = this.#freeBytes(1, server().watches.pathCount) - bytes;
    this.#grantedBytes = Math.min(freeBytes, UNIT_BYTES);
    if (freeBytes >= 0) return true;
    const { limitMiB, heapMiB } = budget;
    limitedLog.warn("Watch refused: this server's memory is full", { path, limitMiB, heapMiB });
    return false;
  }

  admitsSession(): boolean {
    if (this.#freeBytes(2, this.#sessionCount) > 0) return true;
    const { limitMiB, heapMiB } = this.#options.budget;
    const message = "Refusing client: this server's memory is full of sessions and watches";
    this.#options.limitedLog.warn(message, { limitMiB, heapMiB });
    return false;
  }

  get #sessionCount(): number {
    const { replica, sessions } = this.#options.server();
    return replica.tree.globalSessions.size + sessions.localCount;
  }

  /** Watches above their limit, as after a resize or a failover, leave sessions their reserve. */
  #freeBytes(reserves: number, entries: number): number {
    const { isOn, server } = this.#options;
    if (!isOn()) return Infinity;
    if (entries >= ENTRIES_MAX) return 0;
    const { ownBytes, watchBytes } = server().clientMemory;
    const excessBytes = Math.max(0, watchBytes - this.#roomBytes(1));
    const usedBytes = ownBytes - excessBytes + this.#sessionCount * SESSION_BYTES;
    return this.#roomBytes(reserves) - usedBytes;
  }

  /** Data above its limit takes nothing from the reserves. */
  #roomBytes(reserves: number): number {
    const { budget, server } = this.#options;
    const { tree } = server().replica;
    const roomOf = (treeBytes: number, max: number): number =>
      Math.max(0, max - treeBytes) + reserves * Math.max(max * RESERVE_SHARE, RESERVE_BYTES_MIN);
    return Math.min(
      roomOf(tree.footprintBytes, footprintBytesMax(budget.limitMiB)),
      roomOf(tree.heapBytes, heapBytesMax(budget.heapMiB)),
    );
  }
}
