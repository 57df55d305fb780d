/**
 * Determines from a snapshot alone whether it descends from an earlier one. A znode has three
 * stamps: creation, last data change, and last child change. Within one history, a stamp that
 * predates the earlier snapshot must be in it too. Manifests store hashes of sampled stamps. These
 * reveal no paths or data, so an archiver without a private key can compare them.
 */
import { JuteWriter, MARK_PATH, StatAt, isZooKeeperPath } from "../../wire/index.ts";
import { writeStatPersisted, type EncodedNodes, type SnapshotNode } from "../../wire/index.ts";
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

const CREATION = 1;
const CHANGE = 2;
const CHILDREN = 3;

const SAMPLE_MAX = 512;
const OLDEST_MAX = 16;

const SYSTEM_PREFIX = Buffer.from(MARK_PATH).readInt32BE();

/** Takes the nodes of one snapshot. */
export class StampReader {
  readonly counts: StampCounts = { shared: 0, foreign: 0, misdated: 0 };
  readonly #earlier: EarlierSnapshot | null;
  readonly #known: ReadonlySet<number>;
  /** The earlier snapshot's sample has all hashes up to this one. */
  readonly #knownUpTo: number;
  readonly #sample = new Lowest<number>(SAMPLE_MAX, Infinity);
  readonly #oldest = new Lowest<bigint>(OLDEST_MAX, 2n ** 63n - 1n);
  readonly #stat = new JuteWriter();
  #restoredAt = 0n;

  constructor(earlier: EarlierSnapshot | null = null) {
    const { sample = [], oldest = [] } = earlier?.stamps ?? {};
    this.#earlier = earlier;
    this.#known = new Set([...sample, ...oldest]);
    this.#knownUpTo = sample[SAMPLE_MAX - 1] ?? Infinity;
  }

  get stamps(): Stamps {
    const sample = this.#sample.hashes;
    const oldest = this.#oldest.hashes;
    return { sample, oldest, restoredAt: this.#restoredAt };
  }

  node({ path, stat }: SnapshotNode): void {
    if (path === MARK_PATH) this.#restoredAt = stat.mzxid;
    // Each server stamps these nodes by itself.
    if (isZooKeeperPath(path)) return;
    this.#stat.rewind(0);
    writeStatPersisted(this.#stat, stat);
    this.#read(this.#stat.reserve(0), 0);
  }

  /** Like `node`, without decoding. Returns false for a possible system znode, which needs that. */
  tryEncoded({ view, at, statAt }: EncodedNodes): boolean {
    if (view.getInt32(at + 4) === SYSTEM_PREFIX) return false;
    this.#read(view, statAt);
    return true;
  }

  #read(view: DataView, at: number): void {
    this.#date(view, at + StatAt.czxid, at + StatAt.ctime);
    this.#date(view, at + StatAt.mzxid, at + StatAt.mtime);
    if (view.getBigInt64(at + StatAt.ephemeralOwner) !== 0n) return;
    if (view.getBigInt64(at + StatAt.mzxid) === 0n) return;
    // A node that went back to its first value has a change that the earlier snapshot lacks.
    this.#add(CREATION, view, at + StatAt.czxid, at + StatAt.ctime);
    this.#add(CHANGE, view, at + StatAt.mzxid, at + StatAt.mtime);
    this.#add(CHILDREN, view, at + StatAt.pzxid, at + StatAt.ctime);
  }

  #date(view: DataView, zxidAt: number, timeAt: number): void {
    const zxid = view.getBigInt64(zxidAt);
    if (this.#earlier === null || zxid <= 0n) return;
    const { end, latestMs } = this.#earlier;
    const timeMs = readTime(view, timeAt);
    if (zxid > end.zxid ? timeMs < end.timeMs : timeMs > latestMs) this.counts.misdated += 1;
  }

  #add(kind: number, view: DataView, zxidAt: number, timeAt: number): void {
    const zxid = view.getBigInt64(zxidAt);
    if (zxid <= 0n) return;
    const earlier = this.#earlier;
    const hash = hashOf(kind, view, zxidAt, readTime(view, timeAt));
    if (hash <= this.#sample.keyMax) this.#sample.add(hash, hash);
    if (zxid <= this.#oldest.keyMax) this.#oldest.add(zxid, hash);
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
  /** No higher key would be kept. Callers check it, since a generic comparison is slow. */
  keyMax: Key;
  readonly #countMax: number;
  readonly #entries: { readonly key: Key; readonly hash: number }[] = [];

  constructor(countMax: number, keyMax: Key) {
    this.keyMax = keyMax;
    this.#countMax = countMax;
  }

  get hashes(): number[] {
    return this.#entries.map(({ hash }) => hash);
  }

  add(key: Key, hash: number): void {
    const entries = this.#entries;
    const at = entries.findLastIndex((entry) => entry.key <= key);
    if (entries[at]?.key === key) return;
    entries.splice(at + 1, 0, { key, hash });
    entries.length = Math.min(entries.length, this.#countMax);
    this.keyMax = entries[this.#countMax - 1]?.key ?? this.keyMax;
  }
}

/** Mixes a stamp into 32 bits. Manifests keep the result, so this function must not change. */
function hashOf(kind: number, view: DataView, zxidAt: number, timeMs: number): number {
  const ofEpoch = mix(Math.imul(kind, 0x27d4eb2f) ^ view.getInt32(zxidAt));
  const ofZxid = mix(ofEpoch ^ view.getInt32(zxidAt + 4));
  return mix(mix(ofZxid ^ (timeMs / 2 ** 32)) ^ timeMs) >>> 0;
}

function mix(word: number): number {
  const first = Math.imul(word, 0x9e3779b1);
  const second = Math.imul(first ^ (first >>> 15), 0x85ebca6b);
  return second ^ (second >>> 13);
}

function readTime(view: DataView, at: number): number {
  return view.getInt32(at) * 2 ** 32 + view.getUint32(at + 4);
}
