/** Public API of `system/http/`: small servers for probes and metrics. */
export { addGauge } from "./add-gauge.ts";
export { oneAtATime } from "./one-at-a-time.ts";
export { TextServer, probePage, serveStatus, type TextPages } from "./text-server.ts";
export { readShortBody, withoutBody } from "./without-body.ts";
