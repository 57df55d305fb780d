/** Takes a subtree out of a history: all its nodes at one recovery point, with their kinds. */
import { pathAt, placeIn, byPlace, type Subtree, type SubtreeNode } from "../../subtree/index.ts";
import { NodeKind, ttlOf, type DataTree } from "../../tree/index.ts";
import { isZooKeeperPath } from "../../wire/index.ts";
import { BackupError } from "../backup-error.ts";
import type { WantedMoment } from "../names/wanted-moment.ts";
import type { ArchiveStore } from "../stores/store.ts";
import { readMoment } from "./read-moment.ts";
import type { ServerTree } from "./read-server-moment.ts";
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
  target: WantedMoment,
): Promise<Subtree & Pick<Rebuilt, "warnings">> {
  const moment = await readMoment(store, ensemble, target);
  const subtree = exportMoment(moment, path, { source: store.title, logCommand: "backup log" });
  return { ...subtree, isConsistent: moment.isWhole, warnings: moment.warnings };
}

/** Does the same with the files of a server. */
export function exportFromServer(moment: ServerTree, source: string, path: string): Subtree {
  return exportMoment(moment, path, { source, logCommand: "inspect log" });
}

function exportMoment(
  { tree, zxid, timeMs }: Pick<Rebuilt, "tree" | "zxid" | "timeMs">,
  path: string,
  { source, logCommand }: { readonly source: string; readonly logCommand: string },
): Subtree {
  if (tree.getNode(path) === undefined) {
    const moment = new Date(timeMs).toISOString();
    const hint = `'ensemble ${logCommand} --path ${path}' shows when it existed`;
    throw new BackupError("not-found", `'${path}' does not exist at ${moment}: ${hint}`);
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
  for (let place = places.pop(); place !== undefined; place = places.pop()) {
    const path = pathAt(root, place);
    const node = tree.getNode(path);
    if (node === undefined || isZooKeeperPath(path)) continue;
    const kind = tree.kindOf(node.ephemeralOwner);
    if (kind === NodeKind.ephemeral) {
      ephemeralCount += 1;
      continue;
    }
    nodes.push({
      place,
      data: node.data,
      acl: tree.aclOf(node),
      kind: kinds[kind],
      ttlMs: kind === NodeKind.ttl ? ttlOf(node.ephemeralOwner) : null,
      // A counter that has passed its end is negative; it has the same lower bits.
      counter: node.cversion & 0x7fffffff,
    });
    for (const child of node.childPaths) {
      places.push(placeIn(root, child) ?? "");
    }
  }
  return { nodes: nodes.sort(byPlace), ephemeralCount };
}
