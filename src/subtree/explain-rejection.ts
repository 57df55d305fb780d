/** Explains why servers refused an operation of an import, and what the user can do. */
import { ZkError, hasCode, type TransactionOp } from "../client/index.ts";
import { DEFAULT_JUTE_MAX_BYTES } from "../wire/index.ts";
import { SubtreeError } from "./subtree-error.ts";
import { formatEntry, subpathIn, type Subtree } from "./subtree-format.ts";

/** Data that servers may refuse with their default settings. */
const LARGE_BYTES = DEFAULT_JUTE_MAX_BYTES - 1000;

const AGAIN = ". Run the same command again to resume";

/** Returns a `SubtreeError` for what the user can act on; otherwise the error itself. */
export function explainRejection(
  error: unknown,
  subtree: Pick<Subtree, "nodes">,
  root: string,
): unknown {
  if (!(error instanceof ZkError) || error.path === undefined) return error;
  const { path } = error;
  switch (error.code) {
    case "badVersion":
    case "nodeExists":
    case "noNode":
    case "notEmpty":
    case "noChildrenForEphemerals":
      return conflictError(path, error);
    case "noAuth": {
      const problem =
        error.action === "set the ACL of"
          ? "changing its ACL requires the ADMIN permission (a), which this client lacks"
          : "permission denied by the ACL of the znode or its parent";
      const advice = "'ensemble shell getAcl' shows who has access. Authenticate with --auth-file";
      const message = `Cannot import '${path}': ${problem}. ${advice}`;
      return new SubtreeError("access", message, { cause: error });
    }
    case "quotaExceeded": {
      const message = `Cannot import '${path}': a quota is used up, or the servers' memory`;
      return new SubtreeError("quota", message, { cause: error, advice: AGAIN });
    }
    case "invalidAcl": {
      const list = aclAt(subtree, root, path) ?? "its ACL";
      const message = `Cannot import '${path}': the servers reject an identity in ${list}`;
      const advice = "enable its authentication scheme there, or edit the ACL in the file";
      return new SubtreeError("unsupported", `${message}: ${advice}`, { cause: error });
    }
    default:
      return error;
  }
}

/** Servers call a TTL unimplemented unless it is enabled. Other writes lack no such setting. */
export function explainTtl(error: unknown, ops: readonly TransactionOp[]): unknown {
  if (!(error instanceof ZkError) || error.code !== "unimplemented") return error;
  const op = ops.find(({ type, path }) => type === "create" && path === error.path);
  if (op?.type !== "create" || op.ttlMs === undefined) return error;
  const advice = "start all servers with -Dzookeeper.extendedTypesEnabled=true";
  const message = `Cannot import '${op.path}': TTL znodes are disabled on the servers`;
  return new SubtreeError("unsupported", `${message}: ${advice}`, { cause: error });
}

/** Servers close the connection at a request that is larger than they accept. */
export function explainSize(error: unknown, ops: readonly TransactionOp[]): unknown {
  const [op] = ops;
  const bytes = op !== undefined && "data" in op ? (op.data?.length ?? 0) : 0;
  // If the client has proved the size to be the reason, the loss is the cause of its error.
  const isLost =
    error instanceof ZkError && [error, error.cause].some((one) => hasCode(one, "connectionLoss"));
  if (!isLost || op === undefined || bytes < LARGE_BYTES) return error;
  const problem = `the connection closed while writing its ${bytes} bytes`;
  const advice = "raise 'jute.maxbuffer' above that on all servers";
  const message = `Cannot import '${op.path}': ${problem}: ${advice}`;
  return new SubtreeError("unsupported", message, { cause: error, advice: AGAIN });
}

export function conflictError(path: string, cause?: unknown): SubtreeError {
  const message = `Cannot import '${path}': another client has changed it since the comparison`;
  return new SubtreeError("conflict", message, { cause, advice: AGAIN });
}

/** Returns the ACL that the subtree gives to a node, as text; null if it has no such node. */
function aclAt(
  { nodes: { table } }: Pick<Subtree, "nodes">,
  root: string,
  path: string,
): string | null {
  const node = table.find(subpathIn(root, path) ?? "");
  return node?.aclIndex ? table.acls.get(node.aclIndex).map(formatEntry).join(",") : null;
}
