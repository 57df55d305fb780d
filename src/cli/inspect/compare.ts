/**
 * `ensemble inspect compare LEFT RIGHT`: shows where two snapshots differ in nodes and bytes.
 * ZooKeeper's counterpart is SnapshotComparer, which has the same thresholds.
 */
import { countOf } from "../../base/index.ts";
import { readKeyFile } from "../../storage/index.ts";
import { SortedRecords } from "../../system/index.ts";
import type { SnapshotNode } from "../../wire/index.ts";
import { formatJsonLine } from "../shared/output/json-line.ts";
import type { Output } from "../shared/output/output.ts";
import { tableLines } from "../shared/output/table.ts";
import { readTreeSizes, type SubtreeSize } from "./tree-sizes.ts";

/** The smallest differences that are shown. A subtree is shown if it reaches one of them. */
export interface Thresholds {
  readonly nodes: number;
  readonly bytes: number;
}

type Size = Omit<SubtreeSize, "path">;

/** The sizes of both trees, and numbers of nodes. */
type Totals = Record<"left" | "right", Size> & Record<"onlyLeft" | "onlyRight" | "changed", number>;

/** The size of a subtree on the right, and how much larger it is than on the left. */
interface Difference extends SubtreeSize {
  readonly nodesAdded: number;
  readonly bytesAdded: number;
}

/** With the node's zxids and versions on each side; "" where it does not exist. */
type Compared = Difference & Record<"left" | "right", string>;

export async function compareSnapshots(
  leftFile: string,
  rightFile: string,
  { keyFile, ...thresholds }: Thresholds & { readonly keyFile?: string },
  output: Output,
): Promise<void> {
  const keys = readKeyFile(keyFile);
  const all = new SortedRecords(addUp);
  await readTreeSizes(leftFile, keys, output, ({ path, nodes, bytes }, stat) => {
    const left = versionOf(stat);
    all.add({ path, nodes: 0, bytes: 0, nodesAdded: -nodes, bytesAdded: -bytes, left, right: "" });
  });
  await readTreeSizes(rightFile, keys, output, ({ path, nodes, bytes }, stat) => {
    const right = versionOf(stat);
    all.add({ path, nodes, bytes, nodesAdded: nodes, bytesAdded: bytes, left: "", right });
  });
  const empty = { nodes: 0, bytes: 0 };
  const totals = { left: empty, right: empty, onlyLeft: 0, onlyRight: 0, changed: 0 };
  const shown = new SortedRecords<Difference>();
  const onProgress = output.progress.of("Nodes compared");
  all.values().forEach(({ path, nodes, bytes, nodesAdded, bytesAdded, left, right }, index) => {
    onProgress(index);
    if (path === "/") {
      totals.left = { nodes: nodes - nodesAdded, bytes: bytes - bytesAdded };
      totals.right = { nodes, bytes };
    }
    if (left !== right) totals[left ? (right ? "changed" : "onlyLeft") : "onlyRight"] += 1;
    if (nodesAdded === 0 && bytesAdded === 0) return;
    if (Math.abs(nodesAdded) < thresholds.nodes && Math.abs(bytesAdded) < thresholds.bytes) return;
    shown.add({ path, nodes, bytes, nodesAdded, bytesAdded });
  });
  await output.longResult(
    { ...totals, subtrees: [] },
    shown.values().map(formatJsonLine),
    toText(totals, shown),
  );
}

function versionOf(stat?: SnapshotNode["stat"]): string {
  return stat === undefined ? "" : [stat.czxid, stat.mzxid, stat.version, stat.aversion].join();
}

function addUp(one: Compared, other: Compared): Compared {
  const sum = { ...one, left: one.left || other.left, right: one.right || other.right };
  for (const key of ["nodes", "bytes", "nodesAdded", "bytesAdded"] as const) sum[key] += other[key];
  return sum;
}

function* toText(totals: Totals, shown: SortedRecords<Difference>): Generator<string> {
  yield `left: ${countOf(totals.left.nodes, "node")}, ${totals.left.bytes} bytes`;
  yield `right: ${countOf(totals.right.nodes, "node")}, ${totals.right.bytes} bytes`;
  yield `only left: ${countOf(totals.onlyLeft, "node")}`;
  yield `only right: ${countOf(totals.onlyRight, "node")}`;
  yield `changed: ${countOf(totals.changed, "node")}`;
  if (shown.values().next().done === true) return;
  yield "";
  yield* tableLines(["PATH", "NODES", "NODES+", "BYTES", "BYTES+"], () =>
    shown.values().map(({ path, nodes, nodesAdded, bytes, bytesAdded }) => {
      return [path, String(nodes), signed(nodesAdded), String(bytes), signed(bytesAdded)];
    }),
  );
}

function signed(value: number): string {
  return value > 0 ? `+${value}` : String(value);
}
