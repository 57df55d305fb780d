/**
 * Determines from a snapshot alone whether it descends from an earlier one. A znode has three
 * stamps: creation, last data change, and last child change. Within one history, a stamp that
 * predates the earlier snapshot must be in it too. Manifests store hashes of sampled stamps. These
 * reveal no paths or data, so an archiver without a private key can compare them.
 */
import { MARK_PATH, isZooKeeperPath, type SnapshotNode } from "../../wire/index.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";

export interface Stamps {
  /** The lowest hashes, in ascending order. Every stamp with a hash up to the last one is here. */
  readonly sample: readonly number[];
  /** Hashes of the oldest stamps, which are the likeliest to last. */
  readonly oldest: readonly number[];
  /** Zxid of the last change of `/zookeeper`. Each restore changes it. */
  readonly restoredAt: bigint;
}

/** A snapshot that a history has already. */
export interface EarlierSnapshot {
  readonly zxid: bigint;
  /** Null if they are not known. */
  readonly stamps: Stamps | null;
  /** The newest transaction of its history. */
  readonly end: RecoveryPoint;
  /** The latest time of any of its transactions. */
  readonly latestMs: number;
}

/** How the stamps of a snapshot compare with those of an earlier one. */
export interface StampCounts {
  shared: number;
  /** From before the earlier snapshot, which lacks them. */
  foreign: number;
  /** On one side of the history's end by their zxid, and on the other by their time. */
  misdated: number;
}

const [CREATION, CHANGE, CHILDREN] = [1, 2, 3];

const SAMPLE_MAX = 512;
const OLDEST_MAX = 16;

/** Takes the nodes of one snapshot. */
export class StampReader {
  readonly counts: StampCounts = { shared: 0, foreign: 0, misdated: 0 };
  readonly #earlier: EarlierSnapshot | null;
  readonly #known: ReadonlySet<number>;
  /** The earlier snapshot's sample has all hashes up to this one. */
  readonly #knownUpTo: number;
  readonly #sample = new Lowest<number>(SAMPLE_MAX);
  readonly #oldest = new Lowest<bigint>(OLDEST_MAX);
  #restoredAt = 0n;

  constructor(earlier: EarlierSnapshot | null = null) {
    const { sample = [], oldest = [] } = earlier?.stamps ?? {};
    this.#earlier = earlier;
    this.#known = new Set([...sample, ...oldest]);
    this.#knownUpTo = sample[SAMPLE_MAX - 1] ?? Infinity;
  }

  get stamps(): Stamps {
    const [sample, oldest] = [this.#sample.hashes, this.#oldest.hashes];
    return { sample, oldest, restoredAt: this.#restoredAt };
  }

  node({ path, stat }: SnapshotNode): void {
    if (path === MARK_PATH) this.#restoredAt = stat.mzxid;
    // Each server stamps these nodes by itself.
    if (isZooKeeperPath(path)) return;
    const { czxid, ctimeMs, mzxid, mtimeMs, pzxid } = stat;
    this.#date(czxid, ctimeMs);
    this.#date(mzxid, mtimeMs);
    if (stat.ephemeralOwner !== 0n || mzxid === 0n) return;
    // A node that went back to its first value has a change that the earlier snapshot lacks.
    this.#add(czxid, hashOf(CREATION, czxid, ctimeMs));
    this.#add(mzxid, hashOf(CHANGE, mzxid, mtimeMs));
    this.#add(pzxid, hashOf(CHILDREN, pzxid, ctimeMs));
  }

  #date(zxid: bigint, timeMs: number): void {
    if (this.#earlier === null || zxid <= 0n) return;
    const { end, latestMs } = this.#earlier;
    if (zxid > end.zxid ? timeMs < end.timeMs : timeMs > latestMs) this.counts.misdated += 1;
  }

  #add(zxid: bigint, hash: number): void {
    if (zxid <= 0n) return;
    const earlier = this.#earlier;
    this.#sample.add(hash, hash);
    this.#oldest.add(zxid, hash);
    if (earlier === null || earlier.stamps === null || zxid > earlier.zxid) return;
    if (this.#known.has(hash)) this.counts.shared += 1;
    else if (hash <= this.#knownUpTo) this.counts.foreign += 1;
  }
}

/** Whether two snapshots have a common past. */
export function shareStamps(left: Stamps, right: Stamps): boolean {
  const known = new Set([...left.sample, ...left.oldest]);
  return [...right.sample, ...right.oldest].some((hash) => known.has(hash));
}

/** Keeps the hashes of the lowest keys. */
class Lowest<Key extends number | bigint> {
  readonly #countMax: number;
  readonly #entries: { readonly key: Key; readonly hash: number }[] = [];

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  get hashes(): number[] {
    return this.#entries.map(({ hash }) => hash);
  }

  add(key: Key, hash: number): void {
    const entries = this.#entries;
    const highest = entries[this.#countMax - 1];
    if (highest !== undefined && key >= highest.key) return;
    const at = entries.findLastIndex((entry) => entry.key <= key);
    if (entries[at]?.key === key) return;
    entries.splice(at + 1, 0, { key, hash });
    entries.length = Math.min(entries.length, this.#countMax);
  }
}

/** Mixes a stamp into 32 bits. Manifests keep the result, so this function must not change. */
function hashOf(kind: number, zxid: bigint, timeMs: number): number {
  let hash = Math.imul(kind, 0x27d4eb2f);
  for (const word of [Number(zxid >> 32n), Number(zxid & 0xffffffffn), timeMs / 2 ** 32, timeMs]) {
    hash = Math.imul(hash ^ word, 0x9e3779b1);
    hash = Math.imul(hash ^ (hash >>> 15), 0x85ebca6b);
    hash ^= hash >>> 13;
  }
  return hash >>> 0;
}
