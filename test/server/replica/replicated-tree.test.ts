/** A running server compares its tree with the digest in each transaction. */
import { expect, test } from "vitest";
import { nullLogger as logger } from "../../../src/base/index.ts";
import { ServerMetrics } from "../../../src/server/metrics/index.ts";
import { ReplicatedTree } from "../../../src/server/replica/replicated-tree.ts";
import { DataTree } from "../../../src/tree/index.ts";
import { OpCode, writeTxn } from "../../../src/wire/index.ts";
import { LeaderRig, bodyOf, createBody } from "../../tree/support/leader-rig.ts";

test("a replica that has missed a transaction notices at the next one", () => {
  const leader = new LeaderRig();
  const treeListener = { changed: () => undefined };
  const replica = new ReplicatedTree(
    { tree: new DataTree(), isSettling: false },
    { prepare: { skipAcl: false }, treeListener, logger, metrics: new ServerMetrics(0) },
  );
  for (const path of ["/first", "/missed", "/last"]) {
    expect(replica.mismatchSince).toBeFalsy();
    const { header, txn, digest } = leader.run(OpCode.create, createBody(path)).prepared;
    const bytes = bodyOf((out) => writeTxn(out, header, txn, digest));
    if (path !== "/missed") replica.apply(bytes, 0, bytes.length, { waitingFor: () => undefined });
  }
  expect(replica.mismatchSince).toBe(leader.zxid);
});
