/**
 * The watches of clients (ZooKeeper 3.9 `WatchManager`): one-shot watches on a node's data or
 * existence, and on its children; persistent watches on a node, or on a whole subtree. The tables
 * belong to one server and are not replicated.
 *
 * A one-shot watch is removed before its event is delivered. A watcher gets one event for a change,
 * even if several of its watches match.
 */
import { Fifo } from "../../base/index.ts";
import { EventType, parentPath, type Acl } from "../../wire/index.ts";
import type { AclChange } from "../nodes/node-store.ts";
import { PathWatches, watchOf, watchersOf, type Watches } from "./path-watches.ts";

/** Counts and limits the watches of a watcher. */
export interface WatchAllowance {
  /** Decides on a request for one more watch. */
  grantWatch(path: string): boolean;
  /** Called when watches were added or, with a negative number, removed. */
  countWatches(change: number, pathBytes: number): void;
}

/** A receiver of watch events: a client's connection. Compared by identity. */
export interface Watcher {
  /** Absent if its watches are neither counted nor limited. */
  readonly meter?: WatchAllowance;
  /**
   * Receives an event at `path`. `acl` is the ACL of the node, or its last ACL if the node was
   * deleted. A client that lacks READ in it must not be notified. An empty `acl` means that no
   * check is needed. `zxid` is -1 if the event stands for several transactions.
   */
  process(type: EventType, path: string, zxid: bigint, acl: readonly Acl[]): void;
  /** Receives the change of an ACL that a persistent watch covers. */
  aclChanged?(change: AclChange): void;
}

/** Watcher types in the `checkWatches` and `removeWatches` requests. */
export const WatcherType = {
  children: 1,
  data: 2,
  any: 3,
  persistent: 4,
  persistentRecursive: 5,
} as const;

/** Modes of the `addWatch` request. */
export const WatchMode = { persistent: 0, persistentRecursive: 1 } as const;

/** One `sweep` removes so many watches, and twice the new ones, which keeps up with any load. */
const SWEPT_WATCHES = 250;

/** Returns a copy, which stays as it is while the watchers are told. */
function distinctWatchers(found: readonly Watches<Watcher>[]): Iterable<Watcher> {
  if (found.length <= 1) return Array.from(watchersOf(found[0]));
  const all = new Set<Watcher>();
  for (const watches of found) for (const watcher of watchersOf(watches)) all.add(watcher);
  return all;
}

/** All watches of one server. */
export class WatchTable {
  readonly #data = new PathWatches<Watcher>();
  readonly #children = new PathWatches<Watcher>();
  readonly #persistent = new PathWatches<Watcher>();
  readonly #recursive = new PathWatches<Watcher>();
  /** The lengths that their paths have or had, so that a deep path is not hashed at each level. */
  readonly #recursiveLengths = new Set<number>();
  readonly #gone = new Fifo<Watcher>();
  /** The watches after the last `sweep`; Infinity if it has finished. */
  #sweptToCount = Infinity;

  get watchCount(): number {
    return this.#all().reduce((sum, table) => sum + table.count, 0);
  }

  get pathBytes(): number {
    return this.#all().reduce((sum, table) => sum + table.pathBytes, 0);
  }

  /** Number of watched paths; a path counts once for each kind of watch. */
  get pathCount(): number {
    return this.#all().reduce((sum, table) => sum + table.pathCount, 0);
  }

  /** Totals of the watches in `watchersByPath`; a path counts once for each kind of watch. */
  get nodeWatches(): { readonly watchers: number; readonly paths: number; readonly count: number } {
    const tables = this.#ofNodes();
    const watchers = new Set<Watcher>();
    for (const table of tables) for (const watcher of table.watchers()) watchers.add(watcher);
    return {
      watchers: watchers.size,
      paths: tables.reduce((sum, table) => sum + table.pathCount, 0),
      count: tables.reduce((sum, table) => sum + table.count, 0),
    };
  }

  /**
   * Yields the watches on nodes themselves, not those on lists of children, as ZooKeeper's reports
   * do. The caller may spread this iteration, or that of `pathsByWatcher`, over many turns. It then
   * sees some of the changes made meanwhile.
   */
  *watchersByPath(): Generator<readonly [path: string, watchers: Iterable<Watcher>]> {
    for (const table of this.#ofNodes()) {
      for (const [path, watches] of table.entries()) {
        yield [path, watchersOf(watches)];
      }
    }
  }

  /** @param countMax limits the paths of a watcher, which are copied in one step. */
  *pathsByWatcher(
    countMax = Infinity,
  ): Generator<readonly [watcher: Watcher, paths: Iterable<string>]> {
    for (const table of this.#ofNodes()) {
      for (const watcher of table.watchers()) yield [watcher, table.pathsOf(watcher, countMax)];
    }
  }

  /** Adds a one-shot watch for data changes, deletion and creation. */
  addData(path: string, watcher: Watcher): void {
    this.#data.add(path, watcher);
  }

  /** Adds a one-shot watch for changes of the list of children, and for deletion. */
  addChild(path: string, watcher: Watcher): void {
    this.#children.add(path, watcher);
  }

  /** Adds a watch on a node's data and list of children, which stays until it is removed. */
  addPersistent(path: string, watcher: Watcher): void {
    this.#persistent.add(path, watcher);
  }

  /**
   * Adds a watch for data changes, creation and deletion of a node and of all nodes below it, which
   * stays until it is removed.
   */
  addRecursive(path: string, watcher: Watcher): void {
    this.#recursiveLengths.add(path.length);
    this.#recursive.add(path, watcher);
  }

  /**
   * Adds a watch of one type (a `WatcherType` other than `any`). Returns false if the watcher's
   * allowance refuses it. A watch that exists already is never refused.
   */
  request(path: string, type: number, watcher: Watcher): boolean {
    const isAdded = this.#ofType(type)[0]!.add(path, watcher, watcher.meter);
    if (isAdded && type === WatcherType.persistentRecursive)
      this.#recursiveLengths.add(path.length);
    return isAdded;
  }

  /** Whether `watcher` has a watch of the type (a `WatcherType`) at `path`. */
  has(path: string, type: number, watcher: Watcher): boolean {
    return this.#ofType(type).some((table) => table.has(path, watcher));
  }

  /** Removes the watches of the type (a `WatcherType`) at `path`; returns whether any existed. */
  remove(path: string, type: number, watcher: Watcher): boolean {
    let isRemoved = false;
    for (const table of this.#ofType(type)) {
      if (table.remove(path, watcher)) isRemoved = true;
    }
    return isRemoved;
  }

  /** Leaves the watches of a watcher to `sweep`. The watcher must ignore events until then. */
  removeWatcher(watcher: Watcher): void {
    this.#gone.push(watcher);
  }

  /** Removes some watches of removed watchers. Returns true if more may be left. */
  sweep(): boolean {
    if (this.#gone.length === 0) return false;
    let left = SWEPT_WATCHES + 2 * Math.max(0, this.watchCount - this.#sweptToCount);
    for (let watcher = this.#gone.peek(); watcher !== undefined; watcher = this.#gone.peek()) {
      for (const table of this.#all()) left -= table.removeWatcher(watcher, left);
      if (left === 0) break;
      this.#gone.shift();
    }
    this.#sweptToCount = left === 0 ? this.watchCount : Infinity;
    return left === 0;
  }

  /** Counts the watches that deleting `path` would fire, except its parent's one-shot ones. */
  countAtDeletion(path: string): number {
    const matching = [this.#data, this.#children, this.#persistent].map((table) => table.get(path));
    matching.push(this.#persistent.get(parentPath(path)));
    if (this.#recursive.count > 0) this.#addRecursiveAt(path, matching);
    return matching.reduce((sum, one) => sum + (one instanceof Map ? one.size : one ? 1 : 0), 0);
  }

  /** False if there is no watch that a change of this type could fire. */
  hasWatchesFor(type: EventType): boolean {
    if (this.#persistent.count > 0) return true;
    if (type === EventType.nodeChildrenChanged) return this.#children.count > 0;
    const onChildren = type === EventType.nodeDeleted ? this.#children.count : 0;
    return this.#data.count + this.#recursive.count + onChildren > 0;
  }

  /** Notifies the watchers of a change; the arguments are those of `TreeListener.changed`. */
  trigger(type: EventType, path: string, zxid: bigint, acl: readonly Acl[] = []): void {
    const isAboutData = type !== EventType.nodeChildrenChanged;
    const isAboutChildren = !isAboutData || type === EventType.nodeDeleted;
    const data = isAboutData ? this.#data.take(path) : undefined;
    const children = isAboutChildren ? this.#children.take(path) : undefined;
    const persistent = this.#persistent.get(path);
    const isRecursive = isAboutData && this.#recursive.count > 0;
    if (persistent === undefined && !isRecursive) {
      if (data === undefined && children === undefined) return;
      for (const watcher of watchersOf(data)) watcher.process(type, path, zxid, acl);
      for (const watcher of watchersOf(children)) {
        if (watchOf(data, watcher) === undefined) watcher.process(type, path, zxid, acl);
      }
      return;
    }
    // A watcher is notified once, even if several of its watches match.
    const matching = [data, children, persistent];
    if (isRecursive) this.#addRecursiveAt(path, matching);
    const found = matching.filter((watches) => watches !== undefined);
    for (const watcher of distinctWatchers(found)) watcher.process(type, path, zxid, acl);
  }

  /** Tells the persistent watches that cover a node of its new ACL. No watch ends. */
  aclChanged(change: AclChange): void {
    const matching = [this.#persistent.get(change.path)];
    if (this.#recursive.count > 0) this.#addRecursiveAt(change.path, matching);
    const found = matching.filter((watches) => watches !== undefined);
    for (const watcher of distinctWatchers(found)) watcher.aclChanged?.(change);
  }

  /** Adds the recursive watches on `path` and on all nodes above it, up to the root. */
  #addRecursiveAt(path: string, matching: Watches<Watcher>[]): void {
    for (let at = path; ; at = parentPath(at)) {
      if (this.#recursiveLengths.has(at.length)) matching.push(this.#recursive.get(at));
      if (at === "/") return;
    }
  }

  #all(): PathWatches<Watcher>[] {
    return [this.#data, this.#children, this.#persistent, this.#recursive];
  }

  #ofNodes(): PathWatches<Watcher>[] {
    return [this.#data, this.#persistent, this.#recursive];
  }

  #ofType(type: number): PathWatches<Watcher>[] {
    switch (type) {
      case WatcherType.children:
        return [this.#children];
      case WatcherType.data:
        return [this.#data];
      case WatcherType.persistent:
        return [this.#persistent];
      case WatcherType.persistentRecursive:
        return [this.#recursive];
      default:
        return this.#all();
    }
  }
}
