/**
 * Holds a subtree outside the JavaScript heap, in the table that servers use. A znode is a row
 * number, and becomes an object only while it is used.
 */
import { randomBytes } from "node:crypto";
import { setImmediate as pause } from "node:timers/promises";
import { AclTable, NodeKind, NodeTable, ZNode, setHashSecret, ttlOf } from "../tree/index.ts";
import { nodeKind, ttlOwner, type DataTree } from "../tree/index.ts";
import { CONTAINER_OWNER, encodeData, type Acl } from "../wire/index.ts";

const PAGE_BITS = 12;
const PAGE_ROWS = 1 << PAGE_BITS;

export interface SubtreeNode {
  /** Path below the root of the subtree: "" for the root itself, else it begins with "/". */
  readonly subpath: string;
  readonly data: Buffer | null;
  /** Empty if a file does not say: the node then keeps its ACL, or gets that of its parent. */
  readonly acl: readonly Acl[];
  readonly kind: "persistent" | "container" | "ttl";
  /** Time to live; null unless the kind is `ttl`. */
  readonly ttlMs: number | null;
  /** The number that the next sequential child gets. */
  readonly counter: number;
}

export type Lifetime = Pick<SubtreeNode, "kind" | "ttlMs">;

export function lifetimeOf(storedOwner: bigint): Lifetime {
  const kind = nodeKind(storedOwner);
  if (kind === NodeKind.ttl) return { kind: "ttl", ttlMs: ttlOf(storedOwner) };
  return { kind: kind === NodeKind.container ? "container" : "persistent", ttlMs: null };
}

/** Rows are never removed. A `NodeList` says which of them belong to a subtree. */
export class SubtreeTable {
  readonly acls: AclTable;
  readonly #nodes: NodeTable;
  readonly #prefix: string;

  /** Creates an empty table, or takes over the part of `tree` at `root` without a copy. */
  constructor(tree?: DataTree, root = "/") {
    setHashSecret(randomBytes(8));
    this.acls = tree?.aclTable ?? new AclTable();
    this.#nodes = tree?.table ?? new NodeTable();
    this.#prefix = root === "/" ? "" : root;
  }

  get size(): number {
    return this.#nodes.size;
  }

  find(subpath: string): ZNode | undefined {
    return this.#nodes.get(this.#prefix + subpath);
  }

  at(row: number): ZNode {
    return new ZNode(this.#nodes, row);
  }

  /** Returns the row of a path, and adds it if it is new. Its parent must have a row. */
  intern(subpath: string, data: Buffer | null = null): number {
    const parent = () => this.find(parentSubpath(subpath)) ?? null;
    return (this.find(subpath) ?? this.#nodes.add(this.#prefix + subpath, parent(), data)).row;
  }

  /** Adds a new znode, after its parent. */
  add({ subpath, data, acl, kind, ttlMs, counter }: SubtreeNode): void {
    const node = this.at(this.intern(subpath, data));
    const owner = kind === "container" ? CONTAINER_OWNER : 0n;
    node.setNew(ttlMs === null ? owner : ttlOwner(ttlMs), { zxid: 0n, timeMs: 0 });
    node.cversion = counter;
    node.aclIndex = this.acls.acquire(acl);
  }

  setData(row: number, data: Buffer | null): void {
    this.#nodes.setData(row, encodeData(data));
  }

  subpathAt(row: number): string {
    return this.at(row).path.slice(this.#prefix.length);
  }

  /** The root is its own parent. */
  parentOf(row: number): number {
    return this.intern(parentSubpath(this.subpathAt(row)));
  }

  nodeAt(row: number): SubtreeNode {
    const { data, aclIndex, storedOwner, cversion } = this.at(row);
    return {
      subpath: this.subpathAt(row),
      data,
      acl: this.acls.get(aclIndex),
      ...lifetimeOf(storedOwner),
      // A counter that has passed its end is negative; it has the same lower bits.
      counter: cversion & 0x7fffffff,
    };
  }

  /** Lists all rows of a table that began empty, in order of addition. */
  listAll(): NodeList {
    const rows = new Uint32Array(this.size).map((_, index) => index + 1);
    return new NodeList(this, rows);
  }

  /** Lists the rows that `includes` accepts together with their ancestors, in order of path. */
  async listSorted(includes: (node: ZNode) => boolean): Promise<NodeList> {
    const rows = new Uint32Array(this.size);
    let count = 0;
    // `-row` stands for the descendants of a row, because "/a-b" sorts between "/a" and "/a/b".
    const keyOf = (entry: number): string => this.at(Math.abs(entry)).path + (entry < 0 ? "/" : "");
    const sort = (siblings: Iterable<ZNode>): Promise<Int32Array> => {
      const entries: number[] = [];
      for (const node of Iterator.from(siblings).filter(includes)) {
        entries.push(node.row);
        if (node.childCount > 0) entries.push(-node.row);
      }
      return sortDescending(new Int32Array(entries), keyOf);
    };
    const stack = [...(await sort([this.at(this.intern(""))]))];
    for (let entry = stack.pop(); entry !== undefined; entry = stack.pop()) {
      if (entry > 0) rows[count++] = entry;
      else for (const next of await sort(this.at(-entry).eachChild())) stack.push(next);
      if (count % PAGE_ROWS === 0) await pause();
    }
    return new NodeList(this, rows.subarray(0, count));
  }
}

/** Sorts in place by distinct keys. It holds few keys at a time, and yields between merges. */
async function sortDescending(
  items: Int32Array,
  keyOf: (item: number) => string,
): Promise<Int32Array> {
  if (items.length <= PAGE_ROWS) {
    const keyed = Array.from(items, (item) => ({ item, key: keyOf(item) }));
    items.set(keyed.sort((one, other) => (one.key < other.key ? 1 : -1)).map(({ item }) => item));
    return items;
  }
  const left = await sortDescending(items.slice(0, items.length >> 1), keyOf);
  const right = await sortDescending(items.subarray(left.length), keyOf);
  await pause();
  let at = 0;
  let taken = 0;
  let rightKey = keyOf(right[0]!);
  for (const item of left) {
    const key = keyOf(item);
    while (rightKey > key) {
      items[at++] = right[taken++]!;
      rightKey = taken < right.length ? keyOf(right[taken]!) : "";
    }
    items[at++] = item;
  }
  return items;
}

/** The znodes of a subtree, parents first. */
export class NodeList implements Iterable<SubtreeNode> {
  readonly table: SubtreeTable;
  readonly rows: Uint32Array;
  readonly length: number;

  constructor(table: SubtreeTable, rows: Uint32Array) {
    this.table = table;
    this.rows = rows;
    this.length = rows.length;
  }

  static of(nodes: Iterable<SubtreeNode>): NodeList {
    const table = new SubtreeTable();
    for (const node of nodes) table.add(node);
    return table.listAll();
  }

  *[Symbol.iterator](): Generator<SubtreeNode> {
    for (const row of this.rows) yield this.table.nodeAt(row);
  }
}

/** A 32-bit integer for each row. Pages that hold only zeros take no memory. */
export class Column {
  readonly #pages: Int32Array[] = [];

  get(row: number): number {
    return this.#pages[row >> PAGE_BITS]?.[row % PAGE_ROWS] ?? 0;
  }

  set(row: number, value: number): void {
    if (value === this.get(row)) return;
    (this.#pages[row >> PAGE_BITS] ??= new Int32Array(PAGE_ROWS))[row % PAGE_ROWS] = value;
  }
}

/** Yields to the event loop between batches, so that long work lets no session expire. */
export async function* inBatches<Item>(items: Iterable<Item>, size = 250): AsyncGenerator<Item[]> {
  let batch: Item[] = [];
  for (const item of items) {
    if (batch.push(item) < size) continue;
    yield batch;
    batch = [];
    await pause();
  }
  yield batch;
}

/** Returns the relative path of a node's parent. The relative path of the root is "". */
export function parentSubpath(subpath: string): string {
  return subpath.slice(0, subpath.lastIndexOf("/"));
}
