/** zkCli's own line for a failure. It has one exit code for all, so scripts decide by this text. */
import { EnsembleError } from "../../base/index.ts";
import { ZkError, type ZkErrorCode } from "../../client/index.ts";

/** The text before the path. */
const PREFIXES: Partial<Readonly<Record<ZkErrorCode, string>>> = {
  noNode: "Node does not exist: ",
  nodeExists: "Node already exists: ",
  notEmpty: "Node not empty: ",
  noChildrenForEphemerals: "Ephemerals cannot have children: ",
  notReadOnly: "Not a read-only call: ",
  noAuth: "Insufficient permission : ",
  invalidAcl: "Acl is not valid : ",
  badArguments: "Arguments are not valid : ",
  badVersion: "version No is not valid : ",
  quotaExceeded: "Quota has exceeded : ",
};

/** For these, zkCli prints the message of Java's exception. */
const JAVA_NAMES: Partial<Readonly<Record<ZkErrorCode, string>>> = {
  connectionLoss: "ConnectionLoss",
  sessionExpired: "Session expired",
  authFailed: "AuthFailed",
  sessionClosedRequireSaslAuth: "Session closed because client failed to authenticate",
  unimplemented: "Unimplemented",
  noWatcher: "No such watcher",
  reconfigDisabled: "Reconfig is disabled",
  throttledOp: "Op throttled due to high load",
};

/** Returns null for a failure that is not about a request. */
export function zkCliLineOf(error: unknown): string | null {
  if (error instanceof EnsembleError && error.code === "usage") return describePath(error.cause);
  if (!(error instanceof ZkError)) return null;
  const { code, path } = error;
  const prefix = PREFIXES[code];
  if (prefix !== undefined) return prefix + (path ?? "null");
  const name = JAVA_NAMES[code];
  if (name === undefined) return null;
  return `KeeperErrorCode = ${name}${path === undefined ? "" : ` for ${path}`}`;
}

/** Java's client refuses an invalid path before it sends the request. */
function describePath(cause: unknown): string | null {
  if (!(cause instanceof ZkError) || cause.path === undefined) return null;
  if (!cause.path.startsWith("/")) return "Path must start with / character";
  if (cause.path.endsWith("/")) return "Path must not end with / character";
  return `Invalid path string "${cause.path}"`;
}
