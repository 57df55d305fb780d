/** Takes a subtree out of a history: all its nodes at one recovery point, with their kinds. */
import {
  pathAt,
  subpathIn,
  bySubpath,
  type Subtree,
  type SubtreeNode,
} from "../../subtree/index.ts";
import { NodeKind, ttlOf, type DataTree } from "../../tree/index.ts";
import { isZooKeeperPath } from "../../wire/index.ts";
import { BackupError } from "../backup-error.ts";
import type { RecoveryTarget } from "../names/recovery-target.ts";
import type { ArchiveStore } from "../stores/store.ts";
import { readTreeAt } from "./read-tree.ts";
import type { ServerTree } from "./read-server-tree.ts";
import type { Rebuilt } from "./rebuild-tree.ts";

const kinds = {
  [NodeKind.persistent]: "persistent",
  [NodeKind.container]: "container",
  [NodeKind.ttl]: "ttl",
} as const;

/** @throws BackupError `not-found` when the archive or the node is missing; `damaged`, `gap`. */
export async function exportFromArchive(
  store: ArchiveStore,
  ensemble: string,
  path: string,
  target: RecoveryTarget,
): Promise<Subtree & Pick<Rebuilt, "warnings">> {
  const point = await readTreeAt(store, ensemble, target);
  const subtree = exportTree(point, path, { source: store.title, logCommand: "backup log" });
  return { ...subtree, isConsistent: point.isWhole, warnings: point.warnings };
}

/** Does the same with the files of a server. */
export function exportFromServer(point: ServerTree, source: string, path: string): Subtree {
  return exportTree(point, path, { source, logCommand: "inspect log" });
}

function exportTree(
  { tree, zxid, timeMs }: Pick<Rebuilt, "tree" | "zxid" | "timeMs">,
  path: string,
  { source, logCommand }: { readonly source: string; readonly logCommand: string },
): Subtree {
  if (tree.getNode(path) === undefined) {
    const point = new Date(timeMs).toISOString();
    const hint = `'ensemble ${logCommand} --path ${path}' shows when it existed`;
    throw new BackupError("not-found", `'${path}' does not exist at ${point}: ${hint}`);
  }
  const { nodes, ephemeralCount } = takeSubtree(tree, path);
  return {
    path,
    zxid,
    timeMs,
    source,
    isConsistent: true,
    hasKinds: true,
    ephemeralCount,
    nodes,
  };
}

/** Returns the nodes at and below `root`, in order of path, without ephemeral nodes. */
function takeSubtree(tree: DataTree, root: string): Pick<Subtree, "nodes" | "ephemeralCount"> {
  const nodes: SubtreeNode[] = [];
  let ephemeralCount = 0;
  const places = [""];
  for (let subpath = places.pop(); subpath !== undefined; subpath = places.pop()) {
    const path = pathAt(root, subpath);
    const node = tree.getNode(path);
    if (node === undefined || isZooKeeperPath(path)) continue;
    const kind = tree.kindOf(node.ephemeralOwner);
    if (kind === NodeKind.ephemeral) {
      ephemeralCount += 1;
      continue;
    }
    nodes.push({
      subpath,
      data: node.data,
      acl: tree.aclOf(node),
      kind: kinds[kind],
      ttlMs: kind === NodeKind.ttl ? ttlOf(node.ephemeralOwner) : null,
      // A counter that has passed its end is negative; it has the same lower bits.
      counter: node.cversion & 0x7fffffff,
    });
    for (const child of node.childPaths) {
      places.push(subpathIn(root, child) ?? "");
    }
  }
  return { nodes: nodes.sort(bySubpath), ephemeralCount };
}
