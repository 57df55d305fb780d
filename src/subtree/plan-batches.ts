/** Puts the operations of an import into transactions of bounded size. */
import type { TransactionOp } from "../client/index.ts";
import { joinPath } from "../wire/index.ts";
import type { ImportStep } from "./plan-steps.ts";
import { raiseOps } from "./rules/index.ts";
import type { Lifetime, SubtreeNode } from "./subtree-table.ts";

/** Operations that are sent together. Those of a `multi` are all executed, or none. */
export type Batch =
  | { readonly type: "multi"; readonly ops: readonly TransactionOp[]; readonly changeCount: number }
  /** Requests of their own, because transactions cannot set ACLs. */
  | { readonly type: "setAcls"; readonly steps: readonly SetAcl[]; readonly changeCount: number };

type SetAcl = ImportStep & { readonly type: "setAcl" };

/**
 * The limits of a transaction. They are far below what servers accept, so that the requests of
 * others do not wait for long.
 */
const OPS_MAX = 500;
const BYTES_MAX = 128 * 1024;

/** Bytes of an operation in a request or a reply, besides its path, data and ACL. */
const OP_BYTES = 100;

/** Yields the operations in the same order. Only larger data exceeds the limits. */
export function* batchSteps(steps: Iterable<ImportStep>): Generator<Batch> {
  const acls: SetAcl[] = [];
  let ops: TransactionOp[] = [];
  let bytes = 0;
  let changeCount = 0;
  for (const step of steps) {
    if (step.type === "setAcl") {
      if (ops.length > 0) yield { type: "multi", ops: ops.splice(0), changeCount };
      [bytes, changeCount] = [0, 0];
      if (acls.push(step) < OPS_MAX) continue;
      yield { type: "setAcls", changeCount: acls.length, steps: acls.splice(0) };
      continue;
    }
    if (acls.length > 0) yield { type: "setAcls", changeCount: acls.length, steps: acls.splice(0) };
    for (const unit of unitsOf(step)) {
      const size = unit.reduce((sum, op) => sum + sizeOf(op), 0);
      const isFull = ops.length + unit.length > OPS_MAX || bytes + size > BYTES_MAX;
      if (isFull && ops.length > 0) {
        yield { type: "multi", ops, changeCount };
        [ops, bytes, changeCount] = [[], 0, 0];
      }
      ops.push(...unit);
      bytes += size;
      changeCount += 1;
    }
  }
  if (ops.length > 0) yield { type: "multi", ops, changeCount };
  if (acls.length > 0) yield { type: "setAcls", steps: acls, changeCount: acls.length };
}

/** Yields the operations of a step; those of one unit must stay in one transaction. */
function* unitsOf(step: Exclude<ImportStep, SetAcl>): Generator<TransactionOp[]> {
  const { path } = step;
  switch (step.type) {
    case "create":
      yield [createOp(path, step.node)];
      break;
    case "raise": {
      const unit = raiseOps(joinPath(path, step.name));
      for (let count = 0; count < step.count; count++) yield unit;
      break;
    }
    case "setData":
      yield [{ type: "setData", path, data: step.node.data, version: step.version }];
      break;
    case "delete":
      yield [{ type: "delete", path, version: step.version }];
      break;
  }
}

export function createOp(
  path: string,
  { data, acl, kind, ttlMs }: Pick<SubtreeNode, "data" | "acl"> & Lifetime,
): TransactionOp {
  const mode = kind === "ttl" ? "persistentWithTtl" : kind;
  return { type: "create", path, data, acl, mode, ...(ttlMs === null ? {} : { ttlMs }) };
}

export function sizeOf(op: TransactionOp): number {
  // A character takes up to three bytes, and a path comes back in the reply.
  const dataBytes = "data" in op ? (op.data?.length ?? 0) : 0;
  const acl = op.type === "create" ? (op.acl ?? []) : [];
  const aclBytes = acl.reduce((sum, { id }) => sum + 12 + id.scheme.length + id.id.length, 0);
  return OP_BYTES + 3 * op.path.length + dataBytes + aclBytes;
}
