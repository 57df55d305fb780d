/** Public API of `diagnose/`: the state and the load of any ensemble. */
export type { Load, Rates } from "./load/load-result.ts";
export { growthOf, requestRatesOf } from "./load/member-load.ts";
export { sampleLoad, type Reading } from "./load/sample-load.ts";
export { sumLoad } from "./load/sum-load.ts";
export { adviseOnAlerts } from "./status/advice.ts";
export { aimAtResponding } from "./status/aim-command.ts";
export { askArchiver } from "./status/ask-archiver.ts";
export { evaluateStatus } from "./status/evaluate-status.ts";
export { gatherForUser, gatherStatus, reportOf, type Probe } from "./status/gather-status.ts";
export {
  describeProblem,
  isAlternative,
  isFault,
  isCallerRejected,
  problemOfCause,
  type Problem,
} from "./status/problems.ts";
export type { MemberStatus, Status } from "./status/status-result.ts";
export { fullnessOf, tabulateTenants } from "./status/tenants.ts";
export { compareRunning, type Comparison } from "./migration/compare-running.ts";
export { findProcess } from "./migration/find-process.ts";
