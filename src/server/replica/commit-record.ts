/**
 * Periodically saves the committed zxid, so that after a restart the server knows what no leader
 * may truncate. The record is only a lower bound, and no write waits for it. The ancestry is saved
 * with it.
 */
import type { Storage } from "../../storage/index.ts";
import type { VolumeRecord } from "../../wire/index.ts";
import type { Peer } from "../../zab/index.ts";
import type { DiskQueue } from "./disk-queue.ts";

const SAVE_EVERY_MS = 10_000;

export class CommitRecord {
  readonly #peer: Peer;
  readonly #disk: DiskQueue;
  readonly #storage: Storage;
  #saved: bigint | undefined;
  #savedEpoch: number | undefined;
  #mismatchSince: bigint | null | undefined;
  #dueAtMs = 0;
  #servedAtMs = Infinity;
  #snapshotCount = 0;
  #epoch: number | undefined;

  constructor(peer: Peer, disk: DiskQueue, storage: Storage) {
    this.#peer = peer;
    this.#disk = disk;
    this.#storage = storage;
  }

  /** Saves at once in a new epoch, which would win elections even if older logs were restored. */
  tick(nowMs: number, snapshotCount = 0): void {
    // After a crash, a snapshot that is newer than the record would count as a client write.
    if (snapshotCount !== this.#snapshotCount) this.#dueAtMs = 0;
    this.#snapshotCount = snapshotCount;
    const { currentEpoch, isServing, lastZxid } = this.#peer;
    if (isServing) this.#servedAtMs = nowMs;
    // An election must not wait for this fsync, but a refusal or an outage must not prevent it.
    else if (this.#peer.rejection === undefined && nowMs < this.#servedAtMs + SAVE_EVERY_MS) return;
    const epoch = isServing ? currentEpoch : undefined;
    if (nowMs < this.#dueAtMs && epoch === this.#epoch) return;
    if (lastZxid === this.#saved) return;
    this.#epoch = epoch;
    this.#dueAtMs = nowMs + SAVE_EVERY_MS;
    void this.save();
  }

  /** Saves since when the digests are wrong; see `ReplicatedTree.mismatchSince`. */
  noteDigests(mismatchSince: bigint | null | undefined): void {
    if (mismatchSince === this.#mismatchSince) return;
    this.#mismatchSince = mismatchSince;
    const wrongDigestZxid = mismatchSince ?? undefined;
    void this.#storage.amendVolume({ wrongDigestZxid }).catch(() => undefined);
  }

  /**
   * Returns what to save in place of a record of the peer, which knows nothing of the saves here.
   * The peer may have given up its history, so the committed zxid waits for the next save.
   */
  merge(record: VolumeRecord): VolumeRecord {
    this.#saved = undefined;
    this.#dueAtMs = 0;
    if (this.#mismatchSince === undefined) return record;
    return { ...record, wrongDigestZxid: this.#mismatchSince ?? undefined };
  }

  /** Never rejects: the next log write will surface any disk error. */
  async save(): Promise<void> {
    const { committedZxid: committed, branch, currentEpoch } = this.#peer.standing;
    const durable = this.#disk.durableZxid;
    const { storedAncestry: ancestry, isServing } = this.#peer;
    if (durable === undefined || (committed === undefined && !isServing)) return;
    // A quorum may commit what this server's own disk does not have yet.
    const zxid = committed === undefined || committed < durable ? committed : durable;
    if (zxid !== undefined && zxid === this.#saved && currentEpoch === this.#savedEpoch) return;
    this.#saved = zxid;
    this.#savedEpoch = currentEpoch;
    const changes = branch?.isAlone === true ? { ancestry } : { ancestry, committedZxid: zxid };
    await this.#storage.amendVolume(changes).catch(() => undefined);
  }
}
