/** Public API of `server/tenants/`: the leader's care of tenants' subtrees, and their usage. */
export { hideTenantLines, hideTenantPaths, hideTenantRows } from "./hide-paths.ts";
export { TenantKeeper } from "./tenant-keeper.ts";
export { reportTenants } from "./tenant-report.ts";
