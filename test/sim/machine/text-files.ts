/** Replaces `system/files/text-files.ts` in simulated processes. Only commands write such files. */
import { dirname } from "node:path";
import { operations } from "./file-operations.ts";

export function createFolder(folder: string): string | null {
  const { disk } = operations();
  if (disk.find(folder) !== undefined) return null;
  const topmost = createFolder(dirname(folder));
  disk.makeFolder(folder);
  return topmost ?? folder;
}

export function readTextIfExists(file: string): string | null {
  const { disk } = operations();
  return disk.find(file) === undefined ? null : disk.file(file, "open").bytes.toString();
}

export function writeAtomically(file: string, content: string | Uint8Array): void {
  operations().disk.install(file, content);
}

/** An installed file is durable already. */
export const syncUserFile = (): void => undefined;

/** Simulated disks do not tell their free space. */
export const isDiskFull = (): boolean => false;
