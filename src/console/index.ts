/** Public API of `console/`: the web console's server. */
export type { Caller, EnsembleList } from "./api/session.ts";
export { ArchiveBackups } from "./backups/archive-backups.ts";
export type { Backups } from "./backups/backups.ts";
export { ConsoleError } from "./console-error.ts";
export { EnsembleContext } from "./ensemble-context.ts";
export {
  acceptToken,
  createTokenAuthorizer,
  type Authorizer,
  type TokenCheck,
} from "./authorizer.ts";
export { startConsole } from "./http/console-server.ts";
export { callViaRelay, type Relay } from "./http/relay.ts";
export type { PageFiles } from "./http/serve-page.ts";
