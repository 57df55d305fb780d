/**
 * Decides when to save the core's volume record, so that after a restart the server knows what no
 * leader may truncate. The commit in it is only a lower bound, and no write waits for it.
 */
import type { Storage } from "../../storage/index.ts";
import type { Peer } from "../../zab/index.ts";
import type { DiskQueue } from "./disk-queue.ts";
import type { ReplicatedTree } from "./replicated-tree.ts";

const SAVE_EVERY_MS = 10_000;
const PROBE_EVERY_MS = 1000;

interface Parts {
  readonly peer: Peer;
  readonly disk: DiskQueue;
  readonly state: ReplicatedTree;
  readonly storage: Storage;
}

export class Checkpoints {
  readonly #parts: Parts;
  /** The commit and the epoch of the last save. */
  #saved: bigint | undefined;
  #savedEpoch: number | undefined;
  #mismatchSince: bigint | null | undefined;
  #dueAtMs = 0;
  #servedAtMs = Infinity;
  #snapshotCount = 0;
  #epoch: number | undefined;
  #probe = { isWritable: false, dueAtMs: 0 };
  #isProbing = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Saves at once in a new epoch, which would win elections even if older logs were restored. */
  tick(nowMs: number, snapshotCount = 0): void {
    const { peer, state } = this.#parts;
    if (state.mismatchSince !== this.#mismatchSince) void this.#write();
    if (peer.volumeState !== "complete") this.#saved = undefined;
    // After a crash, a snapshot that is newer than the record would count as a client write.
    if (snapshotCount !== this.#snapshotCount) this.#dueAtMs = 0;
    this.#snapshotCount = snapshotCount;
    if (peer.isServing) this.#servedAtMs = nowMs;
    // An election must not wait for this fsync, but a refusal or an outage must not prevent it.
    else if (peer.rejection === undefined && nowMs < this.#servedAtMs + SAVE_EVERY_MS) return;
    const epoch = peer.isServing ? peer.currentEpoch : undefined;
    if (nowMs < this.#dueAtMs && epoch === this.#epoch) return;
    if (peer.lastZxid === this.#saved) return;
    if (this.#hasNews() && this.#write() === undefined) return;
    this.#epoch = epoch;
    this.#dueAtMs = nowMs + SAVE_EVERY_MS;
  }

  /** Saves the last commits at a stop. Never rejects. */
  async finish(): Promise<void> {
    if (this.#hasNews()) await this.#write();
  }

  /**
   * Whether this server could take part in an election, which has to write to the disk. An idle
   * disk shows nothing, so this begins a save if none was tried recently.
   */
  isWritable(): boolean {
    const nowMs = performance.now();
    if (nowMs >= this.#probe.dueAtMs && !this.#isProbing) void this.#runProbe();
    return this.#probe.isWritable && nowMs < this.#probe.dueAtMs + PROBE_EVERY_MS;
  }

  async #runProbe(): Promise<void> {
    this.#isProbing = true;
    const isWritable = await this.#write();
    this.#isProbing = false;
    if (isWritable !== undefined)
      this.#probe = { isWritable, dueAtMs: performance.now() + PROBE_EVERY_MS };
  }

  #hasNews(): boolean {
    const { isServing, currentEpoch } = this.#parts.peer;
    const zxid = this.#durableCommit();
    if (zxid === undefined) return isServing;
    return zxid !== this.#saved || currentEpoch !== this.#savedEpoch;
  }

  #durableCommit(): bigint | undefined {
    const { peer, disk } = this.#parts;
    const { committedZxid } = peer.standing;
    return (committedZxid ?? -1n) < (disk.durableZxid ?? 0n) ? committedZxid : disk.durableZxid;
  }

  /**
   * Resolves to whether the record is durable; the next log write will surface any disk error.
   * Returns undefined if the state or the record is being changed.
   */
  #write(): Promise<boolean> | undefined {
    const { peer, disk, state, storage } = this.#parts;
    const { durableZxid } = disk;
    const { mismatchSince } = state;
    if (durableZxid === undefined) return undefined;
    const record = peer.checkpoint({ durableZxid, wrongDigestZxid: mismatchSince });
    if (record === undefined) return undefined;
    this.#mismatchSince = mismatchSince;
    [this.#saved, this.#savedEpoch] = [this.#durableCommit(), peer.currentEpoch];
    return storage.saveVolume(record).then(
      () => true,
      () => false,
    );
  }
}
