import { expect, test } from "vitest";
import { walkInOrder, walkSubtree, type WalkOptions } from "../../src/client/walk-subtree.ts";

const CHILDREN: Record<string, string[]> = { r: ["a", "b"], a: ["a1", "a2", "a3"], b: ["b1"] };

test.each<[WalkOptions, string, string]>([
  [{}, "r a b a1 a2 a3 b1", "1/3 3/7 7/7"],
  [{ order: "depthFirst", batchMax: 1 }, "r a a1 a2 a3 b b1", "1/3 2/6 3/6 4/6 5/6 6/7 7/7"],
  [{ order: "roundRobin", batchMax: 2 }, "r a b a1 b1 a2 a3", "1/3 3/7 5/7 7/7"],
  [{ order: "depthFirst", batchMax: 2 }, "r a b a1 a2 a3 b1", "1/3 3/7 5/7 7/7"],
  [
    { batchMax: 3, weightOf: (node) => (node === "a" ? 3 : 1) },
    "r a b a1 a2 a3 b1",
    "1/3 2/6 5/7 7/7",
  ],
  [{ nodesMax: 4 }, "r a b a1", "1/3 3/7 4/7"],
])("a walk with %j visits %s", async (options, order, progress) => {
  const visited: string[] = [];
  const visit = async (node: string) => {
    visited.push(node);
    return CHILDREN[node] ?? [];
  };
  const steps = await Array.fromAsync(walkSubtree(["r"], visit, options));
  expect(visited.join(" ")).toBe(order);
  expect(steps.map(({ done, known }) => `${done}/${known}`).join(" ")).toBe(progress);
});

/** Returns the children in a tree with 20 of them for each node, and three levels below "". */
function childrenOf(node: string): string[] {
  return node.length === 3 ? [] : Array.from("abcdefghijklmnopqrst", (letter) => node + letter);
}

const recursively = (node: string): string[][] => [
  childrenOf(node),
  ...childrenOf(node).flatMap(recursively),
];

test("a walk in order yields what a recursion would, and reads only so far ahead", async () => {
  let visits = 0;
  const visit = async (node: string) => (visits++, childrenOf(node));
  const lists: (readonly string[])[] = [];
  let aheadMax = 0;
  for await (const list of walkInOrder("", visit)) {
    aheadMax = Math.max(aheadMax, visits - lists.push(list));
  }
  expect(lists).toEqual(recursively(""));
  expect(aheadMax).toBeGreaterThan(250);
  expect(aheadMax).toBeLessThan(3 * 250);
});

test("a failed visit ends a walk in order after all that comes before it", async () => {
  const visit = async (node: string) => {
    if (node === "b") throw new Error("denied");
    return childrenOf(node);
  };
  const lists: (readonly string[])[] = [];
  const walk = async () => {
    for await (const list of walkInOrder("", visit)) lists.push(list);
  };
  await expect(walk()).rejects.toThrow("denied");
  expect(lists).toEqual([childrenOf(""), ...recursively("a")]);
});
