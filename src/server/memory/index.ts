/** Public API of `server/memory/`: keeps a server, and the voters that it leads, within memory. */
export { ClientMemory } from "./client-memory.ts";
export { ClientRoom } from "./client-room.ts";
export { collectIfWorth, watchGarbage } from "./garbage-watch.ts";
export { followMemoryLimit, footprintBytesMax, readMemoryBudget } from "./memory-budget.ts";
export type { MemoryBudget } from "./memory-budget.ts";
export { MemoryGuard } from "./memory-guard.ts";
export { VoterLimits } from "./voter-limits.ts";
export { TenantShares } from "./tenant-shares.ts";
