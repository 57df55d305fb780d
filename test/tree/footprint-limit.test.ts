/** The leader's limit on the memory of the data, and the search for what takes it. */
import { expect, test } from "vitest";
import { findLargestSubtrees, type DataTree, type Subtree } from "../../src/tree/index.ts";
import { CreateMode, ErrorCode, OpCode, openAcl, type MultiOp } from "../../src/wire/index.ts";
import {
  LeaderRig,
  copyTree,
  createBody,
  createOp,
  deleteBody,
  multiBody,
  noBody,
  setAclBody,
  setDataBody,
} from "./support/leader-rig.ts";

const { ok, quotaExceeded } = ErrorCode;
const text = (length: number): string => "x".repeat(length);
const aclOf = (id: string) => [...openAcl, { perms: 1, id: { scheme: "digest", id: `${id}:x` } }];
const deleteOp = (path: string): MultiOp => ({
  type: OpCode.delete,
  request: { path, version: -1 },
});

/** Returns a leader with the nodes `/big` and `/small`, and room for so many more bytes. */
function rigWithRoom(bytes: number, windowMax = 0) {
  const refusals: string[] = [];
  const memory = { footprintBytesMax: Infinity, refused: (path: string) => refusals.push(path) };
  const rig = new LeaderRig({ memory, windowMax });
  rig.run(OpCode.create, createBody("/big", { data: text(100_000) }));
  rig.run(OpCode.create, createBody("/small", { data: "99" }));
  memory.footprintBytesMax = rig.tree.footprintBytes + bytes;
  return { rig, memory, refusals };
}

test("proposals under way count, and a proposed deletion makes room at once", () => {
  const { rig, memory, refusals } = rigWithRoom(2500, 100);
  const create = (path: string) =>
    rig.propose(OpCode.create, createBody(path, { data: text(1000) })).txn.type;
  expect(["/a", "/b", "/c"].map(create)).toEqual([OpCode.create, OpCode.create, OpCode.error]);
  rig.propose(OpCode.delete, deleteBody("/a"));
  expect(["/d", "/e"].map(create)).toEqual([OpCode.create, OpCode.error]);
  rig.applyAll();
  expect(create("/f")).toBe(OpCode.error);
  expect(refusals).toEqual(["/c", "/e", "/f"]);
  expect(rig.tree.footprintBytes).toBeLessThanOrEqual(memory.footprintBytesMax);
  expect(rig.mismatches).toEqual([]);
});

test("what does not grow the data goes on far above the limit, and other errors come first", () => {
  const { rig } = rigWithRoom(-90_000);
  expect(rig.code(OpCode.setData, setDataBody("/big", text(100_001)))).toBe(quotaExceeded);
  expect(rig.code(OpCode.setData, setDataBody("/big", text(100_000)))).toBe(ok);
  expect(rig.code(OpCode.setData, setDataBody("/big", text(99_000)))).toBe(ok);
  expect(rig.code(OpCode.setACL, setAclBody("/big", aclOf("bob")))).toBe(quotaExceeded);
  expect(rig.code(OpCode.setACL, setAclBody("/big", openAcl))).toBe(ok);
  expect(rig.code(OpCode.create, createBody("/big"))).toBe(ErrorCode.nodeExists);
  expect(rig.code(OpCode.setData, setDataBody("/small", "100", 7))).toBe(ErrorCode.badVersion);
  expect(rig.code(OpCode.delete, deleteBody("/small"))).toBe(ok);
});

test("the memory that values have freed is room for values of any length", () => {
  const { rig } = rigWithRoom(4_100_000);
  const fill = (length: number): string[] => {
    const paths: string[] = [];
    const data = text(length);
    while (rig.code(OpCode.create, createBody(`/n${paths.length}`, { data })) === ok) {
      paths.push(`/n${paths.length}`);
    }
    for (const path of paths) rig.run(OpCode.delete, deleteBody(path));
    return paths;
  };
  const lengths = [500_000, 500_000, 20_000, 20_000, 500_000];
  expect(lengths.map((length) => fill(length).length)).toEqual([8, 8, 203, 203, 8]);
});

test("a multi counts as a whole, and a refused one leaves nothing behind", () => {
  const { rig } = rigWithRoom(0, 100);
  const codes = (...ops: MultiOp[]) =>
    rig
      .run(OpCode.multi, multiBody(ops))
      .result.results?.map((one) => ("err" in one ? one.err : ok));
  const tooMuch = [deleteOp("/big"), createOp("/a", text(60_000)), createOp("/b", text(60_000))];
  expect(codes(...tooMuch)).toEqual([ok, quotaExceeded, ErrorCode.runtimeInconsistency]);
  rig.propose(OpCode.multi, multiBody([deleteOp("/big"), deleteOp("/missing")]));
  expect(rig.code(OpCode.create, createBody("/a"))).toBe(quotaExceeded);
  expect(codes(createOp("/new", text(100_000)), deleteOp("/big"))).toEqual([ok, ok]);
  expect(rig.mismatches).toEqual([]);
});

test.each([0, 100])(
  "the row of a deleted node is room only for a node, with %i under way",
  (windowMax) => {
    const { rig } = rigWithRoom(0, windowMax);
    rig.propose(OpCode.delete, deleteBody("/small"));
    const grow = rig.propose(OpCode.setData, setDataBody("/big", text(100_100)));
    expect(grow.txn).toMatchObject({ err: quotaExceeded });
    expect(rig.code(OpCode.create, createBody("/other", { data: "99" }))).toBe(ok);
  },
);

test("locks and counters go on in a reserve, which has an end too", () => {
  const { rig, memory } = rigWithRoom(0);
  const lock = (data = "") =>
    rig.code(OpCode.create, createBody("/l/", { data, flags: CreateMode.ephemeralSequential }));
  expect(rig.code(OpCode.create, createBody("/l"))).toBe(quotaExceeded);
  const container = createBody("/l", { flags: CreateMode.container });
  expect(rig.code(OpCode.createContainer, container)).toBe(ok);
  expect(rig.code(OpCode.setData, setDataBody("/small", "100"))).toBe(ok);
  expect([lock(text(1025)), lock(text(1024))]).toEqual([quotaExceeded, ok]);
  expect(Array.from({ length: 20 }, () => lock())).toContain(quotaExceeded);
  expect(rig.tree.footprintBytes).toBeLessThanOrEqual((memory.footprintBytesMax * 33) / 32);
  rig.run(OpCode.closeSession, noBody);
  expect(lock()).toBe(ok);
});

test("sessions and watches take room from data, but not from locks", () => {
  const { rig, memory } = rigWithRoom(5000);
  Object.assign(memory, { clientBytes: 1_000_000 });
  expect(rig.code(OpCode.create, createBody("/a"))).toBe(quotaExceeded);
  expect(rig.code(OpCode.create, createBody("/l", { flags: CreateMode.ephemeral }))).toBe(ok);
});

test("the footprint is the same after a snapshot, and falls back when nodes go", () => {
  const rig = new LeaderRig();
  const emptyBytes = rig.tree.footprintBytes;
  rig.run(OpCode.create, createBody("/größe", { data: text(10), acl: aclOf(text(5000)) }));
  expect(rig.tree.footprintBytes).toBeGreaterThan(emptyBytes + 10_000);
  rig.run(OpCode.create, createBody("/own", { flags: CreateMode.ephemeral }));
  rig.run(OpCode.setACL, setAclBody("/own", aclOf("bob")));
  expect(copyTree(rig.tree).footprintBytes).toBe(rig.tree.footprintBytes);
  rig.run(OpCode.delete, deleteBody("/größe"));
  rig.run(OpCode.closeSession, noBody);
  expect(rig.tree.footprintBytes).toBe(emptyBytes + 2 * 128);
});

function search(tree: DataTree, between: () => void = () => undefined): Subtree[] {
  const steps = findLargestSubtrees(tree);
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    between();
  }
}

test("the largest subtrees are named by the deepest node that has nearly all of them", () => {
  const rig = new LeaderRig();
  const sizes = {
    ...{ "/app": 0, "/app/conf": 10, "/app/jobs": 0, "/app/jobs/1": 40_000, "/app/jobs/2": 40_000 },
    ...{ "/blob": 30_000, "/two": 0, "/two/a": 9000, "/two/b": 9000, "/tiny": 1 },
  };
  for (const [path, length] of Object.entries(sizes)) {
    rig.run(OpCode.create, createBody(path, { data: text(length) }));
  }
  expect(search(rig.tree)).toEqual([
    { path: "/app/jobs", bytes: 80_000 + 3 * 152 + 31, nodes: 3 },
    { path: "/blob", bytes: 30_000 + 152 + 5, nodes: 1 },
    { path: "/two", bytes: 18_000 + 3 * 152 + 16, nodes: 3 },
  ]);
});

test("the search ends although its nodes are deleted between two steps", () => {
  const rig = new LeaderRig();
  const paths = ["/many", ...Array.from({ length: 5000 }, (_, index) => `/many/${index}`)];
  for (const path of paths) rig.run(OpCode.create, createBody(path));
  const [first] = search(rig.tree, () => {
    for (const path of paths.toReversed()) rig.run(OpCode.delete, deleteBody(path));
  });
  expect(first?.path).toBe("/many");
  expect(first?.nodes).toBeLessThan(5000);
});

/** Returns a leader whose heap has room for so many more bytes. */
function rigWithHeap(bytes: number, windowMax = 0) {
  const { rig, memory } = rigWithRoom(Infinity, windowMax);
  const heapBytesMax = rig.tree.heapBytes + bytes;
  return { rig, memory: Object.assign(memory, { heapBytesMax, clientBytes: 0 }) };
}

const containerAt = (path: string) =>
  [OpCode.createContainer, createBody(path, { flags: CreateMode.container })] as const;

test.each([
  ["x", 9],
  ["ж", 4],
])("the heap holds the paths of containers with %s, also those under way", (letter, count) => {
  const { rig } = rigWithHeap(100_000, 100);
  const pathOf = (at: number) => `/${letter}${at}`.padEnd(10_500, "x");
  const create = (at: number) => rig.propose(...containerAt(pathOf(at))).txn.type !== OpCode.error;
  expect(Array.from({ length: 20 }, (_, at) => create(at)).filter(Boolean)).toHaveLength(count);
  rig.propose(OpCode.delete, deleteBody(pathOf(0)));
  expect([create(20), create(21)]).toEqual([true, false]);
  expect(rig.code(OpCode.create, createBody(pathOf(22), { data: text(200_000) }))).toBe(ok);
  expect(copyTree(rig.tree).heapBytes).toBe(rig.tree.heapBytes);
});

test("a full heap refuses new ACLs and quotas, but no ACL that a node has", () => {
  const { rig, memory } = rigWithHeap(Infinity);
  const create = (path: string, user?: string) =>
    rig.code(OpCode.create, createBody(path, user === undefined ? {} : { acl: aclOf(user) }));
  const emptyBytes = rig.tree.heapBytes;
  const paths = ["/a", "/zookeeper/quota/a", "/zookeeper/quota/a/zookeeper_limits"];
  for (const path of paths) create(path, "bob");
  expect(rig.tree.heapEntries).toBe(3);
  memory.heapBytesMax = rig.tree.heapBytes;
  expect([create("/b", "bob"), create("/c", "eve")]).toEqual([ok, quotaExceeded]);
  expect(rig.code(OpCode.setACL, setAclBody("/b", aclOf("eve")))).toBe(quotaExceeded);
  expect(create("/zookeeper/quota/b")).toBe(quotaExceeded);
  for (const path of ["/b", ...paths.reverse()]) rig.run(OpCode.delete, deleteBody(path));
  expect(rig.tree.heapBytes).toBe(emptyBytes);
});

test("locks go on whatever the busiest voter's clients take, until the reserve is used", () => {
  const { rig, memory } = rigWithHeap(100_000);
  const lock = () =>
    rig.code(OpCode.create, createBody("/l", { flags: CreateMode.ephemeralSequential }));
  memory.clientBytes = 10_000_000;
  expect([lock(), rig.code(...containerAt("/c"))]).toEqual([ok, ok]);
  expect(rig.code(...containerAt("/".padEnd(5000, "x")))).toBe(quotaExceeded);
  memory.heapBytesMax = rig.tree.heapBytes;
  expect(lock()).toBe(quotaExceeded);
});

test.each(["footprintBytes", "heapBytes"] as const)(
  "locks end where a voter's clients begin: %s",
  (kind) => {
    const { rig, memory } = rigWithHeap(100_000);
    const lock = (path: string) =>
      rig.code(OpCode.create, createBody(path, { flags: CreateMode.ephemeral }));
    memory.footprintBytesMax = 2 ** 30;
    expect(lock("/a")).toBe(ok);
    const treeBytesMax = { footprintBytes: Infinity, heapBytes: Infinity, [kind]: rig.tree[kind] };
    Object.assign(memory, { treeBytesMax });
    expect([lock("/b"), rig.code(OpCode.delete, deleteBody("/a")), lock("/b")]).toEqual([
      quotaExceeded,
      ok,
      ok,
    ]);
  },
);

test("the entries on the heap end before V8's tables do, however large the heap is", () => {
  const { rig } = rigWithHeap(2 ** 40);
  Object.defineProperty(rig.tree, "heapEntries", { value: 2 ** 23 - 1 });
  expect(rig.code(...containerAt("/c"))).toBe(quotaExceeded);
  expect(rig.code(OpCode.create, createBody("/c"))).toBe(ok);
});
