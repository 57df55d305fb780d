/** Public API of `server/limits/`: how much clients may ask of a server, and how fast. */
export { createNodeLimits } from "./node-limits.ts";
export { ConnectionThrottle } from "./connection-throttle.ts";
export { BACKLOG_BYTES_MAX, BACKLOG_BYTES_MIN } from "./output-limits.ts";
export type { OutputLimits } from "./output-limits.ts";
export { RateLimitedLog } from "./rate-limited-log.ts";
export { RequestWait } from "./request-wait.ts";
export { RequestLimits } from "./request-limits.ts";
export type { LimitedConnection } from "./request-limits.ts";
