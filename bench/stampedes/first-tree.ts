/** Trees that servers start with, because opening a million sessions takes too long. */
import { DataTree } from "../../src/tree/index.ts";
import { OpCode, makeZxid, openAcl, type Txn } from "../../src/wire/index.ts";

/** The parent of all nodes that a stampede removes. */
export const HERD = "/herd";

/** A parent of very many nodes that stay. */
export const WIDE = "/wide";

const node = { data: null, acl: openAcl, parentCVersion: -1 } as const;

function apply(tree: DataTree, clientId: bigint, txn: Txn): void {
  tree.apply({ clientId, cxid: 0, zxid: makeZxid(1, 1), timeMs: 1, type: txn.type }, txn);
}

/** Returns a tree with sessions that have no clients, and with their ephemeral nodes. */
export function treeWithSessions(count: number, nodesEach: number, timeoutMs: number): DataTree {
  const tree = new DataTree();
  apply(tree, 0n, { ...node, type: OpCode.create, path: HERD, ephemeral: false });
  for (let id = 1n; id <= count; id++) {
    apply(tree, id, { type: OpCode.createSession, timeoutMs });
    for (let index = 0; index < nodesEach; index++) {
      const path = `${HERD}/${id}-${index}`;
      apply(tree, id, { ...node, type: OpCode.create, path, ephemeral: true });
    }
  }
  return tree;
}

/** Returns a tree with containers that are old, and never had a child. */
export function treeWithContainers(count: number): DataTree {
  const tree = treeWithSessions(0, 0, 0);
  for (let index = 0; index < count; index++) {
    apply(tree, 0n, { ...node, type: OpCode.createContainer, path: `${HERD}/${index}` });
  }
  return tree;
}

/**
 * Returns a tree with as many sessions as `count`, each with an ephemeral node below `HERD`. It has
 * ten times as many nodes below `WIDE`, and a quota for every twentieth session.
 */
export function treeWithEverything(count: number, timeoutMs: number): DataTree {
  const tree = treeWithSessions(count, 1, timeoutMs);
  const create = (path: string, data: Buffer | null = null): void =>
    apply(tree, 0n, { ...node, type: OpCode.create, path, data, ephemeral: false });
  create(WIDE);
  for (let index = 0; index < 10 * count; index++) create(`${WIDE}/${index}`);
  for (let index = 0; index < count / 20; index++) {
    create(`/zookeeper/quota/app-${index}`);
    create(`/zookeeper/quota/app-${index}/zookeeper_limits`, Buffer.from("count=9,bytes=999"));
    create(`/zookeeper/quota/app-${index}/zookeeper_stats`, Buffer.from("count=0,bytes=0"));
  }
  return tree;
}
