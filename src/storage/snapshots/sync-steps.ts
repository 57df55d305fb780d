/**
 * Decides when to fsync a growing snapshot. A log fsync queues behind a snapshot fsync, so the
 * steps are small while the log is in use. They grow if the disk would otherwise spend more than
 * half its time in these fsyncs.
 */

const KIB = 1024;
const SMALL_STEP_BYTES_MIN = 256 * KIB;
const SMALL_STEP_BYTES_MAX = 4096 * KIB;
const LARGE_STEP_BYTES = 32_768 * KIB;

export class SyncSteps {
  readonly #isBesideLog: boolean;
  #unsyncedBytes = 0;
  #restsUntilMs = 0;

  constructor(isBesideLog: boolean) {
    this.#isBesideLog = isBesideLog;
  }

  /** Counts written bytes, and returns true if an fsync is due. */
  wrote(bytes: number, nowMs: number): boolean {
    this.#unsyncedBytes += bytes;
    if (!this.#isBesideLog) return this.#unsyncedBytes >= LARGE_STEP_BYTES;
    const stepBytes = nowMs < this.#restsUntilMs ? SMALL_STEP_BYTES_MAX : SMALL_STEP_BYTES_MIN;
    return this.#unsyncedBytes >= stepBytes;
  }

  synced(startMs: number, endMs: number): void {
    this.#unsyncedBytes = 0;
    this.#restsUntilMs = endMs + (endMs - startMs);
  }
}
