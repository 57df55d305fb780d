/** Public API of `console/`: the web console's server. */
export type { BaseView, DeletionView, Holdings, When } from "./api/backups.ts";
export { digestLogins } from "./admin-access.ts";
export type { Caller } from "./api/session.ts";
export { ArchiveBackups } from "./backups/archive-backups.ts";
export type { Backups } from "./backups/backups.ts";
export { createTokenGate } from "./gate.ts";
export type { Gate } from "./gate.ts";
export { startConsole } from "./http/console-server.ts";
export type { PageFiles } from "./http/serve-page.ts";
export { Site } from "./site.ts";
