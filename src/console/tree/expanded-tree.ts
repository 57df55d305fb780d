/**
 * Turns the listings of the open nodes into numbered rows. The cost depends on the open nodes and
 * on the rows that are asked for, not on the number of children. No I/O.
 */
import { baseName, joinPath, parentPath } from "../../wire/index.ts";
import type { Row } from "../api/tree.ts";

export type RowPosition = Pick<Row, "path" | "depth" | "place" | "siblings" | "isOpen">;

/** An open node. */
interface Branch {
  readonly path: string;
  readonly names: readonly string[];
  /** The open children, in order, each with its index in `names`. */
  readonly open: readonly { readonly index: number; readonly branch: Branch }[];
  /** The number of rows below the node's own. */
  readonly size: number;
}

export class ExpandedTree {
  readonly #listings: ReadonlyMap<string, readonly string[]>;
  readonly #root: Branch;

  /** @param listings - the sorted children of each open node. */
  constructor(listings: ReadonlyMap<string, readonly string[]>) {
    this.#listings = listings;
    const below = [...listings.keys()].filter((path) => path !== "/");
    this.#root = this.#buildBranch("/", Map.groupBy(below, parentPath));
  }

  get total(): number {
    return 1 + this.#root.size;
  }

  /** Returns the node of a row; `index` must be below `total`. */
  at(index: number): RowPosition {
    if (index === 0) return this.#positionOf("/", { depth: 0, place: 1, siblings: 1 });
    return this.#find(this.#root, index - 1, 1);
  }

  /** Returns the row of a node, or null if it has none. */
  indexOf(path: string): number | null {
    let branch: Branch | undefined = this.#root;
    let row = 0;
    for (const name of path.split("/").filter((each) => each !== "")) {
      const index: number = branch === undefined ? -1 : search(branch.names, name);
      if (branch === undefined || index < 0) return null;
      const before = branch.open.filter((child) => child.index < index);
      row += 1 + index + before.reduce((sum, child) => sum + child.branch.size, 0);
      branch = branch.open.find((child) => child.index === index)?.branch;
    }
    return row;
  }

  #buildBranch(path: string, openByParent: ReadonlyMap<string, readonly string[]>): Branch {
    const names = this.#listings.get(path) ?? [];
    const open = (openByParent.get(path) ?? [])
      .map((child) => ({ child, index: search(names, baseName(child)) }))
      .filter(({ index }) => index >= 0)
      .sort((left, right) => left.index - right.index)
      .map(({ child, index }) => ({ index, branch: this.#buildBranch(child, openByParent) }));
    const size = open.reduce((sum, { branch }) => sum + branch.size, names.length);
    return { path, names, open, size };
  }

  /** @param row - counted from the first row below the branch's own. */
  #find({ path, names, open }: Branch, row: number, depth: number): RowPosition {
    let index = row;
    for (const { index: openIndex, branch } of open) {
      if (index <= openIndex) break;
      const inside = index - openIndex - 1;
      if (inside < branch.size) return this.#find(branch, inside, depth + 1);
      index -= branch.size;
    }
    const position = { depth, place: index + 1, siblings: names.length };
    return this.#positionOf(joinPath(path, names[index]!), position);
  }

  #positionOf(path: string, position: Omit<RowPosition, "path" | "isOpen">): RowPosition {
    return { path, ...position, isOpen: this.#listings.has(path) };
  }
}

/** Returns the index of a name in a sorted list, or -1. */
function search(names: readonly string[], name: string): number {
  let low = 0;
  let high = names.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (names[middle]! < name) low = middle + 1;
    else high = middle;
  }
  return names[low] === name ? low : -1;
}
