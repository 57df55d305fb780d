/**
 * Handles a full disk. The server keeps trying, with everything still in memory, until there is
 * space again. Nothing is durable meanwhile, so nothing is acknowledged. One log record marks the
 * beginning, and one the end. Other failures pass through.
 */
import type { Logger } from "../../base/index.ts";
import { isOutOfSpace } from "../../storage/index.ts";

/** The condition of the disk, for readiness checks and metrics. */
export interface DiskCondition {
  readonly isFull: boolean;
  /** Bytes of transactions that wait for the disk, full or not. */
  readonly waitingBytes: number;
  /** Milliseconds since the current fsync began; 0 unless it counts as stalled. */
  readonly stalledForMs: number;
}

/**
 * Pause between attempts, in ms: short compared with freeing space, long compared with an attempt.
 */
const RETRY_EVERY_MS = 500;

export class DiskSpace {
  readonly #logger: Logger;
  #fullSinceMs: number | undefined;
  #isGivenUp = false;
  #endPause: (() => void) | undefined;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  get isFull(): boolean {
    return this.#fullSinceMs !== undefined;
  }

  /**
   * Repeats `operation` until it no longer fails for lack of space.
   * @throws any other error of `operation`; `no-space` after `giveUp` was called.
   */
  async untilDone<T>(operation: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        const result = await operation();
        this.#setAvailable();
        return result;
      } catch (error) {
        if (!isOutOfSpace(error) || this.#isGivenUp) throw error;
        this.#setFull(error);
      }
      await this.#pause();
    }
  }

  /** Ends the repetition: from now on, an operation is tried at most once more. */
  giveUp(): void {
    this.#isGivenUp = true;
    this.#endPause?.();
  }

  #setFull(error: unknown): void {
    if (this.#fullSinceMs !== undefined) return;
    this.#fullSinceMs = performance.now();
    this.#logger.error("Disk full: nothing is acknowledged until there is space", { error });
  }

  #setAvailable(): void {
    if (this.#fullSinceMs === undefined) return;
    const durationMs = Math.round(performance.now() - this.#fullSinceMs);
    this.#fullSinceMs = undefined;
    this.#logger.info("Disk has space again", { durationMs });
  }

  async #pause(): Promise<void> {
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, RETRY_EVERY_MS);
      this.#endPause = () => {
        clearTimeout(timer);
        resolve();
      };
    });
    this.#endPause = undefined;
  }
}
