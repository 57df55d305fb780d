/**
 * Divides a server's memory between the data and all else. docs/operate/capacity.md has the
 * measurements.
 */
import type { ServerConfig } from "../../config/index.ts";
import { readMemoryLimit } from "../host/index.ts";

export const MIB = 1024 * 1024;

/** What a server needs whatever its data is: its code, its heap, and the least for buffers. */
const FIXED_BYTES = 144 * MIB;
/** The data's share of the rest. The remainder is for buffers and garbage. */
const DATA_SHARE = 0.85;
/** The data's least share of the whole. It applies below 204 MiB. */
const DATA_SHARE_MIN = 0.25;

/** One server's memory limit, and its allowances for in-flight transactions. */
export interface MemoryBudget {
  readonly limitMiB: number;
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
  return { limitMiB, historyBytes: bytes / 64, requestBytes: bytes / 256, queueBytes: bytes / 32 };
}

/** Returns the most that the tree's footprint may be on a server with this limit, in bytes. */
export function footprintBytesMax(limitMiB: number): number {
  const bytes = limitMiB * MIB;
  return Math.floor(Math.max((bytes - FIXED_BYTES) * DATA_SHARE, bytes * DATA_SHARE_MIN));
}
