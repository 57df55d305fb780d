/** Public API of `server/memory/`: keeps a server, and the voters that it leads, within memory. */
export { ClientMemory } from "./client-memory.ts";
export { watchGarbage } from "./garbage-watch.ts";
export { footprintBytesMax, readMemoryBudget, type MemoryBudget } from "./memory-budget.ts";
export { MemoryGuard } from "./memory-guard.ts";
