/** Public API of `operator/plan/`: pure functions that decide what to do next. */
export { describeConditions } from "./conditions.ts";
export type { EnsembleStep } from "./ensemble-action.ts";
export type {
  EnsembleObserved,
  ImportReading,
  ObservedMember as ObservedEnsembleMember,
} from "./ensemble-observed.ts";
export type { ImportedServer } from "./ensemble-recorded.ts";
export type { EnsembleWanted } from "./ensemble-wanted.ts";
export { describeMembers } from "./member-status.ts";
export type { ObservedProcess, ObservedProcesses } from "./observed-process.ts";
export { planEnsemble } from "./plan-ensemble.ts";
export { planProcesses, type ProcessAction } from "./plan-processes.ts";
export { followProgress, isOverdue, type Progress } from "./progress.ts";
