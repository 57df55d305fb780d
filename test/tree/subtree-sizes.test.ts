import { expect, test, vi } from "vitest";
import { finishSteps, randomInt, seededRandom, type Steps } from "../../src/base/index.ts";
import { DataTree } from "../../src/tree/index.ts";
import { OpCode, makeZxid, openAcl, type Txn } from "../../src/wire/index.ts";

const TOPS = ["/a", "/b"];
const NODES_EACH = 1500;

function setUp() {
  const tree = new DataTree();
  let counter = 0;
  const apply = (txn: Txn): void => {
    const zxid = makeZxid(1, ++counter);
    tree.apply({ clientId: 1n, cxid: 0, zxid, timeMs: 1, type: txn.type }, txn);
  };
  const create = (path: string): void => {
    const ephemeral = path.endsWith("7");
    const fields = { data: Buffer.from("abc"), acl: openAcl, parentCVersion: -1, ephemeral };
    apply({ ...fields, type: OpCode.create, path });
  };
  for (const top of [...TOPS, "/small"]) create(top);
  for (let at = 0; at < NODES_EACH; at++) for (const top of TOPS) create(`${top}/é${at}`);
  const walked = (top: string) => {
    const nodes = [...tree.table.walk(top)];
    const sizes = nodes.map(({ path, dataLength }) => Buffer.byteLength(path) + dataLength);
    const owned = nodes.map(({ path, hasOwner }) => (hasOwner ? 128 + path.length : 0));
    const sum = (all: number[]) => all.reduce((total, bytes) => total + bytes, 0);
    return { count: nodes.length, bytes: sum(sizes), ownedBytes: sum(owned) };
  };
  const jobs: Steps[] = [];
  const startServing = () => (tree.quotas.sizes.runSteps = (steps) => jobs.push(steps));
  return { tree, apply, create, walked, jobs, startServing };
}

test("a loaded tree, and a small subtree of a running server, are counted at once", () => {
  const { tree, walked, jobs, startServing } = setUp();
  expect(tree.quotas.sizeOf("/a")).toEqual(walked("/a"));
  startServing();
  expect([tree.quotas.sizeOf("/small"), jobs]).toEqual([walked("/small"), []]);
});

test("large subtrees share one scan, which reads few nodes in a step", () => {
  const { tree, walked, jobs, startServing } = setUp();
  startServing();
  const pathOf = vi.spyOn(tree.table.memory, "pathOf");
  for (const top of TOPS) tree.quotas.sizeOf(top);
  expect(pathOf.mock.calls.length).toBeLessThanOrEqual(TOPS.length * 1001);
  expect(jobs).toHaveLength(1);
  pathOf.mockClear();
  let read = 0;
  while (jobs[0]!.next().done !== true) {
    expect(pathOf.mock.calls.length - read).toBeLessThanOrEqual(32);
    read = pathOf.mock.calls.length;
  }
  expect(read).toBe(tree.table.size);
  expect(TOPS.map((top) => tree.quotas.sizeOf(top))).toEqual(TOPS.map(walked));
});

test.for([1, 2, 3])("a count in steps is never too high, and ends exact (seed %i)", (seed) => {
  const { tree, apply, create, walked, jobs, startServing } = setUp();
  const random = seededRandom(seed);
  const change = (): void => {
    const path = `${TOPS[randomInt(random, 0, TOPS.length)]}/é${randomInt(random, 0, 2 * NODES_EACH)}`;
    const data = Buffer.alloc(randomInt(random, 0, 50));
    if (tree.getNode(path) === undefined) create(path);
    else if (data.length % 2 === 0) apply({ type: OpCode.delete, path });
    else apply({ type: OpCode.setData, path, data, version: 1 });
  };
  startServing();
  tree.quotas.sizeOf("/a");
  for (let step = 0; jobs[0]!.next().done !== true; step++) {
    // This one comes too late for the first scan.
    if (step === 20) tree.quotas.sizeOf("/b");
    for (let count = 0; count < 20; count++) change();
    if (step % 40 !== 0) continue;
    expect(tree.quotas.sizeOf("/a").bytes).toBeLessThanOrEqual(walked("/a").bytes);
  }
  for (let count = 0; count < 5000; count++) change();
  expect(TOPS.map((top) => tree.quotas.sizeOf(top))).toEqual(TOPS.map(walked));
  expect(jobs).toHaveLength(1);
});

test("a subtree that is asked for after a scan gets another", () => {
  const { tree, walked, jobs, startServing } = setUp();
  startServing();
  for (const [at, top] of TOPS.entries()) {
    tree.quotas.sizeOf(top);
    finishSteps(jobs[at]!);
    expect(tree.quotas.sizeOf(top)).toEqual(walked(top));
  }
});
