/**
 * Has the storage check every second that the server could start again from its files. The storage
 * writes missing files again. If it cannot, a snapshot replaces them, as soon as all their
 * transactions are decided.
 */
import type { Logger } from "../../base/index.ts";
import { StorageError, type Storage } from "../../storage/index.ts";
import type { DataTree } from "../../tree/index.ts";
import type { SnapshotWriter } from "./snapshot-writer.ts";

export interface FileChecksOptions {
  readonly storage: Storage;
  readonly logger: Logger;
  readonly snapshots: SnapshotWriter;
  /** Returns the tree if it has only decided transactions. */
  readonly decidedTree: () => DataTree | undefined;
  /** Called when an fsync has failed: the server must not continue. */
  readonly diskFailed: (error: StorageError) => void;
}

const CHECK_EVERY_MS = 1000;
/** Every nth check covers all files. After a failure, only those checks run. */
const CHECKS_PER_ROUND = 5;

export class FileChecks {
  readonly #options: FileChecksOptions;
  #timer: NodeJS.Timeout | undefined;
  #running: Promise<void> | undefined;
  #count = 0;
  /** The message of the last check's failure. */
  #failure: string | undefined;

  constructor(options: FileChecksOptions) {
    this.#options = options;
  }

  start(): void {
    this.#timer = setInterval(() => {
      this.#count += 1;
      const isThorough = this.#count % CHECKS_PER_ROUND === 0;
      if (this.#failure !== undefined && !isThorough) return;
      this.#running ??= this.#check(isThorough, false).finally(() => {
        this.#running = undefined;
      });
    }, CHECK_EVERY_MS);
  }

  cancel(): void {
    clearInterval(this.#timer);
  }

  /** Checks for the last time, when nothing is logged any more. */
  async finish(): Promise<void> {
    await this.#running;
    await this.#check(true, true);
  }

  async #check(isThorough: boolean, isLast: boolean): Promise<void> {
    const { storage, logger, snapshots, decidedTree, diskFailed } = this.#options;
    try {
      await storage.checkFiles({ isThorough, canSnapshot: decidedTree() !== undefined });
      if (storage.kept.lostUpTo !== null) await snapshots.drain();
      const tree = decidedTree();
      const upTo = storage.kept.lostUpTo;
      if (upTo !== null && tree !== undefined && (isLast || tree.lastProcessedZxid >= upTo)) {
        await snapshots.take(tree);
      }
      this.#failure = undefined;
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      if (error.isInterruption) return;
      if (error.code === "sync-failed") diskFailed(error);
      if (error.message === this.#failure) return;
      this.#failure = error.message;
      logger.error("Failed to preserve the files required for the next start", { error });
    }
  }
}
