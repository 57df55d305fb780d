/** Counts the files and sockets that this process has open, and may have open; only on Linux. */
import { opendirSync, readFileSync, type Dir } from "node:fs";
import type { Steps } from "../../base/index.ts";

export interface FileDescriptors {
  readonly open: number;
  readonly max: number;
}

/** Reads `/proc`, which does not touch a disk. Returns -1 for no limit, and null if it fails. */
export function readDescriptorLimit(): number | null {
  try {
    const limits = readFileSync("/proc/self/limits", "utf8");
    return Number(/^Max open files\s+(\d+)/mu.exec(limits)?.[1] ?? -1);
  } catch {
    // Not Linux, or no descriptor is left to read with.
    return null;
  }
}

/** Takes steps, because each connection has a descriptor. Returns null if it fails. */
export function* readFileDescriptors(): Steps<FileDescriptors | null> {
  const max = readDescriptorLimit();
  if (max === null) return null;
  let folder: Dir | undefined;
  try {
    folder = opendirSync("/proc/self/fd");
    let open = 0;
    for (; folder.readSync() !== null; open++) yield;
    return { open, max };
  } catch {
    return null;
  } finally {
    folder?.closeSync();
  }
}
