/** Public API of `zab/`: the replication core and the contract with its driver. */
export { recoveredVolume } from "./branches/naming.ts";
export { REASONS } from "./election/restraints.ts";
export { FrameLimits } from "./frame-limits.ts";
export { ownSid } from "./leading/admit-learner.ts";
export type { HandOverFailure, HandOverProblem } from "./leading/hand-over.ts";
export type { ReconfigProblem } from "./leading/leader-reconfig.ts";
export { lagBehind, type Learner } from "./leading/learner-table.ts";
export { isWorthLookup, planLogSync, planSync, type SyncPlan } from "./leading/sync-plan.ts";
export { membershipOf, type Membership } from "./membership.ts";
export type { QuorumContact } from "./peer-context.ts";
export { defaultTiming, type PeerOptions } from "./peer-options.ts";
export { Peer } from "./peer.ts";
export { Voters, bitCount, majorityRule, type QuorumRule } from "./quorum.ts";
export {
  isEmptyReady,
  type Dial,
  type DiskOp,
  type LearnerAnomaly,
  type LinkId,
  type LogPlace,
  type Lookup,
  type PeerEvent,
  type Ready,
  type Replacement,
  type Role,
  type Send,
} from "./ready.ts";
export { COMPARISONS_MAX, DigestRequest } from "./tree-comparison.ts";
export { assertCommitKept, resolveAdoption } from "./volume.ts";
export type { History } from "./history.ts";
