/** Public API of `subtree/`: a part of a tree as text, read from an ensemble or imported. */
export { exportLive } from "./export-live.ts";
export { compareSubtree, importSubtree } from "./import-tree.ts";
export type { ComparedPlan, SubtreeImport } from "./import-tree.ts";
export { batchSteps } from "./plan-batches.ts";
export { describeStep, planImport } from "./plan-import.ts";
export type { ImportOptions, ImportPlan, ImportStep } from "./plan-import.ts";
export { describeExposed } from "./protection.ts";
export { isHidden, readSubtree, type LiveNode, type LiveSubtree } from "./read-subtree.ts";
export { SubtreeError } from "./subtree-error.ts";
export {
  SubtreeParser,
  bySubpath,
  formatEntry,
  formatSubtree,
  pathAt,
  subpathIn,
} from "./subtree-format.ts";
export type { Subtree, SubtreeNode } from "./subtree-format.ts";
