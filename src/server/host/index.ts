/** Public API of `server/host/`: the machine of a server, as `ensemble doctor` examines it. */
export { PauseMonitor } from "./pause-monitor.ts";
export { readHost } from "./read-host.ts";
export { readMemoryLimit, rereadMemoryLimit } from "./read-memory-limit.ts";
export { residentBytes } from "./read-memory.ts";
