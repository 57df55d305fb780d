/**
 * Puts the nodes of a snapshot into an empty store, one after the other. The restorer remembers the
 * last parent, because siblings mostly follow each other.
 */
import { WireError, parentPath } from "../wire/index.ts";
import type { SnapshotNode } from "../wire/index.ts";
import type { NodeStore } from "./node-store.ts";
import type { ZNode } from "./znode.ts";

export class NodeRestorer {
  readonly #store: NodeStore;
  #parentPath = "";
  #parent: ZNode | undefined;

  constructor(store: NodeStore) {
    this.#store = store;
  }

  /**
   * Adds a node.
   *
   * @throws WireError if the node exists already or its parent does not; discard the store then.
   */
  restore(node: SnapshotNode): void {
    const { path } = node;
    const parent = path === "" ? null : this.#parentOf(path);
    if (parent === undefined) {
      const problem = `"${path}" comes before its parent`;
      throw new WireError("bad-value", `Cannot restore snapshot: ${problem}`);
    }
    if (this.#store.nodes.get(path) !== undefined) {
      throw new WireError("bad-value", `Cannot restore snapshot: "${path}" occurs twice`);
    }
    this.#store.insert(parent, node);
  }

  #parentOf(path: string): ZNode | undefined {
    const wanted = parentPath(path);
    if (wanted !== this.#parentPath) {
      this.#parentPath = wanted;
      this.#parent = this.#store.nodes.get(wanted);
    }
    return this.#parent;
  }
}
