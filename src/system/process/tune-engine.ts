/** Tunes V8 for a server, whose request objects live for one disk write. */
import { getHeapStatistics, setFlagsFromString } from "node:v8";

const MiB = 1024 * 1024;
/** By how many percent the heap may grow between two full collections. */
const Growth = { byEngine: 0, tight: 40, roomy: 100 } as const;
/** Milliseconds between two checks of the heap. */
const checkEveryMs = 2000;

/** Call once, before the server starts. */
export function tuneEngine(): void {
  // V8 would take waiting requests for long-lived, and allocate all later ones in the old space.
  setFlagsFromString("--no-allocation-site-pretenuring");
  // Little survives a young collection, so waking other threads costs more than they help.
  setFlagsFromString("--no-parallel-scavenge");
  // Finished compilations would otherwise pile up on other threads, which then keep 20 MiB.
  setFlagsFromString("--no-maglev-destroy-on-background");
  controlHeapGrowth();
}

/**
 * V8 lets a large heap more than double. It gives a small one as little as 8 MiB of room, and new
 * buffers count against that, so large values would cause several collections a second.
 */
export function chooseGrowthPercent(usedBytes: number, limitBytes: number): number {
  if (usedBytes >= 128 * MiB) return Growth.tight;
  return usedBytes < 48 * MiB && limitBytes >= 512 * MiB ? Growth.roomy : Growth.byEngine;
}

/** Once the heap has been large, it keeps the low growth factor. */
function controlHeapGrowth(): void {
  let percent: number = Growth.byEngine;
  const timer = setInterval(() => {
    const heap = getHeapStatistics();
    const next = chooseGrowthPercent(heap.used_heap_size, heap.heap_size_limit);
    if (next !== percent) setFlagsFromString(`--heap-growing-percent=${next}`);
    percent = next;
    if (percent === Growth.tight) clearInterval(timer);
  }, checkEveryMs);
  timer.unref();
}
