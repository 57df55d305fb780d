/**
 * Reads the memory at which the system kills this process. `process.constrainedMemory()` will not
 * do: it overlooks the limits of parent cgroups, and takes soft limits for hard ones.
 */
import { totalmem } from "node:os";
import { posix } from "node:path";
import { readFile } from "node:fs/promises";
import { parseMounts } from "../../system/index.ts";

/** Returns the text of a file; empty if it cannot be read. */
type ReadText = (file: string) => Promise<string>;

const ABSENT: readonly unknown[] = ["ENOENT", "ENOTDIR", "EACCES", "EPERM"];

const readText: ReadText = (file) => readFile(file, "utf8").catch(() => "");

/** Returns the smallest limit of this process's cgroup, its parents and the machine, in bytes. */
export async function readMemoryLimit(read = readText, machineBytes = totalmem()): Promise<number> {
  const groups = await read("/proc/self/cgroup");
  const mounts = await read("/proc/self/mountinfo");
  const inV1 = /^\d+:(?:\w+,)*memory(?:,\w+)*:(.*)$/mu.exec(groups)?.[1];
  const group = inV1 ?? /^0::(.*)$/mu.exec(groups)?.[1];
  if (group === undefined) return machineBytes;
  const texts: string[] = [];
  for (const folder of foldersOf(group, mounts, inV1 !== undefined)) {
    if (inV1 === undefined) texts.push(await read(`${folder}/memory.max`));
    else {
      // This value also covers parent cgroups that a container cannot see.
      const stat = await read(`${folder}/memory.stat`);
      texts.push(/^hierarchical_memory_limit (\d+)$/mu.exec(stat)?.[1] ?? "");
      texts.push(await read(`${folder}/memory.limit_in_bytes`));
    }
  }
  return Math.min(machineBytes, ...texts.map(Number).filter((bytes) => bytes > 0));
}

/** Like `readMemoryLimit`, but null if a file is unreadable for now, as without a descriptor. */
export function rereadMemoryLimit(): Promise<number | null> {
  const read: ReadText = (file) =>
    readFile(file, "utf8").catch((error: unknown) => {
      if (ABSENT.includes((error as NodeJS.ErrnoException).code)) return "";
      throw error;
    });
  return readMemoryLimit(read).catch(() => null);
}

/** Returns the mounted directories of a cgroup and its parents. */
function foldersOf(group: string, mounts: string, isV1: boolean): string[] {
  return parseMounts(mounts).flatMap(({ root, point, type, options }) => {
    const hasMemory = type === "cgroup" && options.includes("memory");
    if (isV1 ? !hasMemory : type !== "cgroup2") return [];
    const names = posix.relative(root, group).split("/").filter(Boolean);
    if (names[0] === "..") return [];
    return [point, ...names.map((_, last) => posix.join(point, ...names.slice(0, last + 1)))];
  });
}
