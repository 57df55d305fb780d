/** Public API of `console/kubernetes/`: the console of Ensembles on a cluster. */
export { findChartConsole } from "./chart-console.ts";
export { findBackups } from "./cluster-backups.ts";
export { createClusterContext, withConsoleErrors } from "./cluster-context.ts";
export { ClusterAuthorizer } from "./cluster-authorizer.ts";
export { findMissingPermissions, findOwnUser, accessCheckFor } from "./permissions.ts";
export { TimedCache } from "./timed-cache.ts";
export { overForwardedPorts } from "./transports.ts";
