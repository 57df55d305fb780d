/** Changes one node, provided that it is still the node and the version that the user has read. */
import { ZkError, type EnsembleClient } from "../../client/index.ts";
import { openAcl, parentPath, formatHex, parsePerms } from "../../wire/index.ts";
import type { Acl, Stat } from "../../wire/index.ts";
import type { InputOf } from "../api/call.ts";
import type { AclEntry, treeCalls } from "../api/tree.ts";
import { ConsoleError } from "../console-error.ts";
import type { Context } from "../handler.ts";
import { toBytes } from "./node-value.ts";

type Input<Name extends keyof typeof treeCalls> = InputOf<(typeof treeCalls)[Name]>;

/** The default of `jute.maxbuffer`, less room for the rest of the request. */
const DEFAULT_BYTES_MAX = 1_000_000;

export async function createNode(
  { path, value, isSequential, isOpen }: Input<"createNode">,
  { ensemble, caller }: Context,
): Promise<{ path: string }> {
  const bytes = toBytes(value);
  if (path === "/") throw new ConsoleError("conflict", "The root already exists");
  return ensemble.changeAs(caller.name, async (client) => {
    const acl = isOpen ? openAcl : await readParentAcl(client, parentPath(path));
    const mode = isSequential ? "persistentSequential" : "persistent";
    return { path: await explainSize(client.create(path, bytes, { acl, mode }), bytes) };
  });
}

export async function setValue(
  read: Input<"setValue">,
  context: Context,
): Promise<{ version: number }> {
  const bytes = toBytes(read.value);
  const { version } = await changeIfUnmodified(read, context, (client) => {
    return explainSize(client.setData(read.path, bytes, read.version), bytes);
  });
  return { version };
}

export async function setAcl(
  read: Input<"setAcl">,
  context: Context,
): Promise<{ version: number }> {
  const acl = read.acl.map(toAcl);
  const { aversion } = await changeIfUnmodified(read, context, (client) => {
    return client.setAcl(read.path, acl, read.version).catch((error: unknown) => {
      if (!(error instanceof ZkError) || error.code !== "invalidAcl") throw error;
      const expected = "each entry needs an enabled scheme and a valid identity";
      throw new ConsoleError("badInput", `Invalid ACL: ${expected}`);
    });
  });
  return { version: aversion };
}

/** Versions restart when a node is recreated, so its czxid is checked too. */
function changeIfUnmodified(
  { path, created, version }: { path: string; created: string; version: number },
  { ensemble, caller }: Context,
  change: (client: EnsembleClient) => Promise<Stat>,
): Promise<Stat> {
  const conflict = (what: string): ConsoleError =>
    new ConsoleError("conflict", `Nothing was saved: somebody has ${what} since you read it`);
  // For the servers, this version matches any.
  if (version === -1) throw new ConsoleError("badInput", "Expected the version that was read");
  return ensemble.changeAs(caller.name, async (client) => {
    // Servers let `super` write it, but the members would not change, and clients would be misled.
    if (client.chroot + path === "/zookeeper/config") {
      throw new ConsoleError(
        "badInput",
        "This znode is managed by the servers: use 'reconfig' in the shell",
      );
    }
    await client.sync(path);
    const stat = await client.exists(path);
    if (stat === null) throw conflict(`deleted '${path}'`);
    if (formatHex(stat.czxid) !== created) throw conflict(`replaced '${path}'`);
    return change(client).catch((error: unknown) => {
      const isStale = error instanceof ZkError && error.code === "badVersion";
      throw isStale ? conflict(`changed '${path}'`) : error;
    });
  });
}

/** Servers close the connection of a request that is too long, and give no reason. */
async function explainSize<Result>(writing: Promise<Result>, bytes: Buffer): Promise<Result> {
  try {
    return await writing;
  } catch (error) {
    const isLost = error instanceof ZkError && error.code === "connectionLoss";
    if (!isLost || bytes.length <= DEFAULT_BYTES_MAX) throw error;
    const message = `The server closed the connection: ${bytes.length} bytes are probably more`;
    throw new ConsoleError("badInput", `${message} than its jute.maxbuffer allows`);
  }
}

async function readParentAcl(client: EnsembleClient, parent: string): Promise<readonly Acl[]> {
  const { acl } = await client.getAcl(parent);
  if (!acl.some(({ id }) => id.scheme === "digest" && id.id.endsWith(":x"))) return acl;
  const reason = "reading its password hashes requires the admin permission";
  throw new ConsoleError("notAllowed", `Cannot copy the ACL of '${parent}': ${reason}`);
}

function toAcl({ scheme, id, perms }: AclEntry, index: number): Acl {
  const refuse = (problem: string): never => {
    throw new ConsoleError("badInput", `ACL entry ${index + 1}: ${problem}`);
  };
  if (scheme === "auth") refuse("'auth' would mean the console; specify the identity explicitly");
  if (scheme === "digest" && !/^[^:]*:[A-Za-z0-9+/]{27,}={0,2}$/u.test(id)) {
    refuse("expected user:hash, with the hash in Base64 and not the password");
  }
  return { perms: parsePerms(perms), id: { scheme, id } };
}
