/** Public API of `server/accounts/`: how much each identity uses of a server, and its limits. */
export type { Account, Usage } from "./account.ts";
export { Accounts } from "./accounts.ts";
export { Meter } from "./meter.ts";
