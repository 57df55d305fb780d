/** Public API of `observe/`: logging and summaries of measured values. */
export { nullLogger } from "./logger.ts";
export type { LogFields, Logger } from "./logger.ts";
export { Summary } from "./summary.ts";
export { SampledTimer } from "./sampled-timer.ts";
export { nextRate } from "./rate.ts";
export type { Rate } from "./rate.ts";
