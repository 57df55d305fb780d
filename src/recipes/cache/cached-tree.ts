/** The nodes of a cache: by path, with the names of their children, and with a limit in bytes. */
import type { DataAndStat } from "../../client/index.ts";
import { joinPath, parentPath, baseName, type Stat } from "../../wire/index.ts";
import { withContent, type Content } from "../content.ts";

/** What a node needs in addition to its path and its data, roughly. */
const NODE_BYTES = 500;

/** A node as a cache has it. */
export interface CachedNode extends DataAndStat, Content {
  readonly path: string;
}

/** A change of a cache; `node` is null when the node was deleted. */
export interface CacheChange {
  readonly type: "created" | "changed" | "deleted";
  readonly path: string;
  readonly node: CachedNode | null;
}

/** Nodes in memory. */
export class CachedTree {
  readonly #nodes = new Map<string, CachedNode>();
  readonly #names = new Map<string, Set<string>>();
  /** An estimate of the memory that the nodes take. */
  bytes = 0;

  get size(): number {
    return this.#nodes.size;
  }

  get(path: string): CachedNode | undefined {
    return this.#nodes.get(path);
  }

  paths(): Iterable<string> {
    return this.#nodes.keys();
  }

  /** Returns the names of a node's children. */
  childrenOf(path: string): ReadonlySet<string> {
    return this.#names.get(path) ?? none;
  }

  /** Returns the paths of a node's children. */
  childPaths(path: string): string[] {
    return [...this.childrenOf(path)].map((name) => joinPath(path, name));
  }

  /** Replaces what is known of one node; null when it does not exist. Returns what has changed. */
  set(path: string, found: DataAndStat | null): CacheChange | null {
    const former = this.#nodes.get(path);
    if (found === null) {
      if (former === undefined) return null;
      this.#nodes.delete(path);
      this.#forgetName(path);
      this.bytes -= bytesOf(former);
      return { type: "deleted", path, node: null };
    }
    if (former !== undefined && isSameVersion(former.stat, found.stat)) return null;
    const node = withContent({ path, ...found });
    this.#nodes.set(path, node);
    this.bytes += bytesOf(node) - (former === undefined ? 0 : bytesOf(former));
    if (former !== undefined) return { type: "changed", path, node };
    this.#addName(path);
    return { type: "created", path, node };
  }

  #addName(path: string): void {
    if (path === "/") return;
    const parent = parentPath(path);
    const names = this.#names.get(parent);
    if (names === undefined) this.#names.set(parent, new Set([baseName(path)]));
    else names.add(baseName(path));
  }

  #forgetName(path: string): void {
    const parent = parentPath(path);
    const names = this.#names.get(parent);
    names?.delete(baseName(path));
    if (names?.size === 0) this.#names.delete(parent);
  }
}

const none: ReadonlySet<string> = new Set();

/** Whether both are the same version of the same node, or both are missing. */
export function isSameVersion(one: Stat | undefined, other: Stat | undefined): boolean {
  return one?.czxid === other?.czxid && one?.mzxid === other?.mzxid;
}

/** Returns an estimate of the memory that a node takes. */
export function bytesOf({ path, data }: Pick<CachedNode, "path" | "data">): number {
  return NODE_BYTES + 2 * path.length + (data?.length ?? 0);
}
