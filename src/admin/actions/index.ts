/** Public API of `admin/actions/`: what commands and the console do at admin ports. */
export { ZOOKEEPER_TRANSFER_UNSUPPORTED, postAdmin } from "./admin-access.ts";
export {
  ActionError,
  AdminContext,
  auditName,
  type ActionScope,
  type AdminContextOptions,
} from "./admin-context.ts";
export { ResponseCache } from "./response-cache.ts";
export { readListing } from "./ask-by-words.ts";
export { askSession } from "./ask-sessions.ts";
export { findSession } from "./find-session.ts";
export { SESSIONS_AT_ONCE_MAX, listClients } from "./list-clients.ts";
export {
  askEnsemble,
  gapsOf,
  reachServers,
  type Server,
  type UnavailableServer,
} from "./reach-servers.ts";
export { balancesOf, rebalance } from "./rebalance.ts";
