/**
 * Removes watches at the server when the client has no watcher for them any more. A watch on a path
 * that never changes again would otherwise stay as long as the connection.
 *
 * A server has one watch for all watchers of a path. So none is removed while a request that sets
 * it is in flight: the path is checked again after the reply.
 */
import { KeyedQueue } from "../base/index.ts";
import type { Call } from "./call.ts";
import type { Session } from "./session/session.ts";
import type { WatchKind, Watcher } from "./session/watch-table.ts";
import type { RemovableWatches } from "./watch-removal.ts";
import { hasCode } from "./zk-error.ts";

/** Limits in-flight removals, so that they do not crowd out application requests. */
const REMOVALS_MAX = 256;

type WatchingCall = Pick<Call<unknown>, "watch">;

/** Sends a removal, which leaves the client's table alone. */
type Remove = (path: string, which: RemovableWatches) => Promise<void>;

/** All paths are the server's. */
export class WatchSweeper {
  readonly #session: Session;
  readonly #remove: Remove;
  /** The requests that set a watch and have no reply yet, oldest first. */
  readonly #setters = new Map<string, WatchingCall[]>();
  /** The kinds of watches that the server may still hold without a watcher. */
  readonly #unused = new Map<string, Set<WatchKind>>();
  /** The paths of `#unused` that wait only for their turn. */
  readonly #due = new KeyedQueue<string>();
  #removalsMax: number;
  #removals = 0;

  constructor(session: Session, outstandingMax: number, remove: Remove) {
    this.#session = session;
    this.#remove = remove;
    this.#removalsMax = Math.min(REMOVALS_MAX, Math.ceil(outstandingMax / 4));
  }

  submitted(call: WatchingCall, path: string): void {
    const setters = this.#setters.get(path);
    if (setters === undefined) this.#setters.set(path, [call]);
    else setters.push(call);
  }

  /** Called when a request has its result, or will not be sent. */
  settled(call: WatchingCall): void {
    const { watch } = call;
    if (watch === undefined || "removes" in watch) return;
    const { path } = watch;
    const setters = this.#setters.get(path) ?? [];
    if (setters.length <= 1) this.#setters.delete(path);
    else setters.splice(setters.indexOf(call), 1);
    if (watch.watcher === noopWatcher) this.#forget(path, noopWatcher);
    else if (this.#unused.has(path)) this.#sweep(path);
  }

  /** The watch that this request may still set is not wanted. */
  cancel(call: WatchingCall): void {
    const { watch } = call;
    if (watch !== undefined && "watcher" in watch) call.watch = { ...watch, watcher: noopWatcher };
  }

  removeWatcher(path: string, watcher: Watcher): void {
    for (const call of this.#setters.get(path) ?? []) {
      const { watch } = call;
      if (watch !== undefined && "watcher" in watch && watch.watcher === watcher) this.cancel(call);
    }
    this.#forget(path, watcher);
  }

  /** The server has forgotten the watches of the connection. */
  disconnected(): void {
    this.#unused.clear();
    this.#due.clear();
  }

  #forget(path: string, watcher: Watcher): void {
    const kinds = this.#session.watches.table.forget(path, watcher);
    if (this.#session.state !== "connected" || this.#removalsMax === 0) return;
    if (kinds.length > 0) {
      this.#unused.set(path, new Set([...(this.#unused.get(path) ?? []), ...kinds]));
    }
    if (this.#unused.has(path)) this.#sweep(path);
  }

  #sweep(path: string): void {
    this.#due.add(path);
    this.#sendDue();
  }

  #sendDue(): void {
    for (const { key: path } of this.#due) {
      if (this.#removals >= this.#removalsMax) return;
      this.#due.delete(path);
      if (this.#setters.has(path)) continue;
      const unused = this.#unused.get(path) ?? new Set();
      this.#unused.delete(path);
      const used = this.#session.watches.table.kindsOf(path);
      for (const which of removalsFor(unused, used)) void this.#send(path, which);
    }
  }

  async #send(path: string, which: RemovableWatches): Promise<void> {
    this.#removals += 1;
    try {
      await this.#remove(path, which);
    } catch (error) {
      // The watch may have fired, or ended with its connection. ZooKeeper 3.4 cannot remove any.
      if (hasCode(error, "unimplemented")) this.#removalsMax = 0;
    }
    this.#removals -= 1;
    this.#sendDue();
  }
}

function removalsFor(
  unused: ReadonlySet<WatchKind>,
  used: readonly WatchKind[],
): RemovableWatches[] {
  if (used.length === 0) return ["any"];
  const isFree = (...kinds: readonly WatchKind[]): boolean =>
    kinds.some((kind) => unused.has(kind)) && !kinds.some((kind) => used.includes(kind));
  const persistent = ["persistent", "persistentRecursive"] as const;
  const removals: RemovableWatches[] = persistent.filter((kind) => isFree(kind));
  // Before 3.9, ZooKeeper would remove the persistent watch along with a one-time watch.
  if (persistent.some((kind) => used.includes(kind))) return removals;
  if (isFree("data", "exist")) removals.push("data");
  if (isFree("child")) removals.push("children");
  return removals;
}

function noopWatcher(): void {
  // Stands in for a watcher that was removed before its watch was set.
}
