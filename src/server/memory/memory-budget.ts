/**
 * Divides a server's memory between the data and all else. docs/operate/capacity.md has the
 * measurements.
 */
import { getHeapStatistics } from "node:v8";
import type { Logger } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { readVariable } from "../../system/process/read-variable.ts";
import { readMemoryLimit, rereadMemoryLimit } from "../host/index.ts";

export const MIB = 1024 * 1024;

/** What a server needs whatever its data is: its code, its heap, and the least for buffers. */
const FIXED_BYTES = 144 * MIB;
/** The data's share of the rest. The remainder is for buffers and garbage. */
const DATA_SHARE = 0.85;
/** The data's least share of the whole. It applies below 204 MiB. */
const DATA_SHARE_MIN = 0.25;
/** What clients' socket buffers may take beside data at its limit. */
const BUFFER_RESERVE_SHARE = 1 / 32;
const BUFFER_RESERVE_BYTES_MIN = 24 * MIB;
/** The heap that a server needs whatever its data is. */
const FIXED_HEAP_BYTES = 32 * MIB;
/** The share of the rest for data and clients. The remainder is for reserves and garbage. */
const HEAP_SHARE = 0.6;
const HEAP_SHARE_MIN = 1 / 8;
/** The largest young generation that V8 chooses by itself, in MiB. */
const YOUNG_MIB_MAX = 192;
const REREAD_EVERY_MS = 3000;

/** One server's memory limit, and its allowances for in-flight transactions. */
export interface MemoryBudget {
  /** Changes when the container is resized. The other values are fixed at the start. */
  limitMiB: number;
  /** The limit of V8's old generation. */
  readonly heapMiB: number;
  /** Committed transactions that are kept for learners. */
  readonly historyBytes: number;
  /** Requests of this server's clients that have no answer yet. */
  readonly requestBytes: number;
  /** Transactions that wait for one slow learner, or for a learner's own disk. */
  readonly queueBytes: number;
}

export async function readMemoryBudget({ memory }: ServerConfig): Promise<MemoryBudget> {
  const limitMiB = memory.limitMiB ?? Math.ceil((await readMemoryLimit()) / MIB);
  // With less, a few of the longest requests would fill a queue.
  const bytes = Math.max(limitMiB, 512) * MIB;
  const buffers = { historyBytes: bytes / 64, requestBytes: bytes / 256, queueBytes: bytes / 32 };
  const flags = [readVariable("NODE_OPTIONS"), ...process.execArgv].join(" ");
  const heapMiB = oldSpaceMiB(getHeapStatistics().heap_size_limit / MIB, flags);
  return { limitMiB, heapMiB, ...buffers };
}

/** Keeps a detected limit up to date; returns the function that stops it. */
export function followMemoryLimit(
  budget: MemoryBudget,
  { memory }: Pick<ServerConfig, "memory">,
  logger: Logger,
): () => void {
  if (typeof memory.limitMiB === "number") return () => undefined;
  const reread = async (): Promise<void> => {
    const bytes = await rereadMemoryLimit();
    const limitMiB = bytes === null ? budget.limitMiB : Math.ceil(bytes / MIB);
    if (limitMiB === budget.limitMiB) return;
    logger.info("The memory limit has changed", { fromMiB: budget.limitMiB, toMiB: limitMiB });
    budget.limitMiB = limitMiB;
  };
  const timer = setInterval(() => void reread(), REREAD_EVERY_MS).unref();
  return () => clearInterval(timer);
}

/** V8 reports only the sum of its generations. The young one has three semi-spaces. */
export function oldSpaceMiB(totalMiB: number, flags: string): number {
  const sizeOf = (space: string): number => {
    const flag = new RegExp(`--max[-_]${space}[-_]space[-_]size=(\\d+)`, "gu");
    return Number([...flags.matchAll(flag)].at(-1)?.[1] ?? 0);
  };
  const youngMiB = 3 * sizeOf("semi") || Math.min(YOUNG_MIB_MAX, totalMiB / 4);
  return Math.max(1, Math.floor(Math.min(totalMiB, sizeOf("old") || totalMiB - youngMiB)));
}

/** Returns the most that the tree and the clients may take of a heap of this size, in bytes. */
export function heapBytesMax(heapMiB: number): number {
  const bytes = heapMiB * MIB;
  return Math.floor(Math.max((bytes - FIXED_HEAP_BYTES) * HEAP_SHARE, bytes * HEAP_SHARE_MIN));
}

/** Returns the most that clients' socket buffers may take beside so much data and clients. */
export function bufferBytesMax(limitMiB: number, usedBytes: number): number {
  const reserveBytes = Math.max(limitMiB * MIB * BUFFER_RESERVE_SHARE, BUFFER_RESERVE_BYTES_MIN);
  return Math.max(0, footprintBytesMax(limitMiB) - usedBytes) + reserveBytes;
}

/** Returns the most that the tree's footprint may be on a server with this limit, in bytes. */
export function footprintBytesMax(limitMiB: number): number {
  const bytes = limitMiB * MIB;
  return Math.floor(Math.max((bytes - FIXED_BYTES) * DATA_SHARE, bytes * DATA_SHARE_MIN));
}
