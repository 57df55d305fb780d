/** Plans an import without a server. */
import { NodeList } from "../../src/subtree/index.ts";
import type { ImportOptions, ImportPlan, SubtreeNode } from "../../src/subtree/index.ts";
import { ImportPlanner, type LiveNode } from "../../src/subtree/plan-import.ts";
import { Identity } from "../../src/subtree/rules/index.ts";

export type PresentNode = SubtreeNode & LiveNode;

export function planOf(
  wanted: readonly SubtreeNode[],
  present: readonly PresentNode[],
  options: ImportOptions,
  writer = new Identity([{ scheme: "super", id: "" }]),
): Promise<ImportPlan> {
  const nodes = NodeList.of(wanted);
  const planner = new ImportPlanner(nodes, options, writer);
  for (const node of present) planner.addPresent(nodes.table.intern(node.subpath), node);
  return planner.plan();
}
