/** Turns the result of a search into the list of deletions that the page shows. */
import type { RecentDeletions } from "../../backup/index.ts";
import { pathAt, subpathIn } from "../../subtree/index.ts";
import { formatHex } from "../../wire/index.ts";
import type { DeletionList, DeletionView } from "../api/backups.ts";

/** @param chroot the znode that the console shows as the root. */
export function listDeletions(found: RecentDeletions, chroot: string): DeletionList {
  const views = new Map<string, DeletionView>();
  for (const { session, partOf, ...own } of found.deletions) {
    // A znode that went with its parent can only come back with it.
    const isPart = partOf !== null && subpathIn(chroot, partOf.root) !== null;
    const { root, nodeCount, first, last, timeMs } = isPart ? partOf : own;
    const path = pathAt("/", subpathIn(chroot, root) ?? "");
    const zxids = { zxid: formatHex(first), lastZxid: formatHex(last) };
    const view = { path, nodeCount, session: formatHex(session), ...zxids, timeMs };
    views.set(`${view.zxid}${path}`, view);
  }
  const deletions = [...views.values()].sort((left, right) => {
    return Number(BigInt(right.zxid) - BigInt(left.zxid));
  });
  return { deletions, unlisted: found.count - found.deletions.length, gaps: found.gaps };
}
