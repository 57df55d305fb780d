/** Walks a subtree of a running ensemble. The caller decides what is read of each node. */

export interface WalkOptions {
  /** With `roundRobin`, parents take turns, so that a huge one does not hide all others. */
  readonly order?: "breadthFirst" | "depthFirst" | "roundRobin";
  /** The most visits that run at the same time. */
  readonly batchMax?: number;
  readonly nodesMax?: number;
}

/**
 * Visits parents before their children. After each batch, it yields the children that were found,
 * and the numbers of visited and known nodes.
 *
 * @param visit - returns the children to go on with.
 */
export async function* walkSubtree<Node>(
  roots: readonly Node[],
  visit: (node: Node) => Promise<readonly Node[]>,
  { order = "breadthFirst", batchMax = 250, nodesMax = Infinity }: WalkOptions = {},
): AsyncGenerator<{ found: Node[]; done: number; known: number }, void, undefined> {
  // The lists from `head` on have the unvisited children of one parent each, last first.
  const lists = [roots.toReversed()];
  let head = 0;
  let done = 0;
  let known = roots.length;
  while (done < Math.min(known, nodesMax)) {
    const batch: Node[] = [];
    for (; batch.length < batchMax && done < Math.min(known, nodesMax); done++) {
      const siblings = lists[head]!;
      batch.push(siblings[siblings.length - 1]!);
      siblings.pop();
      if (siblings.length === 0) head++;
      else if (order === "roundRobin") lists.push(lists[head++]!);
    }
    const children = await Promise.all(batch.map((node) => visit(node)));
    const added = children.filter(({ length }) => length > 0).map((list) => list.toReversed());
    const later = order === "depthFirst" ? lists.splice(0).slice(head) : [];
    if (order === "depthFirst") head = 0;
    for (const list of added.concat(later)) lists.push(list);
    const found = children.flatMap((list) => list);
    known += found.length;
    yield { found, done, known };
  }
}
