/**
 * Splits the watches of a client into `setWatches` requests, which register them again on a new
 * connection. A server refuses frames above `jute.maxbuffer`, so each request has at most 128 KiB
 * of paths, as in the ZooKeeper client. A single longer path gets a request of its own.
 */
import type { SetWatches } from "../../wire/index.ts";
import { watchKinds, type WatchKind, type WatchTable } from "./watch-table.ts";

/** The most path bytes in one request, length prefixes included. */
export const SET_WATCHES_BYTES_MAX = 128 * 1024;
/** A request with this many path bytes fits the lowest possible `jute.maxbuffer`. */
const SET_WATCHES_BYTES_MIN = 512;
const STEP_FACTOR = 4;

/**
 * The size of the requests for the next restore. A server gives no reason when it disconnects: they
 * may be above its `jute.maxbuffer`, or it may lack memory. So the size shrinks after each failure,
 * and grows after successes. Each growth that fails makes the next one wait longer.
 */
export class ChunkLimit {
  bytes = SET_WATCHES_BYTES_MAX;
  #successesToGrow = 1;
  #successes = 0;
  #hasJustGrown = false;

  failed(): void {
    this.bytes = Math.max(SET_WATCHES_BYTES_MIN, this.bytes / STEP_FACTOR);
    if (this.#hasJustGrown) this.#successesToGrow *= STEP_FACTOR;
    this.#hasJustGrown = false;
    this.#successes = 0;
  }

  succeeded(): void {
    if (this.#hasJustGrown) this.#successesToGrow = 1;
    this.#successes += 1;
    this.#hasJustGrown =
      this.bytes < SET_WATCHES_BYTES_MAX && this.#successes >= this.#successesToGrow;
    if (!this.#hasJustGrown) return;
    this.bytes *= STEP_FACTOR;
    this.#successes = 0;
  }
}

/** Returns the requests that register all watches of `table`; none when the table is empty. */
export function chunkSetWatches(
  table: WatchTable,
  relativeZxid: bigint,
  bytesMax = SET_WATCHES_BYTES_MAX,
): SetWatches[] {
  const requests: SetWatches[] = [];
  let lists = emptyLists();
  let bytes = 0;
  const flush = (): void => {
    if (bytes === 0) return;
    requests.push({
      relativeZxid,
      dataWatches: lists.data,
      existWatches: lists.exist,
      childWatches: lists.child,
      persistentWatches: lists.persistent,
      persistentRecursiveWatches: lists.persistentRecursive,
    });
    lists = emptyLists();
    bytes = 0;
  };
  for (const kind of watchKinds) {
    for (const path of table.paths(kind)) {
      const pathBytes = 4 + Buffer.byteLength(path);
      if (bytes + pathBytes > bytesMax) flush();
      lists[kind].push(path);
      bytes += pathBytes;
    }
  }
  flush();
  return requests;
}

function emptyLists(): Record<WatchKind, string[]> {
  return { data: [], exist: [], child: [], persistent: [], persistentRecursive: [] };
}
