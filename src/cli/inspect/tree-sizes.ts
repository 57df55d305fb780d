/** Computes the size of each subtree of a snapshot, in nodes and bytes. */
import type { DiskKeys } from "../../storage/index.ts";
import type { SnapshotNode } from "../../wire/index.ts";
import type { Output } from "../shared/output/output.ts";
import { readSnapshot } from "./snapshot.ts";

/** The size of a node and its descendants. */
export interface SubtreeSize {
  readonly path: string;
  /** The number of nodes, the node itself included. */
  nodes: number;
  /** The sum of the lengths of the nodes' data. */
  bytes: number;
}

/**
 * Visits each subtree when the snapshot leaves it, so only the current node's ancestors are in
 * memory. Unless the snapshot is in depth-first order, a subtree comes in several parts that add
 * up, of which one has the node's stat.
 *
 * @throws InspectError `damaged`
 */
export async function readTreeSizes(
  file: string,
  keys: DiskKeys,
  output: Output,
  visit: (size: SubtreeSize, stat?: SnapshotNode["stat"]) => void,
): Promise<void> {
  const open: (SubtreeSize & Partial<Pick<SnapshotNode, "stat">>)[] = [];
  const leaveFor = (next: string): void => {
    for (let top = open.at(-1); top !== undefined;) {
      const { path, nodes, bytes, stat } = top;
      if (next[path.length] === "/" && next.startsWith(path)) return;
      visit({ path: path || "/", nodes, bytes }, stat);
      open.pop();
      top = open.at(-1);
      if (top !== undefined) [top.nodes, top.bytes] = [top.nodes + nodes, top.bytes + bytes];
    }
  };
  const node = ({ path, data, stat }: SnapshotNode): void => {
    leaveFor(path);
    for (let end = open.at(-1)?.path.length ?? -1; (end = path.indexOf("/", end + 1)) !== -1;) {
      open.push({ path: path.slice(0, end), nodes: 0, bytes: 0 });
    }
    open.push({ path, nodes: 1, bytes: data?.length ?? 0, stat });
  };
  await readSnapshot(file, { session: () => undefined, acl: () => undefined, node }, keys, output);
  leaveFor("");
}
