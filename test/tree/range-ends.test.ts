/** What is prepared and what is applied agree at the ends of the ranges of counters and versions. */
import { expect, test } from "vitest";
import { statOf } from "../../src/tree/nodes/znode.ts";
import {
  CHILD_COUNTER_MAX,
  CreateMode,
  ErrorCode,
  OpCode,
  counterOf,
  openAcl,
} from "../../src/wire/index.ts";
import { addBusyParent } from "../support/busy-parent.ts";
import {
  LeaderRig,
  copyTree,
  createBody,
  createOp,
  deleteBody,
  multiBody,
  setAclBody,
  setDataBody,
} from "./support/leader-rig.ts";

const sequential = createBody("/log/n-", { flags: CreateMode.persistentSequential });

function rigWith(counter: number, windowMax = 0): LeaderRig {
  const rig = new LeaderRig({ windowMax });
  addBusyParent(rig.tree, "/log", counter);
  return rig;
}

test.each([0, 10])("a counter stays at its end, with %i proposals under way", (windowMax) => {
  const rig = rigWith(CHILD_COUNTER_MAX - 1, windowMax);
  const made = [1, 2, 3].map(() => rig.propose(OpCode.create, sequential).txn);
  expect(made).toMatchObject([
    { path: "/log/n-2147483646" },
    { path: "/log/n-2147483647" },
    { err: ErrorCode.nodeExists },
  ]);
  rig.propose(OpCode.create, createBody("/log/plain"));
  rig.propose(OpCode.delete, deleteBody("/log/old"));
  rig.propose(OpCode.multi, multiBody([createOp("/log/a"), createOp("/log/b")]));
  rig.propose(OpCode.setData, setDataBody("/log", "x"));
  rig.applyAll();
  expect(rig.mismatches).toEqual([]);
  const stat = statOf(rig.tree.getNode("/log")!);
  expect([counterOf(stat), stat.numChildren]).toEqual([CHILD_COUNTER_MAX, 5]);
});

test("versions of data and ACLs wrap around, and pass over -1", () => {
  const rig = rigWith(1, 10);
  const versionsAfter = (version: number): number[] => {
    const header = { clientId: 1n, cxid: 0, zxid: 1n, timeMs: 0, type: OpCode.setData };
    rig.tree.apply(header, { type: OpCode.setData, path: "/log", data: null, version });
    rig.tree.apply(header, { type: OpCode.setACL, path: "/log", acl: openAcl, version });
    rig.propose(OpCode.setData, setDataBody("/log", "x", version));
    rig.propose(OpCode.setACL, setAclBody("/log", openAcl, version));
    rig.applyAll();
    const node = rig.tree.getNode("/log")!;
    return [node.version, node.aversion];
  };
  expect(versionsAfter(2 ** 31 - 1)).toEqual([-(2 ** 31), -(2 ** 31)]);
  expect(versionsAfter(-2)).toEqual([0, 0]);
  expect(rig.mismatches).toEqual([]);
});

test("a tree lists its busy parents, also after a snapshot, until they are made anew", () => {
  const rig = rigWith(2 ** 24 - 1);
  expect(rig.tree.busyParents).toEqual([]);
  rig.run(OpCode.create, createBody("/log/next"));
  addBusyParent(rig.tree, "/größer", 2 ** 30);
  const both = [
    { path: "/größer", counter: 2 ** 30 },
    { path: "/log", counter: 2 ** 24 },
  ];
  expect(rig.tree.busyParents).toEqual(both);
  expect(copyTree(rig.tree).busyParents).toEqual(both);
  for (const path of ["/log/next", "/log/old", "/log"]) rig.run(OpCode.delete, deleteBody(path));
  rig.run(OpCode.create, createBody("/log"));
  expect(rig.tree.busyParents).toEqual(both.slice(0, 1));
});
