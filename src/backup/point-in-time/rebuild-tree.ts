/**
 * Rebuilds a tree from a base backup and the segments after it. After each transaction the tree
 * must have the digest that the leader computed, so nothing corrupt or missing goes unnoticed.
 */
import { randomBytes } from "node:crypto";
import { crc32 } from "node:zlib";
import { setHashSecret, setLongCrc32, type DataTree } from "../../tree/index.ts";
import { formatHex, zxidCounter } from "../../wire/index.ts";
import { UnusableObject, type ArchiveReader } from "../archive/archive-reader.ts";
import type { Archive } from "../archive/archive.ts";
import { pointOfTxn } from "../archive/log-content.ts";
import type { Manifest } from "../archive/manifest-format.ts";
import { readBaseLog, readSnapshot } from "../archive/read-base.ts";
import { readSegments } from "../archive/read-logs.ts";
import { chainFrom, pointOfBase } from "../archive/recovery-ranges.ts";
import { objectsBetween } from "../archive/segment-packs.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";
import type { Segment } from "../names/object-names-format.ts";
import { isReached, type RecoveryTarget } from "../names/recovery-target.ts";
import { corruptObject, type ArchiveStore } from "../stores/store.ts";
import { PointInTimeRecovery } from "./point-in-time-recovery.ts";
import type { RestorePlan } from "./plan-restore.ts";

/** The tree of a recovery point. */
export interface Rebuilt extends RecoveryPoint {
  readonly tree: DataTree;
  readonly base: Manifest;
  /** Whether the time is that of the transaction, and not of an archiver's clock. */
  readonly isLeaderTime: boolean;
  /** False if it was forced, and may lack something. */
  readonly isWhole: boolean;
  /** Warnings to show even though the rebuild succeeded. */
  readonly warnings: readonly string[];
}

type Source = Pick<ArchiveReader, "store">;

/** Returns a recovery for a base backup, with a fresh secret against hash collisions. */
export function newRecovery(reader: Source, base: Manifest): PointInTimeRecovery {
  setHashSecret(randomBytes(8));
  setLongCrc32(crc32);
  const { isLeaderTime } = base;
  return Object.assign(new PointInTimeRecovery(reader), { point: pointOfBase(base), isLeaderTime });
}

/** A replay in progress. */
export class Replay {
  readonly base: Manifest;
  /** The segments and whole packs that it has read. */
  readonly readNames = new Set<string>();
  readonly recovery: PointInTimeRecovery;
  readonly #store: ArchiveStore;

  private constructor(store: ArchiveStore, base: Manifest, recovery: PointInTimeRecovery) {
    this.#store = store;
    this.base = base;
    this.recovery = recovery;
  }

  /** Frees the reader's previous tree. @throws UnusableObject */
  static async begin(reader: Source, base: Manifest): Promise<Replay> {
    const { store } = reader;
    const recovery = newRecovery(reader, base);
    const loading = recovery.beginSnapshot();
    await readSnapshot(store, base, loading.sink);
    loading.finish(base.zxid, null);
    await readBaseLog(store, base, (payload) => recovery.replay(payload));
    if (recovery.mismatchCount === 0) return new Replay(store, base, recovery);
    const { name } = base.snapshot;
    const error = corruptObject(store, name, `wrong digest at ${formatHex(base.exactFrom)}`);
    throw new UnusableObject({ name, zxid: base.exactFrom, error });
  }

  get tree(): DataTree {
    return this.recovery.tree;
  }

  /** The last transaction in the tree. */
  get point(): RecoveryPoint {
    return this.recovery.point;
  }

  /** Whether a transaction has led to a digest mismatch. The tree is then of no use. */
  get hasMismatch(): boolean {
    return this.recovery.mismatchCount > 0;
  }

  /**
   * Applies the transactions up to the target.
   *
   * @throws UnusableObject; unless `hasMismatch`, another call can resume.
   */
  async advance(
    archive: Archive,
    { target, limit }: Pick<RestorePlan, "target" | "limit">,
  ): Promise<void> {
    this.recovery.nextZxid = null;
    if (this.point.zxid >= limit) return;
    const from = this.point.zxid;
    const chain = chainFrom(archive, from);
    const loose = new Set(chain);
    let readTo = limit;
    for await (const read of readSegments(this.#store, objectsBetween(chain, from, limit))) {
      const { segment, payloads, error } = read;
      const { name, first } = segment;
      if (error !== null) throw new UnusableObject({ name, zxid: first.zxid, error });
      if (loose.has(segment)) this.readNames.add(name);
      if (this.#apply(segment, payloads, target)) continue;
      readTo = segment.previous;
      break;
    }
    for (const { name, previous, last } of chain)
      if (previous >= from && last.zxid <= readTo) this.readNames.add(name);
  }

  /** Returns whether more transactions are wanted. */
  #apply(segment: Segment, payloads: readonly Buffer[], target: RecoveryTarget): boolean {
    let { previous } = segment;
    for (const payload of payloads) {
      const point = pointOfTxn(payload);
      const { zxid } = point;
      if (zxid === this.point.zxid) this.#checkOverlap(segment, point, target);
      if (zxid > this.point.zxid) {
        // The start of an epoch is a recovery point, but no transaction.
        if (previous !== this.point.zxid && zxidCounter(this.point.zxid) !== 0) {
          throw this.#foreign(segment);
        }
        if (!this.recovery.take(payload, point, target)) return false;
        if (this.hasMismatch) throw this.#wrongDigest(segment, zxid);
      }
      previous = zxid;
    }
    return true;
  }

  /** Compares the last transaction in the tree with the one that a segment has in its place. */
  #checkOverlap(segment: Segment, point: RecoveryPoint, target: RecoveryTarget): void {
    if (this.recovery.isLeaderTime && point.timeMs !== this.point.timeMs)
      throw this.#foreign(segment);
    if (!isReached(target, { exactFrom: point.zxid, timeMs: point.timeMs })) {
      const { name } = this.base.snapshot;
      const error = corruptObject(this.#store, name, "it is newer than its manifest states");
      throw new UnusableObject({ name, zxid: point.zxid, error });
    }
    this.recovery.date(point);
  }

  #foreign({ name, last }: Segment): UnusableObject {
    const reason = `it belongs to a different history than ${formatHex(this.point.zxid)}`;
    const error = corruptObject(this.#store, name, reason);
    return new UnusableObject({ name, zxid: last.zxid, error });
  }

  #wrongDigest({ name }: Segment, zxid: bigint): UnusableObject {
    const hex = formatHex(zxid);
    const advice = `Use --before ${hex} to stop before it`;
    const reason = `wrong digest after transaction ${hex}. ${advice}`;
    return new UnusableObject({ name, zxid, error: corruptObject(this.#store, name, reason) });
  }
}
