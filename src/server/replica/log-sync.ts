/**
 * Synchronises learners from a leader's log when memory does not reach back far enough. It finds
 * out whether the log has what a learner lacks, and is small enough (ZooKeeper 3.9
 * `snapshotSizeFactor`). Then it makes packets of the log at the pace of the link. The core decides
 * what the learner gets in the end.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Logger } from "../../base/index.ts";
import { StorageError, type LogHistory, type Storage } from "../../storage/index.ts";
import type { DataTree } from "../../tree/index.ts";
import { JuteWriter, PacketType, writeQuorumPacket } from "../../wire/index.ts";
import type { LinkId, LogPlace, Lookup } from "../../zab/index.ts";

export interface LogSyncOptions {
  readonly storage: Storage;
  readonly logger: Logger;
  /**
   * Largest log to send, as a multiple of a snapshot's size; negative for never, 0 for no limit.
   */
  readonly snapshotSizeFactor: number;
}

const PIECE_BYTES = 64 * 1024;

/** Bytes of a node in a snapshot besides its path and data. */
const NODE_OVERHEAD_BYTES = 84;

/** Pause between two reads of the log for transactions that are not on disk yet, in ms. */
const POLL_MS = 20;

export class LogSync {
  readonly #options: LogSyncOptions;
  /** Histories by link; null while the lookup is in progress. */
  readonly #histories = new Map<LinkId, LogHistory | null>();
  /** The zxid after which a transfer last failed to read the log. */
  #failedAfter: bigint | undefined;

  constructor(options: LogSyncOptions) {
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
    const snapshotBytes = tree.approximateDataBytes + tree.nodeCount * NODE_OVERHEAD_BYTES;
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
        isWanted || factor === 0 || (await history.remainingBytes()) <= factor * snapshotBytes;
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

  /** Closes the history of a link that is gone, or that gets something else. */
  release(link: LinkId): void {
    void this.#histories.get(link)?.close();
    this.#histories.delete(link);
  }

  /**
   * Yields a PROPOSAL and a COMMIT for each transaction that was looked up for `link`, up to
   * `upTo`. Ends early when the link is released.
   * @throws StorageError when the log does not have all of them.
   */
  async *packets(link: LinkId, upTo: bigint): AsyncGenerator<Buffer, void, undefined> {
    const history = this.#histories.get(link);
    if (history === undefined || history === null) return;
    const writer = new JuteWriter(2 * PIECE_BYTES);
    try {
      while (history.position < upTo && this.#histories.get(link) === history) {
        const found = await history.read();
        // Transactions that other servers have committed may not be on this disk yet.
        if (found.length === 0) await sleep(POLL_MS);
        for (const { zxid, payload } of found) {
          if (zxid > upTo) break;
          writePair(writer, zxid, payload);
          if (writer.length >= PIECE_BYTES) yield writer.takeCopy();
        }
        if (writer.length > 0) yield writer.takeCopy();
      }
    } catch (error) {
      // A release cancels a read, which says nothing about the log.
      if (this.#histories.get(link) !== history) return;
      this.#failedAfter = history.position;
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

function writePair(writer: JuteWriter, zxid: bigint, payload: Buffer): void {
  const rest = { zxid, authInfo: null };
  writeQuorumPacket(writer, { ...rest, type: PacketType.proposal, data: payload });
  writeQuorumPacket(writer, { ...rest, type: PacketType.commit, data: null });
}
