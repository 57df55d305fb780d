/** Public API of `system/watchdog/`: runs a command that must stop before a lease ends. */
export { GuardedCommand } from "./guarded-command.ts";
export type { Order, Outcome, Report } from "./messages.ts";
export { stdioWith } from "./pass-descriptors.ts";
export { exitCodeOfSignal } from "./process-group.ts";
export { Watchdog } from "./watchdog.ts";
