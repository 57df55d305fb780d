/**
 * Prepares the tree of the past for an ensemble that begins with it:
 * - It ends all sessions with their ephemeral nodes. No client keeps a session of before, and with
 *   it a cache or a lock that the servers do not know.
 * - It begins a new epoch, so that clients accept servers that have less than they saw.
 * - It raises the counters of sequential nodes above all numbers that were ever given out.
 * - It leaves a mark: `/zookeeper` gets a new `mzxid` and `mtime`, which no client's write gives it
 *   in practice. Whoever reads a later snapshot sees by them which restore the history began with.
 */
import { CHILD_COUNTER_MAX, type DataTree } from "../../tree/index.ts";
import {
  parentPath,
  decodeTxn,
  effectiveParts,
  makeZxid,
  openAcl,
  OpCode,
  type Txn,
} from "../../wire/index.ts";
import { MARK_PATH } from "../moments/restored-folder.ts";

/** Name of the nodes that exist only to raise a counter. */
const COUNTER_NAME = ".ensemble-restore";

/**
 * @param epoch above all epochs that a client may have seen.
 * @param counters the highest counters after the moment of the tree, by path.
 * @param nowMs the time of the restore.
 */
export function settleTree(
  tree: DataTree,
  epoch: number,
  counters: ReadonlyMap<string, number>,
  nowMs: number,
): void {
  settleTreeAt(tree, makeZxid(epoch, 1), counters, nowMs);
}

/** Does the same, with `zxid` for all changes. */
export function settleTreeAt(
  tree: DataTree,
  zxid: bigint,
  counters: ReadonlyMap<string, number>,
  nowMs: number,
): void {
  const apply = (clientId: bigint, txn: Txn): void => {
    tree.apply({ clientId, cxid: 0, zxid, timeMs: nowMs, type: txn.type }, txn);
  };
  const sessions = new Set([...tree.globalSessions.keys(), ...tree.ephemeralOwners()]);
  for (const id of sessions) {
    apply(id, { type: OpCode.closeSession, paths: tree.ephemeralsOf(id) });
  }
  for (const [path, parentCVersion] of counters) {
    if (raiseOf(tree, path, parentCVersion) === 0) continue;
    const child = `${path === "/" ? "" : path}/${COUNTER_NAME}`;
    const node = { path: child, data: null, acl: openAcl, ephemeral: false, parentCVersion };
    apply(0n, { type: OpCode.create, ...node });
    apply(0n, { type: OpCode.delete, path: child });
  }
  const { data = null, version = 0 } = tree.getNode(MARK_PATH) ?? {};
  // A copy, because the node's data is a view of memory that the change may reuse.
  apply(0n, { type: OpCode.setData, path: MARK_PATH, data: data && Buffer.from(data), version });
}

/** Returns by how much `settleTree` would raise all counters together. */
export function raiseSumOf(tree: DataTree, counters: ReadonlyMap<string, number>): number {
  let sum = 0;
  for (const [path, counter] of counters) sum += raiseOf(tree, path, counter);
  return sum;
}

/** Adds `margin` to each counter that `settleTree` would raise, unless it is near its end. */
export function addMargin(tree: DataTree, counters: Map<string, number>, margin: number): void {
  for (const [path, counter] of counters) {
    const hasRoom = counter + 2 * margin < CHILD_COUNTER_MAX;
    if (hasRoom && raiseOf(tree, path, counter) > 0) counters.set(path, counter + margin);
  }
}

function raiseOf(tree: DataTree, path: string, counter: number): number {
  return Math.max(0, counter - (tree.getNode(path)?.cversion ?? counter));
}

/** Notes the counters that a later transaction has given out. */
export function noteCounters(counters: Map<string, number>, payload: Buffer): void {
  for (const part of effectiveParts(decodeTxn(payload).txn)) {
    if (!("parentCVersion" in part)) continue;
    const parent = parentPath(part.path);
    counters.set(parent, Math.max(counters.get(parent) ?? 0, part.parentCVersion));
  }
}
