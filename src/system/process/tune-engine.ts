/** Tunes V8 for a server, whose request objects live for one disk write. */
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { onCollections } from "./collections.ts";

const MIB = 1024 * 1024;
/** By how many percent the heap may grow between two full collections. */
const Growth = { byEngine: 0, tight: 40, roomy: 100, forBuffers: 300 } as const;
/** Milliseconds between two checks of the heap. */
const CHECK_EVERY_MS = 2000;
/** Only large values cause so many full collections of a small heap between two checks. */
const FULL_COLLECTIONS_MAX = 2;
/** How full the young generation is when it is collected, in percent. The most is V8's default. */
const Trigger = { least: 4, most: 80, step: 10 } as const;
/** Moving so much to the old generation takes a young collection about 4 ms. */
const PROMOTED_BYTES_MAX = MIB;

interface HeapUse {
  readonly usedBytes: number;
  readonly limitBytes: number;
  /** Since the last check. */
  readonly fullCollections: number;
}

/** Call once, before the server starts. */
export function tuneEngine(): void {
  // V8 would take waiting requests for long-lived, and allocate all later ones in the old space.
  setFlagsFromString("--no-allocation-site-pretenuring");
  // Little survives a young collection, so waking other threads costs more than they help.
  setFlagsFromString("--no-parallel-scavenge");
  // Finished compilations would otherwise pile up on other threads, which then keep 20 MiB.
  setFlagsFromString("--no-maglev-destroy-on-background");
  // A request passes through many small methods. The default of 920 leaves most of them as calls.
  setFlagsFromString("--max-inlined-bytecode-size-cumulative=2000");
  controlHeapGrowth();
}

/**
 * V8 lets a large heap more than double. It gives a small one as little as 8 MiB of room, and new
 * buffers count against that, so large values would cause several collections a second.
 */
export function chooseGrowthPercent(percent: number, heap: HeapUse): number {
  if (heap.usedBytes >= 128 * MIB) return Growth.tight;
  if (heap.usedBytes >= 48 * MIB || heap.limitBytes < 512 * MIB) return Growth.byEngine;
  const countMax = percent === Growth.forBuffers ? 0 : FULL_COLLECTIONS_MAX;
  return heap.fullCollections > countMax ? Growth.forBuffers : Growth.roomy;
}

/** Once the heap has been large, it keeps the low growth factor. */
function controlHeapGrowth(): void {
  let percent: number = Growth.byEngine;
  let fullCollections = 0;
  onCollections((collections) => {
    fullCollections += collections.filter(({ kind }) => kind === "major").length;
  });
  const timer = setInterval(() => {
    const { used_heap_size: usedBytes, heap_size_limit: limitBytes } = getHeapStatistics();
    const next = chooseGrowthPercent(percent, { usedBytes, limitBytes, fullCollections });
    fullCollections = 0;
    if (next !== percent) setFlagsFromString(`--heap-growing-percent=${next}`);
    percent = next;
    if (percent === Growth.tight) clearInterval(timer);
  }, CHECK_EVERY_MS);
  timer.unref();
}

/**
 * A young collection takes as long as it has survivors to move. While nearly everything survives,
 * as when a client sets a million watches, earlier collections divide that work into short pauses.
 * The pause itself is no guide, because it also grows while other processes have the CPU.
 */
export function chooseTriggerPercent(percent: number, promotedBytes: number): number {
  const fitting = Math.floor((percent * PROMOTED_BYTES_MAX) / Math.max(1, promotedBytes));
  return Math.max(Trigger.least, Math.min(Trigger.most, percent + Trigger.step, fitting));
}

/**
 * Early collections also promote what would have died soon, and so cost throughput.
 *
 * @param isWanted whether anybody gains by short pauses.
 */
export function controlPauses(isWanted: () => boolean): void {
  let percent: number = Trigger.most;
  let oldBytes = oldSpaceBytes();
  onCollections(({ length }) => {
    const grownBytes = oldSpaceBytes() - oldBytes;
    oldBytes += grownBytes;
    const next = isWanted() ? chooseTriggerPercent(percent, grownBytes / length) : Trigger.most;
    if (next !== percent) setFlagsFromString(`--minor-gc-task-trigger=${next}`);
    percent = next;
  });
}

function oldSpaceBytes(): number {
  const old = getHeapSpaceStatistics().find((space) => space.space_name === "old_space");
  return old?.space_used_size ?? 0;
}
