/** Public API of `console/`: the web console's server. */
export type { Caller, EnsembleChoice } from "./api/session.ts";
export { ArchiveBackups } from "./backups/archive-backups.ts";
export type { Backups } from "./backups/backups.ts";
export { ConsoleError } from "./console-error.ts";
export { EnsembleContext } from "./ensemble-context.ts";
export { acceptToken, createTokenGate, type Gate, type TokenCheck } from "./gate.ts";
export { startConsole } from "./http/console-server.ts";
export { askRelayed, type Relay } from "./http/relay.ts";
export type { PageFiles } from "./http/serve-page.ts";
