/** Public API of `server/accounts/`: how much each identity uses of a server, and its limits. */
export { Account, Usage } from "./account.ts";
export { Accounts } from "./accounts.ts";
export { Meter } from "./meter.ts";
export { Scheduler } from "./scheduler.ts";
export { Flow, REQUEST_EXTRA_BYTES, Share } from "./share.ts";
