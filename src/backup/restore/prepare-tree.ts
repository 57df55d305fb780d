/**
 * Prepares a restored tree as the initial state of an ensemble:
 * - It ends all sessions with their ephemeral nodes. No client keeps a session of before, and with
 *   it a cache or a lock that the servers do not know.
 * - It begins a new epoch, so that clients accept servers that have less than they saw.
 * - It raises the counters of sequential nodes above all numbers that were ever given out.
 * - It removes the members of the source.
 * - It leaves a mark: `/zookeeper` gets a new `mzxid`, which no client's write gives it in
 *   practice. Whoever reads a later snapshot sees by it which restore the history began with.
 */
import type { DataTree } from "../../tree/index.ts";
import {
  CHILD_COUNTER_MAX,
  MARK_PATH,
  OpCode,
  decodeTxn,
  effectiveParts,
  openAcl,
  parentPath,
  type Txn,
} from "../../wire/index.ts";
import { clearMembers, lastMtimeOf } from "../point-in-time/rebuilt-tree.ts";

/** Name of the nodes that exist only to raise a counter. */
const COUNTER_NAME = ".ensemble-restore";

/** A counter of sequential nodes that is above the tree's. */
export interface Raise {
  readonly path: string;
  readonly counter: number;
  readonly by: number;
}

/** @param zxid for all changes. The result depends on nothing but the arguments. */
export function prepareTree(tree: DataTree, zxid: bigint, raises: readonly Raise[]): void {
  // Derived from the tree, because sources may disagree on a recovery point's timestamp.
  const timeMs = lastMtimeOf(tree);
  const apply = (clientId: bigint, txn: Txn): void => {
    tree.apply({ clientId, cxid: 0, zxid, timeMs, type: txn.type }, txn);
  };
  const sessions = new Set([...tree.globalSessions.keys(), ...tree.ephemeralOwners()]);
  for (const id of sessions) {
    apply(id, { type: OpCode.closeSession, paths: tree.ephemeralsOf(id) });
  }
  for (const { path, counter: parentCVersion } of raises) {
    const child = `${path === "/" ? "" : path}/${COUNTER_NAME}`;
    const node = { path: child, data: null, acl: openAcl, ephemeral: false, parentCVersion };
    apply(0n, { type: OpCode.create, ...node });
    apply(0n, { type: OpCode.delete, path: child });
  }
  clearMembers(tree);
  const { data = null, version = 0 } = tree.getNode(MARK_PATH) ?? {};
  // A copy, because the node's data is a view of memory that the change may reuse.
  apply(0n, { type: OpCode.setData, path: MARK_PATH, data: data && Buffer.from(data), version });
}

/** Returns those of the counters that are above the tree's, in order of path. */
export function findRaises(tree: DataTree, counters: ReadonlyMap<string, number>): Raise[] {
  const raises: Raise[] = [];
  for (const [path, counter] of counters) {
    const by = counter - (tree.getNode(path)?.cversion ?? counter);
    if (by > 0) raises.push({ path, counter, by });
  }
  return raises.sort((left, right) => (left.path < right.path ? -1 : 1));
}

/** Adds `margin` to each counter, unless it is close to overflow. */
export function withMargin(raises: readonly Raise[], margin: number): Raise[] {
  return raises.map(({ path, counter, by }) => {
    const added = counter + 2 * margin < CHILD_COUNTER_MAX ? margin : 0;
    return { path, counter: counter + added, by: by + added };
  });
}

/** Notes the counters that a later transaction has given out below nodes of `tree`. */
export function noteCounters(tree: DataTree, counters: Map<string, number>, payload: Buffer): void {
  for (const part of effectiveParts(decodeTxn(payload).txn)) {
    if (!("parentCVersion" in part)) continue;
    const parent = parentPath(part.path);
    if (tree.getNode(parent) === undefined) continue;
    counters.set(parent, Math.max(counters.get(parent) ?? 0, part.parentCVersion));
  }
}
