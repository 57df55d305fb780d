/** Finds the subtrees that take the most memory, in steps between which the tree may change. */
import { assertDefined } from "../../base/index.ts";
import type { DataTree } from "../data-tree.ts";
import { ChildCursor } from "../nodes/child-cursor.ts";
import { NODE_BYTES } from "../nodes/footprint.ts";
import { Family } from "../nodes/node-memory.ts";
import { NO_ROW } from "../nodes/stat-pages.ts";

export interface Subtree {
  readonly path: string;
  /** The footprint of its nodes, without their ACLs and their owners' lists. */
  readonly bytes: number;
  readonly nodes: number;
}

/** A node whose children are being counted. */
interface Visit {
  readonly path: string;
  readonly cursor: ChildCursor;
  bytes: number;
  nodes: number;
  /** The largest first. */
  readonly largest: Subtree[];
}

const NODES_PER_STEP = 4096;
const SUBTREES_MAX = 3;
/** A descendant with at least this share of a subtree is reported instead of it. */
const MAIN_SHARE = 0.8;

/**
 * Returns the three largest subtrees below the root, the largest first. If nearly all of one lies
 * under a deeper node, that node takes its place.
 */
export function* findLargestSubtrees({ table }: DataTree): Generator<void, Subtree[], undefined> {
  const { memory } = table;
  const bytesOf = (row: number): number =>
    NODE_BYTES + memory.pathBytesOf(row) + memory.dataLengthOf(row);
  const enter = (row: number): Visit => {
    const cursor = new ChildCursor(memory, row);
    return { path: memory.pathOf(row), cursor, bytes: bytesOf(row), nodes: 1, largest: [] };
  };
  const above: Visit[] = [];
  let visit = enter(assertDefined(table.get("/"), "A tree has a root").row);
  for (let count = 1; ; count++) {
    if (count % NODES_PER_STEP === 0) yield;
    const row = visit.cursor.next();
    if (row === NO_ROW) {
      const parent = above.pop();
      if (parent === undefined) return visit.largest;
      const { path, bytes, nodes, largest } = visit;
      const [main] = largest;
      rank(parent, main && main.bytes >= bytes * MAIN_SHARE ? main : { path, bytes, nodes });
      parent.bytes += bytes;
      parent.nodes += nodes;
      visit = parent;
    } else if (memory.getFamily(row, Family.childCount) > 0) {
      above.push(visit);
      visit = enter(row);
    } else {
      const bytes = bytesOf(row);
      if (isAmongLargest(visit, bytes)) rank(visit, { path: memory.pathOf(row), bytes, nodes: 1 });
      visit.bytes += bytes;
      visit.nodes += 1;
    }
  }
}

function isAmongLargest({ largest }: Visit, bytes: number): boolean {
  return bytes > (largest[SUBTREES_MAX - 1]?.bytes ?? 0);
}

function rank(visit: Visit, subtree: Subtree): void {
  if (!isAmongLargest(visit, subtree.bytes)) return;
  visit.largest.push(subtree);
  visit.largest.sort((left, right) => right.bytes - left.bytes).splice(SUBTREES_MAX);
}
