/** Public API of `server/traffic/`: finds the paths and the sessions that make the load. */
export { Traffic } from "./traffic.ts";
export type { Counts } from "./heavy-hitters.ts";
