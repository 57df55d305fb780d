/** Public API of `system/`: the clock, timers, back-off, streams and mounts. */
export { backoffMs, type BackoffRange } from "./backoff.ts";
export { detectTls } from "./detect-tls.ts";
export type { Environment } from "./environment.ts";
export { KnownAddresses } from "./known-addresses.ts";
export { loadTls } from "./load-tls.ts";
export { mergeRuns } from "./merge-runs.ts";
export { findMount, parseMounts } from "./mount-table.ts";
export { ANSWER_BYTES_MAX, readAnswer, readStream } from "./read-stream.ts";
export { SortedRecords } from "./sorted-records.ts";
export { escapeForTerminal, escapeLine } from "./terminal-text.ts";
export { onAbort, pause, systemTimers, unlessAborted, type Timers } from "./timers.ts";
export { countingSleep, serverClock, type SleepTimers } from "./timers.ts";
