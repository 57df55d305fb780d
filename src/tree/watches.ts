/**
 * The watches of clients (ZooKeeper 3.9 `WatchManager`): one-shot watches on a node's data or
 * existence, and on its children; persistent watches on a node, or on a whole subtree. The tables
 * belong to one server and are not replicated. Most paths have one watcher, so a table stores the
 * watcher itself, and a set only if there are more.
 *
 * A one-shot watch is removed before its event is delivered. A watcher gets one event for a change,
 * even if several of its watches match. Invariant: a watcher is in a table under a path if and only
 * if the table's index has the path under the watcher.
 */
import { EventType, parentPath } from "../wire/index.ts";
import type { Acl } from "../wire/index.ts";

/** Counts and limits the watches of a watcher. */
export interface WatchAllowance {
  /** Decides on a request for one more watch. */
  grantWatch(): boolean;
  /** Called when watches were added or, with a negative number, removed. */
  countWatches(change: number): void;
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

/** All watches of one server. */
export class WatchTable {
  readonly #data = new PathTable();
  readonly #children = new PathTable();
  readonly #persistent = new PathTable();
  readonly #recursive = new PathTable();

  /** Number of watches. */
  get watchCount(): number {
    return this.#all().reduce((sum, table) => sum + table.count, 0);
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
      for (const [path, watchers] of table.entries()) {
        yield [path, watchers instanceof Set ? watchers : [watchers]];
      }
    }
  }

  *pathsByWatcher(): Generator<readonly [watcher: Watcher, paths: Iterable<string>]> {
    for (const table of this.#ofNodes()) {
      for (const watcher of table.watchers()) yield [watcher, table.pathsOf(watcher)];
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
    this.#recursive.add(path, watcher);
  }

  /**
   * Adds a watch of one type (a `WatcherType` other than `any`). Returns false if the watcher's
   * allowance refuses it. A watch that exists already is never refused.
   */
  request(path: string, type: number, watcher: Watcher): boolean {
    const table = this.#ofType(type)[0]!;
    if (table.has(path, watcher)) return true;
    if (watcher.meter?.grantWatch() === false) return false;
    table.add(path, watcher);
    return true;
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

  /** Removes all watches of a watcher, for example when its connection is closed. */
  removeWatcher(watcher: Watcher): void {
    for (const table of this.#all()) table.removeWatcher(watcher);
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
      deliver(data, (watcher) => watcher.process(type, path, zxid, acl));
      deliver(children, (watcher) => {
        if (!includes(data, watcher)) watcher.process(type, path, zxid, acl);
      });
      return;
    }
    // A watcher is notified once, even if several of its watches match.
    const told = new Set<Watcher>();
    for (const watchers of [data, children, persistent]) deliver(watchers, (one) => told.add(one));
    if (isRecursive) this.#addRecursiveAt(path, told);
    for (const watcher of told) watcher.process(type, path, zxid, acl);
  }

  /** Adds the recursive watchers of `path` and of all nodes above it, up to the root. */
  #addRecursiveAt(path: string, told: Set<Watcher>): void {
    for (let at = path; ; at = parentPath(at)) {
      deliver(this.#recursive.get(at), (watcher) => told.add(watcher));
      if (at === "/") return;
    }
  }

  #all(): PathTable[] {
    return [this.#data, this.#children, this.#persistent, this.#recursive];
  }

  #ofNodes(): PathTable[] {
    return [this.#data, this.#persistent, this.#recursive];
  }

  #ofType(type: number): PathTable[] {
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

type Watchers = Watcher | Set<Watcher>;

function includes(watchers: Watchers | undefined, watcher: Watcher): boolean {
  return watchers instanceof Set ? watchers.has(watcher) : watchers === watcher;
}

function deliver(watchers: Watchers | undefined, tell: (watcher: Watcher) => void): void {
  if (watchers === undefined) return;
  if (watchers instanceof Set) for (const watcher of watchers) tell(watcher);
  else tell(watchers);
}

/** Watches of one kind, by path and by watcher. */
class PathTable {
  readonly #byPath = new Map<string, Watchers>();
  readonly #byWatcher = new Map<Watcher, Set<string>>();
  count = 0;

  get pathCount(): number {
    return this.#byPath.size;
  }

  entries(): IterableIterator<[string, Watchers]> {
    return this.#byPath.entries();
  }

  watchers(): IterableIterator<Watcher> {
    return this.#byWatcher.keys();
  }

  pathsOf(watcher: Watcher): Iterable<string> {
    return this.#byWatcher.get(watcher) ?? [];
  }

  add(path: string, watcher: Watcher): void {
    const paths = this.#byWatcher.get(watcher);
    if (paths === undefined) this.#byWatcher.set(watcher, new Set([path]));
    else if (paths.has(path)) return;
    else paths.add(path);
    this.count += 1;
    watcher.meter?.countWatches(1);
    const present = this.#byPath.get(path);
    if (present === undefined) this.#byPath.set(path, watcher);
    else if (present instanceof Set) present.add(watcher);
    else this.#byPath.set(path, new Set([present, watcher]));
  }

  has(path: string, watcher: Watcher): boolean {
    return this.#byWatcher.get(watcher)?.has(path) === true;
  }

  remove(path: string, watcher: Watcher): boolean {
    if (!this.has(path, watcher)) return false;
    this.#forgetPath(path, watcher);
    this.#dropFromPath(path, watcher);
    return true;
  }

  removeWatcher(watcher: Watcher): void {
    const paths = this.#byWatcher.get(watcher);
    if (paths === undefined) return;
    this.#byWatcher.delete(watcher);
    this.count -= paths.size;
    watcher.meter?.countWatches(-paths.size);
    for (const path of paths) this.#dropFromPath(path, watcher);
  }

  /** Returns all watchers of `path`. */
  get(path: string): Watchers | undefined {
    return this.#byPath.get(path);
  }

  /** Removes and returns all watchers of `path`. */
  take(path: string): Watchers | undefined {
    const watchers = this.#byPath.get(path);
    if (watchers === undefined) return undefined;
    this.#byPath.delete(path);
    deliver(watchers, (watcher) => this.#forgetPath(path, watcher));
    return watchers;
  }

  #forgetPath(path: string, watcher: Watcher): void {
    const paths = this.#byWatcher.get(watcher);
    if (paths === undefined || !paths.delete(path)) return;
    this.count -= 1;
    watcher.meter?.countWatches(-1);
    if (paths.size === 0) this.#byWatcher.delete(watcher);
  }

  #dropFromPath(path: string, watcher: Watcher): void {
    const watchers = this.#byPath.get(path);
    if (!(watchers instanceof Set)) {
      if (watchers === watcher) this.#byPath.delete(path);
      return;
    }
    watchers.delete(watcher);
    if (watchers.size === 0) this.#byPath.delete(path);
  }
}
