/**
 * The size of what is below each node, so that no request and no quota walks a subtree. A change
 * counts for all ancestors. Siblings often change one after the other, so their sum is added once.
 */
import { ownedFootprint } from "./footprint.ts";
import { emptySize, type NodeMemory, type SubtreeSize } from "./node-memory.ts";
import { NO_ROW } from "./stat-pages.ts";
import type { ZNode } from "./znode.ts";

export class SubtreeSizes {
  readonly #memory: NodeMemory;
  /** The family of the latest changes, and their sum, which no size includes yet. */
  #family = NO_ROW;
  readonly #change = emptySize();

  constructor(memory: NodeMemory) {
    this.#memory = memory;
  }

  /** Returns the size of the subtree with its top; all 0 without one. */
  of(top: ZNode | undefined): SubtreeSize {
    if (top === undefined) return emptySize();
    this.#carry(NO_ROW);
    const size = this.#memory.sizeBelow(top.row);
    size.count += 1;
    size.pathBytes += this.#memory.pathBytesOf(top.row);
    size.dataBytes += top.dataLength;
    if (top.hasOwner) size.ownedBytes += ownedFootprint(top.path.length);
    return size;
  }

  /** Counts a new node, or one that is about to be freed. So `#family` is never a free one. */
  countNode(row: number, sign: 1 | -1, pathBytes: number, dataBytes: number): void {
    const change = this.#changeAbove(row);
    change.count += sign;
    change.pathBytes += sign * pathBytes;
    change.dataBytes += sign * dataBytes;
  }

  /** Counts the owner of a node that is new, or about to be removed. */
  countOwner(row: number, sign: 1 | -1, pathUnits: number): void {
    this.#changeAbove(row).ownedBytes += sign * ownedFootprint(pathUnits);
  }

  countGrowth(row: number, dataBytes: number): void {
    this.#changeAbove(row).dataBytes += dataBytes;
  }

  #changeAbove(row: number): SubtreeSize {
    const family = this.#memory.familyAbove(row);
    if (family !== this.#family) this.#carry(family);
    return this.#change;
  }

  #carry(nextFamily: number): void {
    const change = this.#change;
    this.#memory.addSize(this.#family, change);
    change.count = change.pathBytes = change.dataBytes = change.ownedBytes = 0;
    this.#family = nextFamily;
  }
}
