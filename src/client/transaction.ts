/**
 * The operations of a multi as users write them, and their conversion to and from the protocol's
 * form. Single creates use the same code, so that both choose opcode and flags in the same way.
 */
import { CreateMode, ErrorCode, OpCode, pathProblem } from "../wire/index.ts";
import type { Acl, CreateOp, CreateRequest, MultiOp, MultiResult, Stat } from "../wire/index.ts";
import { checkArgument, is } from "./arguments.ts";
import type { Chroot } from "./chroot.ts";
import type { CreateModeName } from "./client-options.ts";
import { MultiError, ZkError } from "./zk-error.ts";

/** The data of a node as users give it; strings are stored as UTF-8. */
export type NodeData = string | Uint8Array | null;

/** The operation that creates a node; its options are as those of `create`. */
export interface CreateNode {
  readonly type: "create";
  readonly path: string;
  /** @default empty */
  readonly data?: NodeData;
  readonly mode?: CreateModeName;
  readonly acl?: readonly Acl[];
  readonly ttlMs?: number;
}

/** One operation of a multi. A version of -1, the default, matches any version. */
export type TransactionOp =
  | CreateNode
  | { readonly type: "delete"; readonly path: string; readonly version?: number }
  | {
      readonly type: "setData";
      readonly path: string;
      readonly data: NodeData;
      readonly version?: number;
    }
  | { readonly type: "check"; readonly path: string; readonly version: number };

/** The result of the operation at the same index. */
export type TransactionResult =
  /** `stat` is null when a ZooKeeper server sends none: it is old, or its leader is Ensemble. */
  | { readonly type: "create"; readonly path: string; readonly stat: Stat | null }
  | { readonly type: "setData"; readonly stat: Stat }
  | { readonly type: "delete" }
  | { readonly type: "check" };

/** What a client adds to the nodes that its callers name. */
interface NodeDefaults {
  readonly chroot: Chroot;
  readonly defaultAcl: readonly Acl[];
}

/** Returns the bytes of a node's data. */
export function encodeData(data: NodeData): Buffer | null {
  if (data === null || Buffer.isBuffer(data)) return data;
  if (typeof data === "string") return Buffer.from(data, "utf8");
  return Buffer.from(data.buffer, data.byteOffset, data.byteLength);
}

/** Copies the data for later use, because the caller may reuse its buffer. */
export function copyData(data: NodeData): NodeData {
  if (!ArrayBuffer.isView(data)) return data;
  return Buffer.from(new Uint8Array(data.buffer, data.byteOffset, data.byteLength));
}

/** @throws ZkError `badArguments` when `path` is not a valid path of a node. */
export function checkPath(action: string, path: string): void {
  if (typeof path !== "string") checkArgument(`${action} a node`, "path", path, is.text);
  const problem = pathProblem(path);
  if (problem === undefined) return;
  const reason = `the path is not valid: ${problem}`;
  throw ZkError.because("badArguments", action, { path, reason });
}

/**
 * Converts a create to the protocol's form.
 *
 * @param wantsStat whether the reply must carry a Stat.
 * @throws ZkError `badArguments` for an invalid path, a TTL without a TTL mode, or a TTL mode
 *     without a TTL.
 */
export function encodeCreate(
  node: CreateNode,
  { chroot, defaultAcl }: NodeDefaults,
  wantsStat: boolean,
): { readonly type: CreateOp; readonly request: CreateRequest } {
  const mode = node.mode ?? "persistent";
  const { path, ttlMs } = node;
  // The server appends a number, so the path of a sequential node may end in "/", such as
  // "/queue/".
  const isSequential = mode.toLowerCase().includes("sequential");
  checkPath("create", isSequential ? `${path}0` : path);
  const hasTtlMode = mode === "persistentWithTtl" || mode === "persistentSequentialWithTtl";
  if (hasTtlMode !== (ttlMs !== undefined)) {
    const reason = hasTtlMode ? `mode '${mode}' needs 'ttlMs'` : `mode '${mode}' has no 'ttlMs'`;
    throw ZkError.because("badArguments", "create", { path, reason });
  }
  const plainType = wantsStat ? OpCode.create2 : OpCode.create;
  const type = mode === "container" ? OpCode.createContainer : plainType;
  const request = {
    path: isSequential ? chroot.toServerPrefix(path) : chroot.toServer(path),
    data: node.data === undefined ? Buffer.alloc(0) : encodeData(node.data),
    acl: node.acl ?? defaultAcl,
    flags: CreateMode[mode],
    ttlMs,
  };
  return { type: hasTtlMode ? OpCode.createTTL : type, request };
}

/** Converts the operations of a multi to the protocol's form. @throws ZkError `badArguments` */
export function encodeTransaction(
  ops: readonly TransactionOp[],
  defaults: NodeDefaults,
): MultiOp[] {
  return ops.map((op): MultiOp => {
    if (op.type === "create") return encodeCreate(op, defaults, true);
    checkPath(op.type, op.path);
    const path = defaults.chroot.toServer(op.path);
    const version = op.version ?? -1;
    if (op.type === "setData") {
      return { type: OpCode.setData, request: { path, data: encodeData(op.data), version } };
    }
    return {
      type: op.type === "delete" ? OpCode.delete : OpCode.check,
      request: { path, version },
    };
  });
}

/** @throws MultiError when the multi failed. */
export function decodeTransaction(
  ops: readonly TransactionOp[],
  results: readonly MultiResult[],
  chroot: Chroot,
): TransactionResult[] {
  const errs = results.map((result) => (result.type === OpCode.error ? result.err : ErrorCode.ok));
  if (errs.some((err) => err !== ErrorCode.ok)) {
    throw new MultiError(
      errs,
      ops.map((op) => op.path),
    );
  }
  return results.map((result, index) => {
    const op = ops[index];
    if (
      op?.type === "create" &&
      (result.type === OpCode.create2 || result.type === OpCode.create)
    ) {
      const stat = result.type === OpCode.create2 ? result.stat : null;
      return { type: "create", path: chroot.toClient(result.path), stat };
    }
    if (op?.type === "setData" && result.type === OpCode.setData) {
      return { type: "setData", stat: result.stat };
    }
    if (op?.type === "delete" && result.type === OpCode.delete) return { type: "delete" };
    if (op?.type === "check" && result.type === OpCode.check) return { type: "check" };
    const reason = `result ${index} does not belong to operation '${op?.type ?? "none"}'`;
    throw ZkError.because("marshallingError", "commit multi", { path: op?.path, reason });
  });
}
