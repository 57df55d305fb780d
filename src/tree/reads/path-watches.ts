/**
 * Watches of one kind, by path and by watcher. Most paths have one watch, so the table stores the
 * watch itself, and a map only if there are more. The watches of one watcher form a linked list, so
 * a watch that fires is removed without a search.
 *
 * Invariant: a watch is under its path if and only if it is in its watcher's list.
 */
import { textHeapBytes } from "../nodes/footprint.ts";
import { ShardedMap } from "./sharded-map.ts";

/** The map of a path that has had several watchers, besides its entries. */
const MAP_BYTES = 128;

interface Counted {
  readonly meter?: { countWatches(change: number, pathBytes: number): void };
}

interface WatchList<Watcher> {
  readonly watcher: Watcher;
  first: Watch<Watcher> | null;
  last: Watch<Watcher> | null;
}

interface Watch<Watcher> {
  readonly path: string;
  readonly list: WatchList<Watcher>;
  previous: Watch<Watcher> | null;
  next: Watch<Watcher> | null;
}

/** The watches on one path. */
export type Watches<Watcher> = Watch<Watcher> | Map<Watcher, Watch<Watcher>> | undefined;

export function watchersOf<Watcher>(watches: Watches<Watcher>): Iterable<Watcher> {
  if (watches === undefined) return [];
  return watches instanceof Map ? watches.keys() : [watches.list.watcher];
}

export function watchOf<Watcher>(
  watches: Watches<Watcher>,
  watcher: Watcher,
): Watch<Watcher> | undefined {
  if (watches instanceof Map) return watches.get(watcher);
  return watches?.list.watcher === watcher ? watches : undefined;
}

export class PathWatches<Watcher extends Counted> {
  readonly #byPath = new ShardedMap<Watches<Watcher>>();
  /** A list stays until `removeWatcher`, because most clients set a fired watch again. */
  readonly #byWatcher = new Map<Watcher, WatchList<Watcher>>();
  count = 0;
  /** The memory of all watches' paths, and of their maps. */
  pathBytes = 0;

  get pathCount(): number {
    return this.#byPath.size;
  }

  entries(): Iterable<[string, Watches<Watcher>]> {
    return this.#byPath.entries();
  }

  *watchers(): Generator<Watcher> {
    for (const { watcher, first } of this.#byWatcher.values()) if (first !== null) yield watcher;
  }

  pathsOf(watcher: Watcher, countMax = Infinity): string[] {
    const paths: string[] = [];
    let watch = this.#byWatcher.get(watcher)?.first ?? null;
    for (; watch !== null && paths.length < countMax; watch = watch.next) paths.push(watch.path);
    return paths;
  }

  get(path: string): Watches<Watcher> {
    return this.count === 0 ? undefined : this.#byPath.get(path);
  }

  has(path: string, watcher: Watcher): boolean {
    return watchOf(this.get(path), watcher) !== undefined;
  }

  /** Adds a watch unless it exists. Returns false if `allowance` refuses a new one. */
  add(path: string, watcher: Watcher, allowance?: { grantWatch(path: string): boolean }): boolean {
    const present = this.get(path);
    if (watchOf(present, watcher) !== undefined) return true;
    if (allowance?.grantWatch(path) === false) return false;
    const watch = this.#link(path, watcher);
    if (present === undefined) this.#byPath.add(path, watch);
    else if (present instanceof Map) present.set(watcher, watch);
    else {
      this.#byPath.replace(path, new Map([[present.list.watcher, present]]).set(watcher, watch));
      this.pathBytes += MAP_BYTES;
    }
    return true;
  }

  remove(path: string, watcher: Watcher): boolean {
    const watches = this.get(path);
    const watch = watchOf(watches, watcher);
    if (watch === undefined) return false;
    if (watches instanceof Map && watches.size > 1) watches.delete(watcher);
    else this.#deletePath(path, watches);
    this.#unlink(watch);
    return true;
  }

  /** Removes at most `countMax` watches, and returns their number. If it is less, none are left. */
  removeWatcher(watcher: Watcher, countMax = Infinity): number {
    const list = this.#byWatcher.get(watcher);
    let count = 0;
    for (; list?.first && count < countMax; count++) this.remove(list.first.path, watcher);
    if (count < countMax) this.#byWatcher.delete(watcher);
    return count;
  }

  /** Removes and returns all watches on `path`. */
  take(path: string): Watches<Watcher> {
    const watches = this.get(path);
    if (watches === undefined) return undefined;
    this.#deletePath(path, watches);
    if (watches instanceof Map) for (const watch of watches.values()) this.#unlink(watch);
    else this.#unlink(watches);
    return watches;
  }

  #deletePath(path: string, watches: Watches<Watcher>): void {
    this.#byPath.delete(path);
    if (watches instanceof Map) this.pathBytes -= MAP_BYTES;
  }

  #link(path: string, watcher: Watcher): Watch<Watcher> {
    let list = this.#byWatcher.get(watcher);
    if (list === undefined) {
      list = { watcher, first: null, last: null };
      this.#byWatcher.set(watcher, list);
    }
    const watch = { path, list, previous: list.last, next: null };
    if (list.last === null) list.first = watch;
    else list.last.next = watch;
    list.last = watch;
    this.count += 1;
    const bytes = textHeapBytes(path);
    this.pathBytes += bytes;
    watcher.meter?.countWatches(1, bytes);
    return watch;
  }

  #unlink(watch: Watch<Watcher>): void {
    const { list, previous, next } = watch;
    if (previous === null) list.first = next;
    else previous.next = next;
    if (next === null) list.last = previous;
    else next.previous = previous;
    // An old watch that is garbage must not keep young ones alive.
    watch.previous = watch.next = null;
    this.count -= 1;
    const bytes = textHeapBytes(watch.path);
    this.pathBytes -= bytes;
    list.watcher.meter?.countWatches(-1, -bytes);
  }
}
