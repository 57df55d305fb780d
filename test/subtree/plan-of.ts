/** Plans an import without a server. */
import { ImportPlanner, NodeList } from "../../src/subtree/index.ts";
import type { ImportOptions, ImportPlan, SubtreeNode } from "../../src/subtree/index.ts";
import type { LiveNode } from "../../src/subtree/plan-import.ts";

export type PresentNode = SubtreeNode & LiveNode;

export function planOf(
  wanted: readonly SubtreeNode[],
  present: readonly PresentNode[],
  options: ImportOptions,
): Promise<ImportPlan> {
  const nodes = NodeList.of(wanted);
  const planner = new ImportPlanner(nodes, options);
  for (const node of present) planner.addPresent(nodes.table.intern(node.subpath), node);
  return planner.plan();
}
