/**
 * Tests of comparing a recovered tree with the digests in its transactions, once its own is valid.
 */
import { expect, test } from "vitest";
import { TreeRecovery } from "../../src/tree/tree-recovery.ts";
import { DataTree, DIGEST_VERSION } from "../../src/tree/index.ts";
import {
  JuteWriter,
  OpCode,
  SnapshotBodyDecoder,
  encodeSnapshotBody,
  openAcl,
  writeTxn,
  type Txn,
} from "../../src/wire/index.ts";

/**
 * Returns a tree with its log. Transaction 1 creates `/n1`, transaction 2 creates `/n2`, and so on.
 */
function history(count: number): { readonly tree: DataTree; readonly log: Buffer[] } {
  const tree = new DataTree();
  const log: Buffer[] = [];
  for (let number = 1; number <= count; number++) {
    const zxid = BigInt(number);
    const header = { clientId: 1n, cxid: number, zxid, timeMs: 0, type: OpCode.create };
    const txn: Txn = {
      type: OpCode.create,
      path: `/n${number}`,
      data: Buffer.alloc(0),
      acl: openAcl,
      ephemeral: false,
      parentCVersion: number,
    };
    tree.apply(header, txn);
    const writer = new JuteWriter();
    writeTxn(writer, header, txn, { version: DIGEST_VERSION, treeDigest: tree.digest });
    log.push(writer.takeCopy());
  }
  return { tree, log };
}

/**
 * Loads a snapshot that was begun at transaction 1, and finished when the tree was at `endZxid`.
 */
function recoverySince1(tree: DataTree, endZxid: bigint): TreeRecovery {
  const recovery = new TreeRecovery();
  const loading = recovery.beginSnapshot();
  const decoder = new SnapshotBodyDecoder(loading.sink);
  for (const chunk of encodeSnapshotBody(tree)) decoder.push(Buffer.from(chunk));
  loading.finish(1n, { zxid: endZxid });
  return recovery;
}

test("the tree digest stays unsettled if the log ends before the snapshot was finished", () => {
  const { tree, log } = history(5);
  const recovery = recoverySince1(tree, 5n);
  for (const payload of log.slice(1, 3)) recovery.replay(payload);
  expect(recovery.mismatchCount).toBe(0);
  expect(recovery.isSettling).toBe(true);
});

test("the tree digest settles without a mismatch once the log reaches the snapshot's end", () => {
  const { tree, log } = history(5);
  const recovery = recoverySince1(tree, 5n);
  for (const payload of log.slice(1)) recovery.replay(payload);
  expect(recovery.mismatchCount).toBe(0);
  expect(recovery.isSettling).toBe(false);
});

test("recovery notices a tree that differs from the logged digests", () => {
  const { log } = history(5);
  const recovery = recoverySince1(history(1).tree, 1n);
  for (const payload of [log[1]!, log[3]!]) recovery.replay(payload);
  expect(recovery.mismatchCount).toBe(1);
});

test.each([0n, 1n])(
  "a leader's snapshot that claims zxid %i is fuzzy until a digest matches",
  (end) => {
    const { tree, log } = history(3);
    const recovery = recoverySince1(tree, end);
    recovery.replay(log[1]!);
    expect(recovery.mayBeFuzzy()).toBe(true);
    recovery.replay(log[2]!);
    expect(recovery.mayBeFuzzy()).toBe(false);
  },
);

test("a failed request does not prove that the log has passed a leader's snapshot", () => {
  const writer = new JuteWriter();
  const header = { clientId: 1n, cxid: 2, zxid: 2n, timeMs: 0, type: OpCode.error };
  writeTxn(writer, header, { type: OpCode.error, err: -101 }, null);
  const [fuzzy, exact] = [recoverySince1(history(3).tree, 0n), recoverySince1(history(1).tree, 1n)];
  const payload = writer.takeCopy();
  for (const recovery of [fuzzy, exact]) recovery.replay(payload);
  expect([fuzzy.mayBeFuzzy(), exact.mayBeFuzzy()]).toEqual([true, false]);
});

test("a gap after an exact snapshot is not taken for fuzziness", () => {
  const recovery = recoverySince1(history(1).tree, 1n);
  recovery.replay(history(3).log[2]!);
  expect([recovery.mismatchCount, recovery.mayBeFuzzy()]).toEqual([1, false]);
});
