/**
 * The walker of all subtrees of a running ensemble. It pipelines a bounded batch of visits at a
 * time. The caller decides what a node is, and what is read or written there.
 */
import { assertDefined } from "../base/index.ts";

export interface WalkOptions<Node = unknown> {
  /**
   * `depthFirst` keeps the fewest nodes waiting. With `roundRobin`, parents take turns, so that a
   * huge one does not hide all others.
   */
  readonly order?: "breadthFirst" | "depthFirst" | "roundRobin";
  /** The most visits that run at the same time. */
  readonly batchMax?: number;
  /** How many visits a costly one counts as. A batch ends with the visit that fills it. */
  readonly weightOf?: (node: Node) => number;
  readonly nodesMax?: number;
}

/** Returns the children to go on with. */
type Visit<Node> = (node: Node) => Promise<readonly Node[]>;

/** Visits parents before their children. After each batch, it counts visited and known nodes. */
export async function* walkSubtree<Node>(
  roots: readonly Node[],
  visit: Visit<Node>,
  options: WalkOptions<Node> = {},
): AsyncGenerator<{ done: number; known: number }, void, undefined> {
  const { order = "breadthFirst", batchMax = 250, weightOf, nodesMax = Infinity } = options;
  const waiting = new Frontier<Node>(order);
  waiting.add([roots]);
  let done = 0;
  let known = roots.length;
  while (done < Math.min(known, nodesMax)) {
    const batch: Node[] = [];
    for (let weight = 0; weight < batchMax && done < Math.min(known, nodesMax); done++) {
      const node = waiting.take();
      batch.push(node);
      weight += weightOf?.(node) ?? 1;
    }
    const children = await Promise.all(batch.map((node) => visit(node)));
    waiting.add(children);
    for (const { length } of children) known += length;
    yield { done, known };
  }
}

/** Walks to the end, for a caller that needs no progress. */
export async function walkAll<Node>(
  roots: readonly Node[],
  visit: Visit<Node>,
  options: WalkOptions<Node>,
): Promise<void> {
  const walk = walkSubtree(roots, visit, options);
  while ((await walk.next()).done !== true);
}

/**
 * Yields the children of each node, as a recursion would that visits one node at a time. It reads
 * ahead by at most one batch for each level. A visit that has failed throws in its turn.
 */
export async function* walkInOrder<Node>(
  root: Node,
  visit: Visit<Node>,
): AsyncGenerator<readonly Node[], void, undefined> {
  interface Entry {
    readonly node: Node;
    result?: { readonly children: readonly Entry[] } | { readonly error: unknown };
  }
  const visitEntry = async (entry: Entry): Promise<readonly Entry[]> => {
    try {
      const children = (await visit(entry.node)).map((node) => ({ node }));
      entry.result = { children };
      return children;
    } catch (error) {
      entry.result = { error };
      return [];
    }
  };
  const due: Entry[] = [{ node: root }];
  const walk = walkSubtree([...due], visitEntry, { order: "depthFirst" });
  for (let entry = due[0]; entry !== undefined; entry = due.at(-1)) {
    if (entry.result === undefined) {
      await walk.next();
      continue;
    }
    if ("error" in entry.result) throw entry.result.error;
    const { children } = entry.result;
    due.pop();
    for (const child of children.toReversed()) due.push(child);
    yield children.map(({ node }) => node);
  }
}

/** The nodes that wait for their visit, as one list of siblings for each parent. */
class Frontier<Node> {
  readonly #order: WalkOptions["order"];
  /** The next list is the last, and so is the next node of a list. */
  #next: Node[][] = [];
  /** The lists that follow those, in their order. */
  #later: Node[][] = [];

  constructor(order: WalkOptions["order"]) {
    this.#order = order;
  }

  add(lists: readonly (readonly Node[])[]): void {
    const added = lists.filter(({ length }) => length > 0).map((list) => list.toReversed());
    if (this.#order === "depthFirst") for (const list of added.reverse()) this.#next.push(list);
    else for (const list of added) this.#later.push(list);
  }

  take(): Node {
    if (this.#next.length === 0) [this.#next, this.#later] = [this.#later.reverse(), []];
    const siblings = assertDefined(this.#next.pop(), "a node is waiting");
    const node = siblings[siblings.length - 1]!;
    siblings.pop();
    if (siblings.length > 0)
      (this.#order === "roundRobin" ? this.#later : this.#next).push(siblings);
    return node;
  }
}
