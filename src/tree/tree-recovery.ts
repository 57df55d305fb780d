/**
 * Builds a tree from a stored history: a snapshot, then transaction after transaction. Each
 * transaction's digest is compared with the tree's. The storage recovers into it.
 */
import type { Logger } from "../base/index.ts";
import { hasNotServed, type VolumeRecord } from "../wire/index.ts";
import { OpCode, TxnView, isClientWrite, type SnapshotSink, zxidCounter } from "../wire/index.ts";
import { DataTree } from "./data-tree.ts";
import { DigestCheck, newestChange } from "./digest-check.ts";

/** Receives a snapshot; see `storage/`'s `RecoveryTarget`. */
interface SnapshotReceiver {
  readonly sink: SnapshotSink;
  finish(lastProcessedZxid: bigint, digest: { readonly zxid: bigint } | null): void;
}

export class TreeRecovery {
  tree: DataTree;
  /**
   * How many of the last transactions did not lead to the digest that they carry. A snapshot
   * written while the tree changed is right only once the log has been replayed beyond the
   * snapshot's end. So only the last transactions count, and only those with a digest.
   */
  mismatchCount = 0;
  /**
   * The first of these transactions, if it has the first digest of an epoch that begins a file.
   * Only the digest shows that the end of the epoch before is missing, because zxids always jump
   * there. Inside a file nothing can get lost, so a wrong digest there is the leader's.
   */
  gapBeforeZxid: bigint | undefined;
  /** Number of transactions replayed from the log. */
  replayedCount = 0;
  replayedBytes = 0;
  /** The last client write among them. */
  writeZxid: bigint | undefined;
  /** The low bytes of the ids of the servers that have opened the sessions among them. */
  readonly sessionServers = new Set<bigint>();
  /**
   * Before this transaction the tree's digest is not right, because the snapshot has parts of the
   * transactions up to it.
   */
  #settlesAtZxid = 0n;
  /** Whether the log has passed the snapshot's end: a digest matched, or its epoch is over. */
  #isPastSnapshot = true;
  /** Whether a file has begun with an epoch since the last digest. */
  #mayFollowGap = false;
  #isFirstOfLog = false;
  #snapshotZxid = 0n;
  #check: DigestCheck;
  #release: (() => void) | undefined;
  readonly #txn = new TxnView();
  readonly #reads353: boolean;

  /** @param reads353 whether TTL nodes may have the format of ZooKeeper 3.5.3. */
  constructor(reads353 = false) {
    this.#reads353 = reads353;
    this.tree = new DataTree(undefined, reads353);
    this.#check = new DigestCheck(this.tree);
  }

  /**
   * Whether the log ends before the transaction at which the snapshot was finished. This is no
   * error: a server applies what is decided, even if its own log does not have it yet.
   */
  get isSettling(): boolean {
    return this.tree.lastProcessedZxid < this.#settlesAtZxid;
  }

  /**
   * Whether the snapshot may have parts of later transactions, without saying so. One from a leader
   * has no digest. Up to 0.4.0 it claimed to be exact, so only its nodes show it.
   */
  mayBeFuzzy(committedZxid = -1n): boolean {
    // A server that has served since its snapshot has had all transactions in it.
    if (this.#isPastSnapshot || committedZxid > this.#snapshotZxid) return false;
    if (this.#settlesAtZxid === 0n || this.replayedCount === 0) return true;
    return newestChange(this.tree) > this.tree.lastProcessedZxid;
  }

  /** Warns and returns true if the files of a stopped server may end inside their snapshot. */
  warnIfFuzzy(volume: VolumeRecord | null, logger: Logger): boolean {
    const isUnproven = hasNotServed(volume, this.#snapshotZxid) && this.mayBeFuzzy();
    const isFuzzy =
      this.isSettling || (isUnproven && newestChange(this.tree) > this.tree.lastProcessedZxid);
    const isDoubtful = isUnproven && this.#settlesAtZxid === 0n && this.gapBeforeZxid === undefined;
    if (!isFuzzy && !isDoubtful) return false;
    const why = isFuzzy ? "The log ends inside a fuzzy snapshot" : "No log confirms the snapshot";
    logger.warn(`${why}: the tree may have parts of later transactions`, {
      advice: "A leader completes it. To recover or restore, prefer a member that has served",
    });
    return true;
  }

  /** Frees the tree, also a partly loaded one. It cannot be used afterwards. */
  release(): void {
    this.#release?.();
    this.#release = undefined;
  }

  beginSnapshot(): SnapshotReceiver {
    const restore = DataTree.restore(this.#reads353);
    this.#release = restore.release;
    return {
      sink: restore.sink,
      finish: (lastProcessedZxid, digest) => {
        this.tree = restore.finish(lastProcessedZxid);
        this.#settlesAtZxid = digest?.zxid ?? 0n;
        this.#snapshotZxid = lastProcessedZxid;
        this.#isPastSnapshot = lastProcessedZxid === 0n;
        this.#check = new DigestCheck(this.tree, this.#settlesAtZxid);
      },
    };
  }

  beginLog(): void {
    this.#isFirstOfLog = true;
  }

  /** Applies the payload `[start, end)` of `bytes`, which may change afterwards. */
  replay(bytes: Buffer, start = 0, end = bytes.length): void {
    const txn = this.#txn.read(bytes, start, end);
    this.#check.expect(txn);
    const wasFuzzy = this.isSettling || this.mismatchCount > 0;
    this.tree.applyView(txn);
    this.replayedCount += 1;
    if (isClientWrite(txn.type)) this.writeZxid = txn.zxid;
    if (txn.type === OpCode.createSession)
      this.sessionServers.add(BigInt.asUintN(8, txn.clientId >> 56n));
    this.replayedBytes += end - start;
    const verdict = this.#check.accepts(txn);
    const isRight = verdict !== false || this.isSettling;
    if (wasFuzzy || !isRight) this.tree.results.exactAfterZxid = txn.zxid;
    // A failed request is logged without a digest, so it proves nothing about the tree.
    const isProof = this.isSettling || (isRight && txn.type !== OpCode.error);
    const beginsEpoch = zxidCounter(txn.zxid) === 1;
    this.#isPastSnapshot ||= isProof || (this.replayedCount > 1 && beginsEpoch);
    this.#mayFollowGap ||= beginsEpoch && this.#isFirstOfLog;
    this.#isFirstOfLog = false;
    if (verdict === undefined) return;
    this.mismatchCount = isRight ? 0 : this.mismatchCount + 1;
    if (isRight) this.gapBeforeZxid = undefined;
    else if (this.mismatchCount === 1 && this.#mayFollowGap) this.gapBeforeZxid = txn.zxid;
    this.#mayFollowGap = false;
  }
}
