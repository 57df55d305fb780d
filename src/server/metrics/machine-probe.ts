/**
 * Reads what the machine offers a server: space on its disks, and memory. A disk may hang, so the
 * probe never blocks the event loop, and a scrape waits for it only briefly.
 */
import { statfs } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import type { Logger } from "../../base/index.ts";
import { readMemory } from "../host/read-memory.ts";
import type { DiskSources, MachineGauges } from "./server-gauges.ts";

/** After this timeout, a scrape uses the previous reading. */
const TIMEOUT_MS = 1000;

export class MachineProbe {
  readonly #sources: DiskSources;
  readonly #logger: Logger;
  #last: MachineGauges | undefined;
  #running: Promise<void> | null = null;

  constructor(sources: DiskSources, logger: Logger) {
    this.#sources = sources;
    this.#logger = logger;
  }

  /** The newest complete reading. */
  get last(): MachineGauges | undefined {
    return this.#last;
  }

  /** Reads again. At most one reading is under way, because each can occupy a thread. */
  async refresh(timeoutMs = TIMEOUT_MS): Promise<void> {
    this.#running ??= this.#read().finally(() => {
      this.#running = null;
    });
    await Promise.race([this.#running, sleep(timeoutMs, undefined, { ref: false })]);
  }

  async #read(): Promise<void> {
    const disks = [];
    try {
      for (const [folder, path] of this.#sources.folders) {
        const { bavail, blocks, bsize } = await statfs(path);
        disks.push({ folder, freeBytes: bavail * bsize, sizeBytes: blocks * bsize });
      }
      await this.#sources.recount();
    } catch (error) {
      this.#logger.debug("Failed to read disk usage", { error });
    }
    this.#last = { disks, memoryLimitBytes: (await readMemory()).limitBytes };
  }
}
