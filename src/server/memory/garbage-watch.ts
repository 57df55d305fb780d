/**
 * Collects garbage early when memory is short. V8 sees buffers as small objects, and lets 64 MiB
 * and more of dead ones pile up: large requests, or a whole tree that a snapshot has replaced.
 */
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { Clock } from "../../base/index.ts";
import { residentBytes } from "../host/index.ts";
import { MIB, type MemoryBudget } from "./memory-budget.ts";

const CHECK_EVERY_MS = 20;
/** V8 is left alone while so many MiB are free, and an eighth of the limit. */
const AMPLE_MIB = 112;
/** The pause after a collection, as a multiple of its duration. */
const COOLDOWN_FACTOR = 3;
/** With fewer free MiB there is no pause: slow writes are better than a kill. */
const SCARCE_MIB = 16;

type Collector = (options?: { type: "minor" }) => void;

let collector: Collector | undefined;

/** Starts to watch; returns the function that stops it. */
export function watchGarbage(budget: Pick<MemoryBudget, "limitMiB">, clock: Clock): () => void {
  let leastBytes = Infinity;
  let cooldownUntilMs = 0;
  const timer = setInterval(() => {
    const { limitMiB } = budget;
    const stepBytes = Math.max(8, limitMiB / 64) * MIB;
    const bytes = getHeapStatistics().external_memory;
    leastBytes = Math.min(leastBytes, bytes);
    if (bytes - leastBytes < stepBytes) return;
    const startMs = clock.monotonicMs();
    const freeMiB = limitMiB - residentBytes() / MIB;
    if (startMs < cooldownUntilMs && freeMiB > SCARCE_MIB) return;
    leastBytes = bytes;
    if (freeMiB > Math.max(AMPLE_MIB, limitMiB / 8)) return;
    collect();
    const endMs = clock.monotonicMs();
    cooldownUntilMs = endMs + (endMs - startMs) * COOLDOWN_FACTOR;
  }, CHECK_EVERY_MS).unref();
  return () => clearInterval(timer);
}

/** Collects unless the pause, which grows with the heap, is too long for so much garbage. */
export function collectIfWorth(garbageBytes: number): boolean {
  const isWorth = garbageBytes * 8 >= getHeapStatistics().used_heap_size;
  if (isWorth) collect();
  return isWorth;
}

function collect(): void {
  if (collector === undefined) setFlagsFromString("--expose-gc");
  collector ??= runInNewContext("gc") as Collector;
  collector();
  // Another thread frees the dead buffers, late on a busy machine. A young collection waits for it.
  collector({ type: "minor" });
}
