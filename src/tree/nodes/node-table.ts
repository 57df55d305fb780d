/**
 * The shape of a tree: its nodes by path, and the children of each. No node has an object on the
 * heap, so the size of a tree costs the garbage collector nothing.
 *
 * Invariant: every node but the root is in the index, and in its parent's list of children.
 */
import { dataLengthOf, encodeData, type EncodedData } from "../../wire/index.ts";
import { Listings } from "../reads/listings.ts";
import { ChildCursor } from "./child-cursor.ts";
import { SPARE_INDEX_BYTES, SPARE_ROW_BYTES } from "./footprint.ts";
import { HashIndex } from "./hash-index.ts";
import { Family, Field, NodeMemory, type SubtreeSize } from "./node-memory.ts";
import { PathKey, hashSecret } from "./path-key.ts";
import { NO_ROW } from "./stat-pages.ts";
import { SubtreeSizes } from "./subtree-sizes.ts";
import { ZNode } from "./znode.ts";

export class NodeTable {
  readonly memory: NodeMemory;
  readonly listings: Listings;
  readonly sizes: SubtreeSizes;
  readonly #index: HashIndex<PathKey>;
  readonly #secret = hashSecret();
  /** For paths that are given as text. */
  readonly #key = new PathKey();
  /** Hash and row of each node that was loaded and is not in the index yet. */
  readonly #loaded: number[] = [];
  #root: ZNode | undefined;
  #size = 0;
  #sizeMax = 0;

  /** @param reads353 see `nodeKind`. */
  constructor(reads353 = false) {
    this.memory = new NodeMemory(reads353);
    this.listings = new Listings(this.memory);
    this.sizes = new SubtreeSizes(this.memory);
    this.#index = new HashIndex(this.memory);
  }

  get size(): number {
    return this.#size;
  }

  /** The rows that deleted nodes have left for new ones. */
  get spareRows(): number {
    return this.memory.rows.spareRows;
  }

  /** The memory that deleted nodes have left for new ones. */
  get spareBytes(): number {
    const freedRows = this.#sizeMax - this.#size - this.spareRows;
    return this.spareRows * SPARE_ROW_BYTES + freedRows * SPARE_INDEX_BYTES;
  }

  /** Returns the node at `path`; both "/" and "" mean the root. */
  get(path: string): ZNode | undefined {
    return this.find(this.#key.setText(path));
  }

  find(path: PathKey): ZNode | undefined {
    const row = this.#index.find(path.hash(this.#secret), path);
    if (row !== NO_ROW) return new ZNode(this, row);
    return path.isRoot ? this.#root : undefined;
  }

  /** Returns the nodes whose path and data have more than `bytes`, without a walk. */
  longerThan(bytes: number): ZNode[] {
    return this.memory.rowsLongerThan(bytes).map((row) => new ZNode(this, row));
  }

  /** Returns the size of the subtree at `path`, with its top, without a walk. */
  sizeOf(path: string): SubtreeSize {
    return this.sizes.of(this.get(path));
  }

  hashOf(path: PathKey): number {
    return path.hash(this.#secret);
  }

  /** Adds a node at a free path; the root has no parent. Its stat and ACL index are 0. */
  add(path: string, parent: ZNode | null, data: Buffer | null): ZNode {
    return this.addEncoded(
      this.#key.setText(parent === null ? "" : path),
      parent,
      encodeData(data),
    );
  }

  /** Like `add`; the root's path must be "". */
  addEncoded(path: PathKey, parent: ZNode | null, data: EncodedData): ZNode {
    const node = this.#place(path, parent, data);
    if (parent !== null) this.#index.add(path.hash(this.#secret), node.row);
    return node;
  }

  /** Like `addEncoded` for any path, but the node is found only after `indexLoaded`. */
  load(path: PathKey, parent: ZNode, data: EncodedData): ZNode {
    const node = this.#place(path, parent, data);
    this.#loaded.push(path.hash(this.#secret), node.row);
    return node;
  }

  /**
   * Indexes the loaded nodes in a batch, so that their cache misses overlap. Returns a duplicate
   * path, if any; the table must then be discarded.
   */
  indexLoaded(): string | undefined {
    const loaded = this.#loaded;
    this.#index.prefetch(loaded);
    for (let at = 0; at < loaded.length; at += 2) {
      const hash = loaded[at]!;
      const row = loaded[at + 1]!;
      const path = this.#index.hasHash(hash) ? this.memory.pathOf(row) : undefined;
      if (path !== undefined && this.get(path) !== undefined) return path;
      this.#index.add(hash, row);
    }
    loaded.length = 0;
    return undefined;
  }

  #place(path: PathKey, parent: ZNode | null, data: EncodedData): ZNode {
    const node = new ZNode(this, this.memory.allocate(path, data, parent?.row ?? NO_ROW));
    this.memory.set(node.row, Field.pathHash, path.hash(this.#secret));
    if (++this.#size > this.#sizeMax) this.#sizeMax = this.#size;
    if (parent === null) return (this.#root = node);
    this.listings.adding(parent.row);
    this.#link(parent.row, node.row);
    this.#countChild(parent.row, path.length, 1);
    this.sizes.countNode(node.row, 1, path.length, dataLengthOf(data));
    return node;
  }

  /** Copies `data` into the node. Returns by how many bytes its data has grown. */
  setData(row: number, data: EncodedData): number {
    const growth = this.memory.setData(row, data);
    if (growth !== 0) this.sizes.countGrowth(row, growth);
    return growth;
  }

  /** Removes a node, which must have no children. */
  remove(parent: ZNode, { row, pathHash, dataLength }: ZNode): void {
    this.#index.remove(pathHash, row);
    this.listings.removing(parent.row, row);
    this.#unlink(parent.row, row);
    const pathBytes = this.memory.pathBytesOf(row);
    this.#countChild(parent.row, pathBytes, -1);
    this.sizes.countNode(row, -1, pathBytes, dataLength);
    this.memory.free(row);
    this.#size -= 1;
  }

  /**
   * Yields the node at `path` and all below it, parents first. The tree may change between two
   * steps. The walk visits the children that a node had when it was visited itself, except those
   * deleted before their turn.
   */
  *walk(path: string): Generator<ZNode, void, undefined> {
    const { memory } = this;
    const cursors: ChildCursor[] = [];
    let row = this.get(path)?.row ?? NO_ROW;
    while (row !== NO_ROW) {
      if (memory.getFamily(row, Family.childCount) > 0) cursors.push(new ChildCursor(memory, row));
      yield new ZNode(this, row);
      row = NO_ROW;
      while (row === NO_ROW && cursors.length > 0) {
        row = cursors[cursors.length - 1]!.next();
        if (row === NO_ROW) cursors.pop();
      }
    }
  }

  #link(parent: number, row: number): void {
    const { memory } = this;
    const first = memory.getFamily(parent, Family.firstChild);
    if (first === NO_ROW) {
      memory.setFamily(parent, Family.firstChild, row);
      memory.set(row, Field.previousSibling, row);
      return;
    }
    const last = memory.get(first, Field.previousSibling);
    memory.set(last, Field.nextSibling, row);
    memory.set(row, Field.previousSibling, last);
    memory.set(first, Field.previousSibling, row);
  }

  #unlink(parent: number, row: number): void {
    const { memory } = this;
    const first = memory.getFamily(parent, Family.firstChild);
    const previous = memory.get(row, Field.previousSibling);
    const next = memory.get(row, Field.nextSibling);
    if (row === first) memory.setFamily(parent, Family.firstChild, next);
    else memory.set(previous, Field.nextSibling, next);
    memory.set(next === NO_ROW ? first : next, Field.previousSibling, previous);
  }

  #countChild(parent: number, pathBytes: number, sign: 1 | -1): void {
    const { memory } = this;
    const nameBytes = 4 + pathBytes - (memory.pathBytesOf(parent) + 1);
    memory.addToFamily(parent, Family.childCount, sign);
    memory.addToFamily(parent, Family.nameBytes, sign * nameBytes);
  }
}
