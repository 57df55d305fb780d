/** Public API of `operator/members/`: reads the state of members and sends them requests. */
export { FailedHandOvers } from "./failed-hand-overs.ts";
export { MembershipCache } from "./membership-cache.ts";
export { NetworkMemberAccess } from "./network-member-access.ts";
export { ReleaseCache } from "./release-cache.ts";
export { accessDuring } from "./run-access.ts";
export { operatorDigest } from "./operator-digest.ts";
