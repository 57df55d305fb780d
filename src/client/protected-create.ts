/**
 * Implements two options of `create`. `parents` creates missing parents. `protected`, as in
 * Curator, starts the name with a unique prefix, the mark. After a connection loss, the client
 * searches for the mark, and retries the create only if the node is missing. If the caller aborts,
 * the node is deleted in the background.
 */
import { Perms, joinPath, parentPath, type Acl, type Stat } from "../wire/index.ts";
import type { FailureContext } from "./client-events.ts";
import type { CreateOptions, CreateOrSetOptions, EnsurePathOptions } from "./client-options.ts";
import type { RequestOptions } from "./client-options.ts";
import { failureKind } from "./failure-kind.ts";
import { retryTransient } from "./retry.ts";
import type { ChildrenAndStat } from "./replies.ts";
import type { NodeData, TransactionOp } from "./transaction.ts";
import { MultiError, ZkError, hasCode } from "./zk-error.ts";

/** A node that was created. */
export interface CreatedNode {
  readonly path: string;
  readonly stat: Stat;
}

/** The client methods that this file uses. */
export interface CreatingClient {
  readonly hasEnded: boolean;
  createWithStat(path: string, data: NodeData, options: CreateOptions): Promise<CreatedNode>;
  create(path: string, data: NodeData, options: CreateOptions): Promise<string>;
  exists(path: string, options?: RequestOptions): Promise<Stat | null>;
  getChildren(path: string, options?: RequestOptions): Promise<ChildrenAndStat>;
  sync(path: string, options?: RequestOptions): Promise<void>;
  delete(path: string): Promise<void>;
  multi(ops: readonly TransactionOp[], options: RequestOptions): Promise<unknown>;
  reportError(error: unknown, context: FailureContext): void;
}

/** Creates a node and, if wanted, its missing parents. */
export async function createWithParents(
  client: CreatingClient,
  path: string,
  data: NodeData,
  { parents, parentAcl, ...options }: CreateOptions,
): Promise<CreatedNode> {
  for (;;) {
    try {
      return await client.createWithStat(path, data, options);
    } catch (error) {
      if (parents === undefined || !hasCode(error, "noNode")) throw error;
    }
    // An empty container may be deleted again before the node is in it.
    const { acl, signal } = options;
    await createParents(client, path, { mode: parents, acl, parentAcl, signal });
  }
}

/** Creates an empty node and its parents, unless they exist. */
export async function ensurePath(
  client: CreatingClient & { readonly sessionTimeoutMs: number },
  path: string,
  options: EnsurePathOptions,
): Promise<void> {
  const request = onlySignal(options);
  await retryTransient(client, { ...request, forMs: client.sessionTimeoutMs }, async () => {
    try {
      await createWithParents(client, path, "", { ...options, parents: "persistent" });
    } catch (error) {
      if (hasCode(error, "nodeExists")) return;
      // A server checks these before it looks for the node.
      const mayExist = hasCode(error, "noAuth", "notReadOnly", "badArguments", "quotaExceeded");
      if (!mayExist || (await client.exists(path, request)) === null) throw error;
    }
  });
}

/** Sets the data of a node, which is created if it is missing. */
export async function createOrSet(
  client: CreatingClient & {
    readonly chroot: string;
    setData(path: string, data: NodeData, options: RequestOptions): Promise<Stat>;
  },
  path: string,
  data: NodeData,
  options: CreateOrSetOptions,
): Promise<Stat> {
  for (;;) {
    try {
      return await client.setData(path, data, onlySignal(options));
    } catch (error) {
      if (!hasCode(error, "noNode")) throw error;
    }
    try {
      return (await createWithParents(client, path, data, options)).stat;
    } catch (error) {
      if (hasCode(error, "nodeExists")) continue;
      const parent = parentOf(path);
      // The error names a missing chroot already.
      if (!hasCode(error, "noNode") || options.parents !== undefined || parent === "/") throw error;
      const place = client.chroot === "" ? "" : ` below the chroot '${client.chroot}'`;
      const reason = `its parent '${parent}' does not exist${place}; see the option 'parents'`;
      throw ZkError.because("noNode", "create", { path, reason, cause: error });
    }
  }
}

/** The path of a node to create: `parent`/`mark``name`. The mark is unique. */
export interface ProtectedPath {
  readonly parent: string;
  readonly mark: string;
  readonly name: string;
}

/** Creates a node under a mark as Curator does. */
export function createProtected(
  client: CreatingClient,
  path: string,
  data: NodeData,
  options: CreateOptions,
): Promise<CreatedNode> {
  const name = path.slice(path.lastIndexOf("/") + 1);
  const mark = `_c_${crypto.randomUUID()}-`;
  return createMarked(client, { parent: parentOf(path), mark, name }, data, options);
}

/** Creates a node that is found again by its mark if the reply is lost. */
export async function createMarked(
  client: CreatingClient,
  { parent, mark, name }: ProtectedPath,
  data: NodeData,
  options: CreateOptions,
): Promise<CreatedNode> {
  const path = joinPath(parent, mark + name);
  const { signal } = options;
  const find = async (): Promise<CreatedNode | null> => {
    await client.sync(parent, onlySignal(options));
    return findMarked(client, { parent, mark }, onlySignal(options));
  };
  let mayExist = false;
  for (;;) {
    try {
      const found = mayExist ? await find() : null;
      return found ?? (await createWithParents(client, path, data, options));
    } catch (error) {
      const isLost = error instanceof ZkError && error.outcomeUnknown;
      mayExist ||= isLost || signal?.aborted === true;
      if (isLost && failureKind(client, error) === "passing" && signal?.aborted !== true) continue;
      if (mayExist) void deleteMarked(client, parent, mark);
      throw error;
    }
  }
}

/**
 * Deletes a node, retrying until the ensemble replies or the client ends. Never rejects: a
 * permanent error goes to the client's `onError`.
 */
export async function deleteForSure(client: CreatingClient, path: string): Promise<void> {
  await cleanUp(client, path, () => client.delete(path));
}

async function deleteMarked(client: CreatingClient, parent: string, mark: string): Promise<void> {
  await cleanUp(client, joinPath(parent, mark), async () => {
    await client.sync(parent);
    const left = await findMarked(client, { parent, mark }, {});
    if (left !== null) await client.delete(left.path);
  });
}

async function cleanUp(
  client: CreatingClient,
  path: string,
  attempt: () => Promise<void>,
): Promise<void> {
  try {
    await retryTransient(client, { forMs: Infinity }, attempt);
  } catch (error) {
    if (client.hasEnded || hasCode(error, "noNode", "clientClosed")) return;
    client.reportError(error, { action: "clean up", path });
  }
}

async function findMarked(
  client: CreatingClient,
  { parent, mark }: Omit<ProtectedPath, "name">,
  options: RequestOptions,
): Promise<CreatedNode | null> {
  let children: string[];
  try {
    ({ children } = await client.getChildren(parent, options));
  } catch (error) {
    if (hasCode(error, "noNode")) return null;
    throw error;
  }
  const name = children.find((child) => child.startsWith(mark));
  if (name === undefined) return null;
  const path = joinPath(parent, name);
  const stat = await client.exists(path, options);
  return stat === null ? null : { path, stat };
}

/** How to create parents. `acl` is that of the node below them. */
interface ParentOptions {
  readonly mode: "persistent" | "container";
  readonly acl: readonly Acl[] | undefined;
  readonly parentAcl: readonly Acl[] | undefined;
  readonly signal: AbortSignal | undefined;
}

async function createParents(
  client: CreatingClient,
  path: string,
  options: ParentOptions,
): Promise<void> {
  const parent = parentOf(path);
  const { mode } = options;
  try {
    const acl = options.parentAcl ?? (await inheritedAcl(client, parent, options));
    await client.create(parent, "", { ...onlySignal(options), ...(acl && { acl }), mode });
  } catch (error) {
    if (hasCode(error, "nodeExists")) return;
    // ZooKeeper 3.4 knows no containers.
    if (hasCode(error, "unimplemented") && mode === "container") {
      await createParents(client, path, { ...options, mode: "persistent" });
      return;
    }
    if (!hasCode(error, "noNode") || parent === "/") throw error;
    await createParents(client, parent, options);
    await createParents(client, path, options);
  }
}

/** Returns the node's ACL for its parent, unless the client could then not create the node. */
async function inheritedAcl(
  client: CreatingClient,
  parent: string,
  options: ParentOptions,
): Promise<readonly Acl[] | undefined> {
  const { acl } = options;
  const creators = (acl ?? []).filter(({ perms }) => (perms & Perms.create) !== 0);
  if (acl === undefined || creators.length === 0) return undefined;
  if (creators.some(({ id }) => id.scheme === "world" || id.scheme === "auth")) return acl;
  // Only the server knows whether an entry matches this client. The last op forces a rollback.
  const create = { type: "create", path: parent, acl } as const;
  const trial = [create, { ...create, path: joinPath(parent, "trial") }, create];
  try {
    await client.multi(trial, onlySignal(options));
  } catch (error) {
    if (!(error instanceof MultiError)) throw error;
    if (error.failedIndex === 1 && error.code === "noAuth") return undefined;
  }
  return acl;
}

function onlySignal({ signal }: { readonly signal?: AbortSignal | undefined }): RequestOptions {
  return signal === undefined ? {} : { signal };
}

/** Returns the parent of a node to create, whose path may end in "/" if it is sequential. */
function parentOf(path: string): string {
  return parentPath(path.endsWith("/") ? `${path}0` : path);
}

/** True if a create takes more than one request. */
export function needsSeveralRequests({ parents, protected: isProtected }: CreateOptions): boolean {
  return parents !== undefined || isProtected === true;
}
