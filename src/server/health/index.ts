/** Public API of `server/health/`: a server's evaluation of itself. */
export { HealthWatch } from "./health-watch.ts";
export { VitalsReader } from "./vitals-reader.ts";
