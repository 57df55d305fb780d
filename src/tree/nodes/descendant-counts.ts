/**
 * The number of nodes below each node, so that no request walks a subtree for it. A change counts
 * for all ancestors. Siblings often change one after the other, so their sum is added once.
 */
import { Family, type NodeMemory } from "./node-memory.ts";
import { NO_ROW } from "./stat-pages.ts";

export class DescendantCounts {
  readonly #memory: NodeMemory;
  /** The parent of the latest changes, and their sum, which no count includes yet. */
  #parent = NO_ROW;
  #change = 0;

  constructor(memory: NodeMemory) {
    this.#memory = memory;
  }

  of(row: number): number {
    this.#carry();
    return this.#memory.getFamily(row, Family.descendantCount);
  }

  /**
   * Counts a new child, or one that is about to be freed. So `#parent` is never a free row.
   * `Family.parent` of `parent` must be set.
   */
  count(parent: number, sign: 1 | -1): void {
    if (parent !== this.#parent) this.#carry();
    this.#parent = parent;
    this.#change += sign;
  }

  #carry(): void {
    const change = this.#change;
    if (change === 0) return;
    this.#change = 0;
    const memory = this.#memory;
    for (let row = this.#parent; row !== NO_ROW; row = memory.getFamily(row, Family.parent)) {
      memory.addToFamily(row, Family.descendantCount, change);
    }
  }
}
