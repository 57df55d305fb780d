/**
 * The rules for writing to a target, which imports, restores, `cp`, `mv` and mirrors all follow:
 *
 * - Compare with the ACL that the target will store, and notice a write without effect.
 * - Never empty a value, nor show it to somebody whom its ACL excludes.
 * - Fill a read-only znode under an interim ACL, and set its own last.
 * - Free quota before using it, and check first that a plan fits.
 * - Continue sequence numbers.
 * - Write at the servers' original path, whatever the chroot.
 */
export { targetRootOf } from "./chroot.ts";
export { RAISE_MAX, planRaise, raiseOps } from "./counters.ts";
export { Identity } from "./identity.ts";
export { FILL_PERMS, interimAcl, isInterim, lastingAcl } from "./interim-acl.ts";
export { describeExposed, opens, type AclChange, type AclsByPath } from "./protection.ts";
export { checkQuota, checkResult, type Growth } from "./quota.ts";
export { serverPathOf } from "./tenants.ts";
export { AclReplaced, Target, type StoredAcls } from "./target.ts";
