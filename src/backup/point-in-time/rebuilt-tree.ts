/** Prepares a rebuilt tree before it is restored or served. */
import type { DataTree } from "../../tree/index.ts";

/** Empties `/zookeeper/config`. Clients and servers would follow it from a copy to its source. */
export function clearMembers(tree: DataTree): void {
  tree.setConfig(Buffer.alloc(0), { zxid: 0n, timeMs: 0 });
}

/** Returns the time of the last change to a node's data. */
export function lastMtimeOf(tree: DataTree): number {
  let lastMs = 0;
  for (const { isSystem, mtimeMs } of tree.encodableNodes()) {
    // Each server writes its configuration znode by itself.
    if (!isSystem) lastMs = Math.max(lastMs, mtimeMs);
  }
  return lastMs;
}
