/**
 * Synchronises learners from a leader's log when memory does not reach back far enough. It finds
 * out whether the log has what a learner lacks, and is small enough (ZooKeeper 3.9
 * `snapshotSizeFactor`). The core decides what the learner gets in the end. This class also owns
 * the catch-ups, which stream the log or a snapshot.
 */
import type { Logger } from "../../base/index.ts";
import { StorageError, type LogHistory, type Storage } from "../../storage/index.ts";
import type { DataTree } from "../../tree/index.ts";
import { LinkDialect, type Run } from "../../wire/index.ts";
import type { History, LinkId, LogPlace, Lookup } from "../../zab/index.ts";
import { CatchUp } from "./catch-up.ts";

export interface LogSyncOptions {
  readonly storage: Storage;
  readonly logger: Logger;
  /**
   * Largest log to send, as a multiple of a snapshot's size; negative for never, 0 for no limit.
   */
  readonly snapshotSizeFactor: number;
}

interface StreamOptions {
  readonly zxid: bigint;
  readonly tree?: DataTree | undefined;
  readonly dialect?: LinkDialect | undefined;
}

/** Lets the receiver of a small tree outlast a burst of writes. */
const ALLOWED_DEFICIT_BYTES_MIN = 256 * 1024 * 1024;
/** Bytes of a node in a snapshot besides its path and data. */
const NODE_OVERHEAD_BYTES = 84;

export class LogSync {
  /** Memory for the backlog of a catch-up. Catch-ups share the buffered runs. */
  bufferBytesMax: number;
  readonly catchUps = new Map<LinkId, CatchUp>();
  readonly #options: LogSyncOptions;
  /** Histories by link; null while the lookup is in progress. */
  readonly #histories = new Map<LinkId, LogHistory | null>();
  /** The zxid after which a transfer last failed to read the log. */
  #failedAfter: bigint | undefined;

  constructor(options: LogSyncOptions, bufferBytesMax = Infinity) {
    this.bufferBytesMax = bufferBytesMax;
    this.#options = options;
  }

  /**
   * Looks up the transactions after `zxid` in the log. Resolves to undefined when the log does not
   * have them, or has too many. Never rejects.
   */
  async lookUp(lookup: Lookup, tree: DataTree): Promise<LogPlace | undefined> {
    const { link, zxid, isAnySize, committed = -1n } = lookup;
    const { storage, snapshotSizeFactor: factor } = this.#options;
    if (factor < 0) return undefined;
    this.#histories.set(link, null);
    let history: LogHistory | null = null;
    try {
      // Unless that failure was transient, the same transfer would fail again and again.
      if (this.#failedAfter !== undefined && zxid < this.#failedAfter) {
        await (await storage.openHistory(this.#failedAfter))?.close();
      }
      history = await storage.openHistory(zxid);
      if (history === null) return undefined;
      const { position, next } = history;
      // A log that lags behind the learner does not prove that the learner has diverged.
      if (next === undefined && position < zxid && position !== storage.lastZxid) return undefined;
      const isWanted = isAnySize || position < committed;
      const isSmall =
        isWanted ||
        factor === 0 ||
        (await history.remainingBytes()) <= factor * snapshotBytes(tree);
      if (!isSmall || !this.#histories.has(link)) return undefined;
      this.#histories.set(link, history);
      return { position, next };
    } catch (error) {
      this.#report(error);
      return undefined;
    } finally {
      if (this.#histories.get(link) !== history) await history?.close();
    }
  }

  /** Opens the log for another reader; see `Storage.openHistory`. @throws StorageError */
  open(zxid: bigint): Promise<LogHistory | null> {
    return this.#options.storage.openHistory(zxid);
  }

  /** Closes the history and catch-up of a link that is gone, or that gets something else. */
  release(link: LinkId): void {
    void this.#histories.get(link)?.close();
    this.#histories.delete(link);
    this.catchUps.get(link)?.close();
    this.catchUps.delete(link);
  }

  /** Call for each run that is applied in service. */
  applied(run: Run): void {
    for (const catchUp of this.catchUps.values()) catchUp.applied(run);
  }

  /**
   * Returns the backlog that counts against a link's queue limit. A receiver may fall behind by the
   * size of a snapshot. Beyond that, a new start is cheaper, and lets the log be purged.
   */
  excessBytes(link: LinkId, tree: DataTree): number {
    const allowedBytes = Math.max(snapshotBytes(tree), ALLOWED_DEFICIT_BYTES_MIN);
    return (this.catchUps.get(link)?.deficitBytes ?? 0) - allowedBytes;
  }

  /**
   * Yields a snapshot of `tree`, if given, and the transactions after `zxid`. Start it while all of
   * `history` is applied. Ends early when the link is released.
   * @throws StorageError when the log does not have all of them.
   */
  async *stream(
    link: LinkId,
    history: History,
    { zxid, tree, dialect = new LinkDialect() }: StreamOptions,
    caughtUp: () => void,
  ): AsyncGenerator<Buffer, void, undefined> {
    if (this.#histories.get(link)?.position !== zxid) this.release(link);
    const log = this.#histories.get(link) ?? undefined;
    const { bufferBytesMax } = this;
    const catchUp = new CatchUp({ ...this.#options, history, zxid, log, dialect, bufferBytesMax });
    this.#histories.delete(link);
    this.catchUps.set(link, catchUp);
    try {
      if (tree !== undefined) yield* catchUp.snapshot(tree);
      yield* catchUp.backlog(caughtUp);
    } catch (error) {
      // A release cancels a read, which says nothing about the log.
      if (!this.catchUps.has(link)) return;
      this.#failedAfter = catchUp.sentZxid;
      this.#report(error);
      throw error;
    } finally {
      this.release(link);
    }
  }

  #report(error: unknown): void {
    if (!(error instanceof StorageError)) throw error;
    if (error.isInterruption) return;
    this.#options.logger.warn("Cannot read the log to sync a learner", { reason: error.message });
  }
}

function snapshotBytes(tree: DataTree): number {
  return tree.approximateDataBytes + tree.nodeCount * NODE_OVERHEAD_BYTES;
}
