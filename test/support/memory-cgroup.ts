/** A cgroup with a memory limit, below the one of this process. It needs root and cgroup v1. */
import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { accessSync, constants, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";

/** In v2, a cgroup with processes cannot limit children, so this process would have to move. */
function ownFolder(): string {
  const path = /^\d+:memory:(.*)$/mu.exec(readFileSync("/proc/self/cgroup", "utf8"))?.[1];
  if (path === undefined) throw new Error("no memory controller of cgroup v1");
  return `/sys/fs/cgroup/memory${path}`;
}

/** Returns why this process cannot create such a cgroup; null if it can. */
export function whyNoMemoryCgroup(): string | null {
  try {
    accessSync(ownFolder(), constants.W_OK);
    return null;
  } catch (error) {
    return `cannot create a cgroup: ${String(error)}`;
  }
}

export class MemoryCgroup {
  readonly #folder = `${ownFolder()}/ensemble-test-${randomUUID()}`;

  constructor(limitBytes: number) {
    mkdirSync(this.#folder);
    writeFileSync(`${this.#folder}/memory.limit_in_bytes`, String(limitBytes));
    writeFileSync(`${this.#folder}/memory.swappiness`, "0");
    process.once("exit", this.#removeAtExit);
  }

  /** The words before a command that make it run in this cgroup. */
  get launcher(): string[] {
    return ["/bin/sh", "-c", 'echo $$ > "$0" && exec "$@"', `${this.#folder}/cgroup.procs`];
  }

  /** Processes that the kernel has killed for memory. */
  get killCount(): number {
    return this.#read("memory.oom_control", "oom_kill");
  }

  /** Memory that the kernel cannot take back. */
  get anonymousBytes(): number {
    return this.#read("memory.stat", "rss");
  }

  /** Call it when the processes are gone. */
  remove(): void {
    rmdirSync(this.#folder);
    process.off("exit", this.#removeAtExit);
  }

  /** After an interruption, the processes that were started in this cgroup may still run. */
  readonly #removeAtExit = (): void => {
    const script = 'until rmdir "$0"; do xargs -r kill -9 < "$0/cgroup.procs"; sleep 0.1; done';
    spawnSync("/bin/sh", ["-c", script, this.#folder], { timeout: 10_000 });
  };

  #read(file: string, name: string): number {
    const text = readFileSync(`${this.#folder}/${file}`, "utf8");
    return Number(new RegExp(`^${name} (\\d+)$`, "mu").exec(text)?.[1]);
  }
}
