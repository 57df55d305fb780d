/**
 * Collects dead buffers early. V8 sees them as small objects, and lets 64 MiB and more pile up:
 * large requests, or a whole tree that a snapshot has replaced. Then it collects the whole heap.
 */
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { Clock } from "../../base/index.ts";
import { residentBytes } from "../host/index.ts";
import { MIB, type MemoryBudget } from "./memory-budget.ts";

const CHECK_EVERY_MS = 20;
/** Most of so many new MiB of buffers are dead, and a young collection frees them in 1 ms. */
const YOUNG_MIB = 16;
/** Full collections are left to V8 while so many MiB are free, and an eighth of the limit. */
const AMPLE_MIB = 112;
/** The pause after a collection, as a multiple of its duration. */
const COOLDOWN_FACTOR = 3;
/** With fewer free MiB there is no pause: slow writes are better than a kill. */
const SCARCE_MIB = 16;

type Collector = (options?: { type: "minor" }) => void;

let collector: Collector | undefined;

/** The growth of a size above its lowest point. */
class Growth {
  #leastBytes = Infinity;

  mibUpTo(bytes: number): number {
    this.#leastBytes = Math.min(this.#leastBytes, bytes);
    return (bytes - this.#leastBytes) / MIB;
  }

  restartAt(bytes: number): void {
    this.#leastBytes = bytes;
  }
}

/** Starts to watch; returns the function that stops it. */
export function watchGarbage(budget: Pick<MemoryBudget, "limitMiB">, clock: Clock): () => void {
  const sinceYoung = new Growth();
  const sinceFull = new Growth();
  let cooldownUntilMs = 0;
  const timer = setInterval(() => {
    const { limitMiB } = budget;
    let bytes = bufferBytes();
    if (sinceYoung.mibUpTo(bytes) >= YOUNG_MIB) {
      collectYoung();
      bytes = bufferBytes();
      sinceYoung.restartAt(bytes);
    }
    if (sinceFull.mibUpTo(bytes) < Math.max(8, limitMiB / 64)) return;
    const startMs = clock.monotonicMs();
    const freeMiB = limitMiB - residentBytes() / MIB;
    if (startMs < cooldownUntilMs && freeMiB > SCARCE_MIB) return;
    sinceFull.restartAt(bytes);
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

function bufferBytes(): number {
  return getHeapStatistics().external_memory;
}

function collect(): void {
  getCollector()();
  // Another thread frees the dead buffers, late on a busy machine. A young collection waits for it.
  collectYoung();
}

function collectYoung(): void {
  getCollector()({ type: "minor" });
}

function getCollector(): Collector {
  if (collector === undefined) setFlagsFromString("--expose-gc");
  return (collector ??= runInNewContext("gc") as Collector);
}
