/**
 * The watches of a client, by kind and path, as the protocol defines them. Data watches of existing
 * nodes, exist watches of missing nodes, and child watches end with their first event. Persistent
 * watches stay; they cover a node, or a node and its descendants.
 *
 * The table holds a watch from the reply to the request that set it until the watch ends or is
 * removed. Events are matched to watches as in the ZooKeeper 3.9 client (`ZKWatchManager`). Paths
 * are the server's, chroot included. The table never calls a watcher.
 */
import { CHANGES_PROBE, ErrorCode, EventType, OpCode, parentPath } from "../../wire/index.ts";
import type { JuteReader } from "../../wire/index.ts";
import { PathMap } from "./path-map.ts";

/** The kind of a watch. `setWatches` has a list of paths for each kind. */
export type WatchKind = "data" | "exist" | "child" | "persistent" | "persistentRecursive";

export const watchKinds = ["data", "exist", "child", "persistent", "persistentRecursive"] as const;

/** The change of a watched node, or of the watch itself. */
export type WatchEventType =
  | "nodeCreated"
  | "nodeDeleted"
  | "nodeDataChanged"
  | "nodeChildrenChanged"
  /**
   * Only for persistent watches: the watch is set again on a new connection, or this client has
   * lost or gained the permission to read a watched node. Changes meanwhile have no events, so read
   * again what you need.
   */
  | "watchSet"
  /** The client is closed, so no more events can come. */
  | "watchLost";

/** The event that a watcher receives. */
export interface WatchEvent {
  readonly type: WatchEventType;
  readonly path: string;
}

/**
 * Called with the event that ends its watch; for a persistent watch, called with each event. The
 * same function on the same path counts as one watch.
 */
export type Watcher = (event: WatchEvent) => void;

const notifiedOnRemoval = new WeakSet<Watcher>();

/**
 * Makes a watcher get `watchLost` when `removeWatches` ends its watch, so that it can set another.
 * For recipes, whose watches the program does not know of. See also `WatchTable.covering`.
 */
export function tellOfRemoval(watcher: Watcher): void {
  notifiedOnRemoval.add(watcher);
}

/** Returns the event type of a notification; undefined when it is unknown or concerns no node. */
function watchEventType(wireType: number): WatchEventType | undefined {
  switch (wireType) {
    case EventType.nodeCreated:
      return "nodeCreated";
    case EventType.nodeDeleted:
      return "nodeDeleted";
    case EventType.nodeDataChanged:
      return "nodeDataChanged";
    case EventType.nodeChildrenChanged:
      return "nodeChildrenChanged";
    default:
      return undefined;
  }
}

/**
 * Reads the body of a notification (WatcherEvent); returns undefined when it concerns no node.
 *
 * @throws WireError when it cannot be decoded.
 */
export function readWatchEvent(reader: JuteReader): WatchEvent | undefined {
  const code = reader.readInt();
  // Skips the state field, which carries no information from a connected server.
  reader.readInt();
  const path = reader.readRequiredString("watch event path");
  // With a path, it is no keepalive: the permission to read that node has changed.
  const type = code === EventType.none && path !== "" ? "watchSet" : watchEventType(code);
  return type === undefined ? undefined : { type, path };
}

/** A watch that a request sets when it succeeds. `exists` also sets it when the node is missing. */
export interface WatchRegistration {
  readonly kind: Exclude<WatchKind, "exist">;
  /** The server's path, chroot included. */
  readonly path: string;
  readonly watcher: Watcher;
}

/** The watches that a request removes when it succeeds. */
export interface WatchRemoval {
  readonly removes: readonly WatchKind[];
  /** The server's path, chroot included. */
  readonly path: string;
}

/** The watchers of a path. Most paths have one, and a set would triple its memory. */
type Watchers = Watcher | Set<Watcher>;

const noWatchers: readonly Watcher[] = [];

/** Watches by kind and path. */
export class WatchTable {
  readonly #byKind: Readonly<Record<WatchKind, PathMap<Watchers>>> = {
    data: new PathMap(),
    exist: new PathMap(),
    child: new PathMap(),
    persistent: new PathMap(),
    persistentRecursive: new PathMap(),
  };

  /** Returns the paths that have a watch of this kind. */
  paths(kind: WatchKind): string[] {
    return this.#byKind[kind].keys();
  }

  /** Returns the kinds of watches that a path has. */
  kindsOf(path: string): WatchKind[] {
    return watchKinds.filter((kind) => this.#byKind[kind].get(path) !== undefined);
  }

  add(kind: WatchKind, path: string, watcher: Watcher): void {
    const watchers = this.#byKind[kind].get(path);
    if (watchers instanceof Set) watchers.add(watcher);
    else this.#byKind[kind].set(path, watchers ? new Set([watchers, watcher]) : watcher);
  }

  /**
   * Adds or removes the watches of a request, given its opcode and the result code `err` of the
   * reply. Returns the removed watchers that must be told; see `tellOfRemoval`.
   */
  register(
    request: { readonly op: number; readonly watch: WatchRegistration | WatchRemoval | undefined },
    err: number,
  ): readonly Watcher[] {
    const { op, watch } = request;
    if (watch === undefined) return noWatchers;
    if ("removes" in watch) {
      if (err !== ErrorCode.ok) return noWatchers;
      return [...this.#take(watch.removes, watch.path)].filter((one) => notifiedOnRemoval.has(one));
    }
    const isMissing = op === OpCode.exists && err === ErrorCode.noNode;
    if (isMissing) this.add("exist", watch.path, watch.watcher);
    else if (err === ErrorCode.ok) this.add(watch.kind, watch.path, watch.watcher);
    return noWatchers;
  }

  /** Returns the watchers of an event, each once, and removes the watches that the event ends. */
  takeTriggered(type: WatchEventType, path: string): Watcher[] {
    const triggered = new Set(this.#take(endedKinds[type], path));
    const { persistent, persistentRecursive } = this.#byKind;
    for (const watcher of each(persistent.get(path))) triggered.add(watcher);
    // Recursive watches ignore `nodeChildrenChanged`, because the children have events of their
    // own. The server sends this event for a child watch.
    if (type !== "nodeChildrenChanged" && persistentRecursive.size > 0) {
      for (const at of pathAndParents(path)) {
        // Events below this path wake change readers. They concern no znode.
        if (at === CHANGES_PROBE.question) break;
        for (const watcher of each(persistentRecursive.get(at))) triggered.add(watcher);
      }
    }
    return [...triggered];
  }

  /**
   * Returns the persistent watchers that cover a node, each with the path to read again: that of
   * its watch, or for a recipe's watcher only the node.
   */
  covering(path: string): Map<Watcher, string> {
    const { persistent, persistentRecursive } = this.#byKind;
    const found = new Map([...each(persistent.get(path))].map((watcher) => [watcher, path]));
    for (const at of pathAndParents(path)) {
      for (const watcher of each(persistentRecursive.get(at)))
        found.set(watcher, notifiedOnRemoval.has(watcher) ? path : at);
    }
    return found;
  }

  /** Returns the paths with persistent watches, each once, with their watchers. */
  persistent(): Map<string, Watcher[]> {
    const { persistent, persistentRecursive } = this.#byKind;
    const found = new Map<string, Watcher[]>();
    for (const path of new Set([...persistent.keys(), ...persistentRecursive.keys()])) {
      const both = [...each(persistent.get(path)), ...each(persistentRecursive.get(path))];
      found.set(path, [...new Set(both)]);
    }
    return found;
  }

  /**
   * Removes one watcher of a path, without notifying the server; later events do not reach it.
   * Returns the kinds of watches that have no watcher any more.
   */
  forget(path: string, watcher: Watcher): WatchKind[] {
    return watchKinds.filter((kind) => {
      const watchers = this.#byKind[kind].get(path);
      const wasLast = watchers instanceof Set && watchers.delete(watcher) && watchers.size === 0;
      return (wasLast || watchers === watcher) && this.#byKind[kind].take(path) !== undefined;
    });
  }

  /** Removes all watches; returns each path once, with its watchers. */
  takeAll(): Map<string, Watcher[]> {
    const paths = new Set(watchKinds.flatMap((kind) => this.paths(kind)));
    const taken = new Map<string, Watcher[]>();
    for (const path of paths) taken.set(path, [...this.#take(watchKinds, path)]);
    return taken;
  }

  #take(kinds: readonly WatchKind[], path: string): Set<Watcher> {
    const taken = new Set<Watcher>();
    for (const kind of kinds) {
      for (const watcher of each(this.#byKind[kind].take(path))) taken.add(watcher);
    }
    return taken;
  }
}

function each(watchers: Watchers | undefined): Iterable<Watcher> {
  return typeof watchers === "function" ? [watchers] : (watchers ?? []);
}

function* pathAndParents(path: string): Generator<string> {
  for (let at = path; at !== "/"; at = parentPath(at)) yield at;
  yield "/";
}

/** The kinds of watches that each event ends; `watchLost` ends all of them. */
const endedKinds: Readonly<Record<WatchEventType, readonly WatchKind[]>> = {
  nodeCreated: ["data", "exist"],
  nodeDataChanged: ["data", "exist"],
  nodeChildrenChanged: ["child"],
  nodeDeleted: ["data", "exist", "child"],
  watchSet: [],
  watchLost: watchKinds,
};
