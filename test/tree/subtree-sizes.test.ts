/** The sizes that the tree keeps of all subtrees, compared with a walk. */
import { expect, test, vi } from "vitest";
import { randomInt, seededRandom } from "../../src/base/index.ts";
import { DataTree } from "../../src/tree/index.ts";
import { OpCode, makeZxid, openAcl, type Txn } from "../../src/wire/index.ts";
import { copyTree } from "./support/leader-rig.ts";

function apply(tree: DataTree, txn: Txn): void {
  const zxid = makeZxid(1, Number(tree.lastProcessedZxid & 0xffff_ffffn) + 1);
  tree.apply({ clientId: 1n, cxid: 0, zxid, timeMs: 1, type: txn.type }, txn);
}

function create(tree: DataTree, path: string, data: Buffer | null = null, ephemeral = false): void {
  apply(tree, { type: OpCode.create, path, data, acl: openAcl, parentCVersion: -1, ephemeral });
}

function expectExact(tree: DataTree): void {
  for (const top of tree.table.walk("/")) {
    const size = { count: 0, pathBytes: 0, dataBytes: 0, ownedBytes: 0 };
    for (const { path, dataLength, hasOwner } of tree.table.walk(top.path)) {
      size.count += 1;
      size.pathBytes += Buffer.byteLength(path);
      size.dataBytes += dataLength;
      if (hasOwner) size.ownedBytes += 128 + path.length;
    }
    expect(tree.table.sizeOf(top.path), top.path).toEqual(size);
    expect(tree.descendantCount(top.path)).toBe(size.count - 1);
  }
}

test.for([1, 2, 3])("stay exact through changes, replays and snapshots (seed %i)", (seed) => {
  const random = seededRandom(seed);
  const pick = (count: number): number => randomInt(random, 0, count);
  let tree = new DataTree();
  // The server itself rewrites the data of this quota's stats.
  for (const name of ["", "/zookeeper_limits", "/zookeeper_stats"])
    create(tree, `/zookeeper/quota/a${name}`);
  let nodeCountMax = 0;
  for (let step = 0; step < 2000; step++) {
    const path = Array.from({ length: 1 + pick(5) }, () => `/${"aü"[pick(2)]!}`).join("");
    const data = pick(5) === 0 ? null : Buffer.alloc(pick(300));
    // As in a replay, the node may exist, lack a parent, or be deleted with its children.
    const kind = pick(120);
    if (kind < 70) create(tree, path, data, kind < 10);
    else if (kind < 109) apply(tree, { type: OpCode.setData, path, data, version: 1 });
    else if (kind < 119) apply(tree, { type: OpCode.delete, path });
    else apply(tree, { type: OpCode.closeSession, paths: [] });
    nodeCountMax = Math.max(nodeCountMax, tree.nodeCount);
    if (pick(300) === 0) tree = copyTree(tree);
    if (pick(30) === 0) expectExact(tree);
  }
  expect(nodeCountMax).toBeGreaterThan(20);
});

test("a missing subtree is empty", () => {
  expect(new DataTree().usageOf("/none")).toEqual({ count: 0, bytes: 0, ownedBytes: 0 });
});

test("bytes are exact beyond 32 bits", () => {
  const tree = new DataTree();
  for (const path of ["/a", "/a/b"]) create(tree, path);
  tree.table.sizes.countGrowth(tree.getNode("/a/b")!.row, 2 ** 40 + 1);
  expect(tree.table.sizeOf("/a").dataBytes).toBe(2 ** 40 + 1);
});

test("are read without a walk", () => {
  const tree = new DataTree();
  create(tree, "/a");
  for (let index = 0; index < 1000; index++) create(tree, `/a/${index}`);
  const reads = vi.spyOn(tree.table.memory, "get");
  expect(tree.descendantCount("/a")).toBe(1000);
  expect(reads.mock.calls.length).toBeLessThan(20);
});

test("ancestors are visited once for many siblings, and not for data of the same length", () => {
  const tree = new DataTree();
  const paths = ["/a", "/b", "/a/1", "/b/1"];
  for (const path of paths) create(tree, path, Buffer.from("x"));
  const visits = vi.spyOn(tree.table.memory, "addSize");
  for (const path of paths)
    apply(tree, { type: OpCode.setData, path, data: Buffer.from("y"), version: 1 });
  for (let index = 2; index < 100; index++) create(tree, `/a/${index}`);
  expect(visits).toHaveBeenCalledTimes(1);
});
