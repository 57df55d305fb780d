/**
 * Follows which parents of deleted znodes are gone too, such as a container that the servers have
 * removed after its last child. An undo must create them first.
 */
import { effectiveParts, parentPath, type DecodedTxn } from "../../wire/index.ts";
import { createdBy, removedBy } from "./deleted-nodes.ts";
import { isWithin } from "./filter-txn.ts";

/** When there are this many, the older half is forgotten. */
const PARENTS_MAX = 100_000;

export class LostParents {
  readonly #path: string;
  /** By path, the least recently used first. */
  #isLost = new Map<string, boolean>();

  /** @param path the path in question. */
  constructor(path: string) {
    this.#path = path;
  }

  apply({ txn }: DecodedTxn): void {
    for (const part of effectiveParts(txn)) {
      const created = createdBy(part);
      if (created !== undefined) this.#isLost.delete(created);
      for (const path of removedBy(part)) this.#remove(path);
    }
  }

  /** Returns the highest lost ancestor of a deleted znode, or the znode itself. */
  topOf(path: string): string {
    let top = path;
    while (top !== "/" && this.#isLost.get(parentPath(top)) === true) top = parentPath(top);
    return top;
  }

  #remove(path: string): void {
    if (!isWithin(path, this.#path) && !isWithin(this.#path, path)) return;
    if (this.#isLost.delete(path)) this.#isLost.set(path, true);
    const parent = parentPath(path);
    this.#isLost.delete(parent);
    this.#isLost.set(parent, false);
    if (this.#isLost.size < PARENTS_MAX) return;
    this.#isLost = new Map(this.#isLost.entries().drop(PARENTS_MAX / 2));
  }
}
