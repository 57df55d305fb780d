import { expect, test } from "vitest";
import { walkSubtree, type WalkOptions } from "../../src/client/walk-subtree.ts";

const CHILDREN: Record<string, string[]> = { r: ["a", "b"], a: ["a1", "a2", "a3"], b: ["b1"] };

test.each<[WalkOptions, string, string]>([
  [{}, "r a b a1 a2 a3 b1", "1/3 3/7 7/7"],
  [{ order: "depthFirst", batchMax: 1 }, "r a a1 a2 a3 b b1", "1/3 2/6 3/6 4/6 5/6 6/7 7/7"],
  [{ order: "roundRobin", batchMax: 2 }, "r a b a1 b1 a2 a3", "1/3 3/7 5/7 7/7"],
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
