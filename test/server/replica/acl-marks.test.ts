import { expect, test } from "vitest";
import { aclMarksOf, restoreAclHistory } from "../../../src/server/replica/acl-marks.ts";
import type { RecoveredState } from "../../../src/storage/index.ts";
import { DataTree } from "../../../src/tree/index.ts";

test("an encrypted disk records no hashes, and its ACL history begins after the last change", () => {
  const tree = new DataTree();
  tree.formerAcls.summarise("/a", [{ perms: 31, id: { scheme: "digest", id: "a:b" } }], 7n);
  expect(aclMarksOf(tree, false).length).toBeGreaterThan(2);
  expect(aclMarksOf(tree, true).slice(1)).toEqual([7n]);
});

test("a former ACL keeps its subtree over a restart", () => {
  const before = new DataTree();
  before.formerAcls.summarise("/teams/eu/shop", null, 7n);
  const tree = new DataTree();
  tree.formerAcls.knownFromZxid = 9n;
  const aclMarks: readonly bigint[] = aclMarksOf(before, false);
  restoreAclHistory(tree, { snapshotZxid: 9n, aclMarks } as RecoveredState);
  const missed = (path: string, zxid = 6n) => tree.formerAcls.missedFrom(path, zxid).length;
  expect(["/teams", "/teams/eu/shop/a", "/teams/eu/bank"].map((path) => missed(path))).toEqual([
    1, 1, 0,
  ]);
  expect(missed("/teams/eu/shop", 7n)).toBe(0);
});
