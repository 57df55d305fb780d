/** Public API of `server/tenants/`: the leader's care of tenants' subtrees, and their usage. */
export { TenantKeeper } from "./tenant-keeper.ts";
export { reportTenants } from "./tenant-report.ts";
