/**
 * `ensemble inspect summary FILE [PATH] [DEPTH]`: prints how many nodes and how much data are below
 * each node of a snapshot. ZooKeeper's counterpart is SnapshotRecursiveSummary.
 */
import { readKeyFile } from "../../storage/index.ts";
import { SortedRecords } from "../../system/index.ts";
import { formatJsonLine } from "../shared/output/json-line.ts";
import type { Output } from "../shared/output/output.ts";
import { tableLines } from "../shared/output/table.ts";
import { InspectError } from "./inspect-error.ts";
import { readTreeSizes, type SubtreeSize } from "./tree-sizes.ts";

interface SummaryOptions {
  readonly root: string;
  readonly depth: number;
  readonly keyFile?: string;
}

/** Prints the nodes that have children, down to `depth` levels below `root`; 0 means all levels. */
export async function summarise(
  file: string,
  { root, depth, keyFile }: SummaryOptions,
  output: Output,
): Promise<void> {
  const sizes = new SortedRecords<SubtreeSize>(({ path, nodes, bytes }, more) => {
    return { path, nodes: nodes + more.nodes, bytes: bytes + more.bytes };
  });
  const prefix = root === "/" ? "/" : `${root}/`;
  const isBelow = (path: string): boolean =>
    path.startsWith(prefix) &&
    (depth === 0 || path.slice(prefix.length).split("/").length <= depth);
  await readTreeSizes(file, readKeyFile(keyFile), output, (size) => {
    if (size.path === root || isBelow(size.path)) sizes.add(size);
  });
  const [first] = sizes.values();
  if (first?.path !== root) throw new InspectError("usage", `'${file}' has no node '${root}'`);
  const subtrees = () =>
    sizes.values().flatMap(({ path, nodes, bytes }) => {
      return nodes > 1 || path === root ? [{ path, below: nodes - 1, bytes }] : [];
    });
  const rows = () => subtrees().map((subtree) => Object.values(subtree).map(String));
  const lines = tableLines(["PATH", "BELOW", "BYTES"], rows);
  await output.longResult({ subtrees: [] }, subtrees().map(formatJsonLine), lines);
}
