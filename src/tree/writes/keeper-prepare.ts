/**
 * Prepares transactions for ClickHouse Keeper's operations (ClickHouse 26, `KeeperStorage`
 * preprocessing). The transactions consist of parts that every ZooKeeper server can apply: creates,
 * deletes, and `check` parts, which change nothing. An operation that finds nothing to do becomes a
 * single check. Marked checks carry results that are more than plain success: see `KeeperMark`.
 */
import { assertDefined } from "../../base/index.ts";
import { ErrorCode, KeeperOpCode, OpCode, Perms } from "../../wire/index.ts";
import type { Operation, Stat } from "../../wire/index.ts";
import { statOf } from "../nodes/znode.ts";
import type { NodeWrites } from "./node-writes.ts";
import type { PendingNode } from "./pending-node.ts";
import type { PrepareRequest } from "./prepare-request.ts";
import { isKeeperKey, isPermanentKey, isVersion } from "./request-checks.ts";
import { KeeperMark } from "./txn-reply.ts";

/** Most bytes that the paths of one recursive removal may take: it must fit in a transaction. */
const REMOVAL_BYTES_MAX = 512 * 1024;

/** Writes the parts of the transaction for `op` and returns 0, or returns an error code. */
export function prepareKeeperOp(nodes: NodeWrites, request: PrepareRequest, op: Operation): number {
  if (isKeeperKey(nodes.pathOf(op))) return ErrorCode.badArguments;
  switch (op.type) {
    case KeeperOpCode.createIfNotExists: {
      const err = nodes.create(request, OpCode.create, op);
      return err === ErrorCode.nodeExists ? check(nodes, op, KeeperMark.present) : err;
    }
    case KeeperOpCode.tryRemove: {
      const err = nodes.delete(request, op);
      return isNothingToRemove(err) ? check(nodes, op) : err;
    }
    case KeeperOpCode.removeRecursive:
      return removeRecursive(nodes, request, op);
    default: {
      const err = checkOp(nodes, request, op);
      return err === ErrorCode.ok ? check(nodes, op) : err;
    }
  }
}

function removeRecursive(nodes: NodeWrites, request: PrepareRequest, op: Operation): number {
  const { changes, path } = nodes;
  const nodesMax = op.version >>> 0;
  if (!path.isAbsolute || isPermanentKey(path)) return ErrorCode.badArguments;
  const parent = changes.parentOf(path);
  if (parent === undefined) return check(nodes, op);
  if (!nodes.mayDo(parent, Perms.delete, request)) return ErrorCode.noAuth;
  const paths: string[] = [];
  let bytes = 0;
  for (const each of changes.subtree(path.text)) {
    bytes += Buffer.byteLength(each);
    if (paths.push(each) > nodesMax || bytes > REMOVAL_BYTES_MAX) return ErrorCode.notEmpty;
  }
  for (const each of paths) {
    const node = changes.get(path.setText(each));
    if (node !== undefined && !nodes.mayDo(node, Perms.delete, request)) return ErrorCode.noAuth;
  }
  // Children come first, because a child's path is longer than its parent's.
  paths.sort((left, right) => right.length - left.length);
  check(nodes, op, KeeperMark.removal);
  for (const each of paths) {
    if (nodes.removeUnchecked(each, request.zxid)) nodes.output.delete(OpCode.delete, path);
  }
  return check(nodes, op, KeeperMark.endOfRemoval);
}

function checkOp(nodes: NodeWrites, request: PrepareRequest, op: Operation): number {
  const node = nodes.changes.get(nodes.path);
  if (node !== undefined && !nodes.mayDo(node, Perms.read, request)) return ErrorCode.noAuth;
  const isMatch = node !== undefined && isVersion(op.version, node.version);
  if (op.type === KeeperOpCode.checkNotExists) return isMatch ? ErrorCode.nodeExists : ErrorCode.ok;
  if (node === undefined) return ErrorCode.noNode;
  const wanted = assertDefined(op.stat, "A checkStat has a stat");
  return isMatch && hasStat(node, wanted) ? ErrorCode.ok : ErrorCode.badVersion;
}

/** Whether all fields of the node's stat match `wanted`; -1 matches any value. */
function hasStat(node: PendingNode, wanted: Stat): boolean {
  const actual = statOf(node);
  return (Object.keys(wanted) as (keyof Stat)[]).every(
    (field) => Number(wanted[field]) === -1 || wanted[field] === actual[field],
  );
}

/** Whether tryRemove ignores this error of ZooKeeper's delete and reports success. */
function isNothingToRemove(err: number): boolean {
  return err === ErrorCode.noNode || err === ErrorCode.badVersion || err === ErrorCode.notEmpty;
}

function check(nodes: NodeWrites, op: Operation, version = 0): number {
  nodes.output.check(nodes.pathOf(op), version);
  return ErrorCode.ok;
}
