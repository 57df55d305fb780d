/** Public API of `operator/inspect/`: reads and evaluates an Ensemble with a user's permissions. */
export {
  buildManifest,
  chooseStore,
  formatStamp,
  listOf,
  outcomeOf,
  requireOperator,
  specOf,
  type Outcome,
} from "./backup-objects.ts";
export { nameUpgradeState } from "../plan/upgrade.ts";
export { placePods } from "./cluster-state.ts";
export { findEnsemble, readTarget, requireObject, targetOf } from "./find-ensemble.ts";
export type { ClusterEnsemble } from "./find-ensemble.ts";
export { readFleet, type FleetRow } from "./fleet.ts";
export { chooseOptions, findLiveMembers } from "./live-members.ts";
export { choosePod, listMemberPods, type MemberPod } from "./member-pods.ts";
export { describeState, type MemberRow } from "./member-rows.ts";
export { findColocatedMajority } from "./placement-advice.ts";
export { MemberPorts, chooseTls, requireRunning, secretEntry } from "./reach-members.ts";
export { readStatus, type EnsembleStatus } from "./read-status.ts";
export { Redactor } from "./redact.ts";
export { readEvents, readObjects } from "./report-objects.ts";
export { findFault, severityOf } from "./condition-severity.ts";
export { readLogs, readPages, type ReportFile } from "./report-pods.ts";
