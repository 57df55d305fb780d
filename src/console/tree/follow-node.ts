/** Follows one node with its value and its ACL. */
import { ZkError, type AclAndStat } from "../../client/index.ts";
import { formatHex, formatPerms, type Acl, type Stat } from "../../wire/index.ts";
import type { AclEntry, NodeView } from "../api/tree.ts";
import { ConsoleError } from "../console-error.ts";
import type { Context } from "../handler.ts";
import { NodeWatcher, unlessDenied } from "./node-watcher.ts";
import { toValue } from "./node-value.ts";

const AGE_MS_MAX = 1000;
const DENIED = { unknown: "The znode's ACL denies the console read access" };

export function followNode(
  { path }: { readonly path: string },
  context: Context,
): AsyncIterable<NodeView | null> {
  const { lacks } = context.caller;
  let access: AclAndStat | ZkError | undefined;
  let accessKey = "";
  return NodeWatcher.follow(context, async (watcher, client) => {
    const stat = await watcher.stat(path, AGE_MS_MAX);
    if (stat === null) return null;
    if (stat instanceof ZkError) throw new ConsoleError("notAllowed", DENIED.unknown);
    const key = `${stat.czxid}/${stat.aversion}`;
    if (access === undefined || key !== accessKey) access = await unlessDenied(client.getAcl(path));
    accessKey = key;
    const acl = access instanceof ZkError ? DENIED : describeAcl(access.acl, lacks.read);
    const aclVersion = access instanceof ZkError ? stat.aversion : access.stat.aversion;
    const shown = { path, acl, aclVersion };
    if (lacks.read !== undefined) {
      return { ...shown, ...describeStat(stat), value: { unknown: lacks.read } };
    }
    const data = await watcher.data(path, stat);
    if (!(data instanceof ZkError)) {
      return { ...shown, ...describeStat(data.stat), value: toValue(data.bytes) };
    }
    return data.code === "noNode" ? null : { ...shown, ...describeStat(stat), value: DENIED };
  });
}

function describeStat(stat: Stat): Omit<NodeView, "path" | "value" | "acl" | "aclVersion"> {
  return {
    created: formatHex(stat.czxid),
    createdMs: stat.ctimeMs,
    changed: formatHex(stat.mzxid),
    changedMs: stat.mtimeMs,
    version: stat.version,
    childVersion: stat.cversion,
    bytes: stat.dataLength,
    children: stat.numChildren,
    owner: stat.ephemeralOwner === 0n ? null : formatHex(stat.ephemeralOwner),
  };
}

/** Password hashes need the `read` permission. Without it they are masked as `user:x`. */
function describeAcl(acl: readonly Acl[], lacksRead: string | undefined): AclEntry[] {
  return acl.map(({ perms, id: { scheme, id } }) => ({
    scheme,
    id: scheme === "digest" && lacksRead !== undefined ? id.replace(/:.*/su, ":x") : id,
    perms: formatPerms(perms),
  }));
}
