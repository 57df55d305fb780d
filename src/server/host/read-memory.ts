/** Reads the memory limit of this container, and the use of swap. */
import type { HostReport } from "../../admin/index.ts";
import { readMemoryLimit } from "./read-memory-limit.ts";
import { readProc } from "./read-proc.ts";

export async function readMemory(): Promise<HostReport["memory"]> {
  const [machine, own] = await Promise.all([readProc("meminfo"), readProc("self/status")]);
  const total = bytesOf(machine, "SwapTotal");
  const free = bytesOf(machine, "SwapFree");
  return {
    limitBytes: await readMemoryLimit(),
    machineSwapBytes: total === null || free === null ? null : total - free,
    processSwapBytes: bytesOf(own, "VmSwap"),
  };
}

let lastResidentBytes = 0;

/** Returns the RSS, or its last known value: on Linux, reading it needs a free descriptor. */
export function residentBytes(): number {
  try {
    return (lastResidentBytes = process.memoryUsage.rss());
  } catch {
    return lastResidentBytes;
  }
}

function bytesOf(text: string, name: string): number | null {
  const kib = new RegExp(`^${name}:\\s+(\\d+) kB$`, "mu").exec(text)?.[1];
  return kib === undefined ? null : Number(kib) * 1024;
}
