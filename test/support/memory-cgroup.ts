/** A cgroup with a memory limit, below the one of this process. It needs root and cgroup v1. */
import { accessSync, constants, readFileSync } from "node:fs";
import { Cgroup, ownFolder } from "./cgroup.ts";

/** Returns why this process cannot create such a cgroup; null if it can. */
export function whyNoMemoryCgroup(): string | null {
  try {
    accessSync(ownFolder("memory"), constants.W_OK);
    return null;
  } catch (error) {
    return `cannot create a cgroup: ${String(error)}`;
  }
}

export class MemoryCgroup extends Cgroup {
  constructor(limitBytes: number) {
    super("memory", { limit_in_bytes: limitBytes, swappiness: 0 });
  }

  /** Processes that the kernel has killed for memory. */
  get killCount(): number {
    return this.#read("memory.oom_control", "oom_kill");
  }

  /** Memory that the kernel cannot take back. */
  get anonymousBytes(): number {
    return this.#read("memory.stat", "rss");
  }

  /** Mostly cached inodes and directory entries. */
  get kernelBytes(): number {
    return Number(readFileSync(`${this.folder}/memory.kmem.usage_in_bytes`, "utf8"));
  }

  #read(file: string, name: string): number {
    const text = readFileSync(`${this.folder}/${file}`, "utf8");
    return Number(new RegExp(`^${name} (\\d+)$`, "mu").exec(text)?.[1]);
  }
}
