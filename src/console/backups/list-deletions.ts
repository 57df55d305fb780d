/** Turns the result of a search into the list of deletions that the page shows. */
import type { RecentDeletions } from "../../backup/index.ts";
import { pathAt, subpathIn } from "../../subtree/index.ts";
import { formatHex } from "../../wire/index.ts";
import type { DeletionList, DeletionView } from "../api/backups.ts";

/** @param chroot the znode that the console shows as the root. */
export function listDeletions(found: RecentDeletions, chroot: string): DeletionList {
  const views = new Map<string, DeletionView>();
  const pathOf = (root: string): string => pathAt("/", subpathIn(chroot, root) ?? "");
  for (const { session, undoRoot, partOf, ...own } of found.deletions) {
    // A znode that went with its parent can only come back with it.
    const isPart = partOf !== null && subpathIn(chroot, partOf.root) !== null;
    const { root, nodeCount, first, last, timeMs } = isPart ? partOf : own;
    const paths = { path: pathOf(root), undoPath: pathOf(undoRoot) };
    const zxids = { zxid: formatHex(first), lastZxid: formatHex(last) };
    const view = { ...paths, nodeCount, session: formatHex(session), ...zxids, timeMs };
    views.set(`${view.zxid}${view.path}`, view);
  }
  const deletions = [...views.values()].sort((left, right) => {
    return Number(BigInt(right.zxid) - BigInt(left.zxid));
  });
  return { deletions, unlisted: found.count - found.deletions.length, gaps: found.gaps };
}
