/**
 * Verifies a tree against the digests in its transactions.
 *
 * Normally the digests are equal. But a ZooKeeper or Ensemble 0.1.0 leader predicts that a parent's
 * child counter wraps around, whereas trees saturate it. Its digests then include a *phantom*
 * version of that parent, and the error carries over until the leader has no outstanding proposals.
 * The log does not record when that happened, or when the leader dropped a phantom. So the check
 * tries these few cases, and one must match exactly. Any other difference is a mismatch.
 *
 * A snapshot does not record the error. If it has a saturated parent that was used in the same
 * epoch, the check learns the error from the first transactions, and verifies the rest against it.
 */
import {
  CHILD_COUNTER_MAX,
  OpCode,
  effectiveParts,
  parentPath,
  zxidCounter,
  zxidEpoch,
} from "../wire/index.ts";
import type { DecodedTxn, SingleTxn, Txn, TxnView } from "../wire/index.ts";
import type { DataTree } from "./data-tree.ts";
import { DIGEST_VERSION } from "./digest.ts";
import { STAT_ROW_BYTES, StatRow } from "./nodes/stat-row.ts";
import type { ZNode } from "./nodes/znode.ts";

/** The cases grow with each parent of one transaction. With more parents, any error passes. */
const PARENTS_MAX = 6;

/** A parent with a saturated counter, as the leader may still see it. */
interface Phantom {
  /** The last creation of a child; null if it was before the snapshot. */
  readonly creation: Creation | null;
  /** The digest of the real node, which shows whether a transaction has changed it. */
  readonly nodeDigest: number;
  /** The phantom's digest minus that of the real node. */
  readonly error: number;
}

interface Creation {
  readonly counter: number;
  readonly zxid: bigint;
}

/** What one transaction may have done to the error because of one parent. */
interface Change {
  /** The parent's error before, which counts only if the leader still had the phantom. */
  readonly before: number;
  /** The errors that it may have now. */
  readonly after: readonly number[];
  /** False if the leader may have had a phantom from before the snapshot. */
  readonly isKnown: boolean;
}

const scratch = new StatRow(new DataView(new ArrayBuffer(STAT_ROW_BYTES)), 0);

export class DigestCheck {
  readonly #tree: DataTree;
  readonly #phantoms = new Map<string, Phantom>();
  /** The last transaction's digest minus the tree's. */
  #error = 0;
  /**
   * The last transaction of which the snapshot may have parts. Null as soon as the error is known
   * without trust in the snapshot.
   */
  #unsureUntil: bigint | null = null;
  #isFirst = true;
  /** Whether the leader may have had an error while the snapshot was written. */
  #hadPhantoms = false;

  /** @param settlesAtZxid the transaction at which the tree's snapshot was finished, if known. */
  constructor(tree: DataTree, settlesAtZxid = 0n) {
    this.#tree = tree;
    const parents = tree.busyParents;
    if (parents.length === 0) return;
    this.#unsureUntil = settlesAtZxid > 0n ? settlesAtZxid : newestChange(tree);
    const epoch = zxidEpoch(tree.lastProcessedZxid);
    for (const { path } of parents) {
      const node = this.#saturatedNode(path);
      if (node === undefined || zxidEpoch(lastUse(node)) < epoch) continue;
      this.#phantoms.set(path, { creation: null, nodeDigest: node.digest, error: 0 });
    }
  }

  /** Call this before `apply`, if the tree may have parts of the transaction from its snapshot. */
  expect(txn: TxnView): void {
    if (this.#unsureUntil === null || txn.zxid <= this.#unsureUntil) return;
    if (effectiveParts(txn.decode().txn).some((part) => isDone(this.#tree, part))) {
      this.#unsureUntil = txn.zxid;
    }
  }

  /**
   * Whether the tree is right. Undefined if the transaction has no digest, like a failed request.
   * Call this after `apply`, for every transaction.
   */
  accepts(txn: TxnView): boolean | undefined {
    // A new leader begins without an error.
    if (this.#phantoms.size > 0 && zxidCounter(txn.zxid) === 1) this.#reset(true);
    const { view, digestAt } = txn;
    if (digestAt === -1 || view.getInt32(digestAt) !== DIGEST_VERSION) return undefined;
    if (this.#tree.digestSum.isAt(view, digestAt + 4)) return this.#reset(true);
    if (this.#mustMatchExactly()) {
      this.#isFirst = false;
      return false;
    }
    return this.#explains(txn.decode(), view.getBigUint64(digestAt + 4));
  }

  /** Saves decoding each transaction that is replayed over a snapshot with later ones in it. */
  #mustMatchExactly(): boolean {
    const isClear = this.#phantoms.size === 0 && this.#error === 0 && this.#unsureUntil === null;
    return isClear && !this.#tree.hasBusyParents;
  }

  /** Whether phantoms can be the reason why the tree does not have the digest `expected`. */
  #explains({ header: { zxid }, txn }: DecodedTxn, expected: bigint): boolean {
    const carried = this.#error;
    const isFirst = this.#isFirst;
    const error = Number(BigInt.asIntN(64, expected - this.#tree.digest));
    this.#hadPhantoms ||= this.#phantoms.size > 0;
    const changes = this.#follow(txn, zxid);
    this.#error = error;
    this.#isFirst = false;
    if (changes.length > PARENTS_MAX) return true;
    if (canMake(error, changes)) {
      this.#unsureUntil = null;
      return true;
    }
    const unsureUntil = this.#unsureUntil;
    if (unsureUntil !== null) {
      // The tree is ahead of this transaction, so nothing can be said yet.
      if (zxid < unsureUntil) return false;
      const isUnknown = zxid === unsureUntil || changes.some(({ isKnown }) => !isKnown);
      if (this.#hadPhantoms && (isFirst || isUnknown)) return true;
    }
    return canMake(error - carried, changes) || this.#reset(false);
  }

  /** From now on, only errors of later transactions count. */
  #reset(verdict: boolean): boolean {
    if (this.#phantoms.size > 0) this.#phantoms.clear();
    this.#error = 0;
    this.#unsureUntil = null;
    return verdict;
  }

  /** Updates the phantoms, and returns the changes of those that the transaction has touched. */
  #follow(txn: Txn, zxid: bigint): Change[] {
    const created = new Map<string, Creation>();
    for (const part of effectiveParts(txn)) {
      if (!("parentCVersion" in part)) continue;
      created.set(parentPath(part.path), { counter: part.parentCVersion, zxid });
    }
    return [...new Set([...this.#phantoms.keys(), ...created.keys()])].flatMap((path) => {
      const old = this.#phantoms.get(path);
      const node = this.#saturatedNode(path);
      const fresh = created.get(path);
      if (node === undefined) {
        if (old === undefined) return [];
        this.#phantoms.delete(path);
        return { before: old.error, after: [0], isKnown: old.creation !== null };
      }
      if (fresh === undefined && node.digest === old?.nodeDigest) return [];
      const creation = fresh ?? old?.creation ?? null;
      const error = creation === null ? 0 : errorOf(node, creation);
      this.#phantoms.set(path, { creation, nodeDigest: node.digest, error });
      const after = fresh === undefined ? [error, 0] : [error];
      return { before: old?.error ?? 0, after, isKnown: old?.creation !== null };
    });
  }

  #saturatedNode(path: string): ZNode | undefined {
    const node = this.#tree.getNode(path);
    return node?.cversion === CHILD_COUNTER_MAX ? node : undefined;
  }
}

/** Whether some choice among the cases of each change adds up to `sum`. */
function canMake(sum: number, [change, ...others]: readonly Change[]): boolean {
  if (change === undefined) return sum === 0;
  return change.after.some(
    (after) => canMake(sum - after, others) || canMake(sum - after + change.before, others),
  );
}

function errorOf(node: ZNode, { counter, zxid }: Creation): number {
  scratch.copyFrom(node);
  scratch.cversion = counter;
  if (zxid > node.pzxid) scratch.pzxid = zxid;
  return scratch.refreshDigest() - node.digest;
}

/** Returns the last child creation or deletion. Once saturated, creations leave `pzxid` alone. */
function lastUse(node: ZNode): bigint {
  return node.children.reduce((last, { czxid }) => (czxid > last ? czxid : last), node.pzxid);
}

/** Returns the newest transaction that has left its zxid in the tree. */
export function newestChange(tree: DataTree): bigint {
  let newest = tree.lastProcessedZxid;
  for (const { path, mzxid, pzxid } of tree.encodableNodes()) {
    // Each server writes its configuration there by itself.
    if (path.startsWith("/zookeeper/")) continue;
    if (mzxid > newest) newest = mzxid;
    if (pzxid > newest) newest = pzxid;
  }
  return newest;
}

/** Whether the tree already shows one of the changes that may leave no zxid in a snapshot. */
export function isDone(tree: DataTree, part: SingleTxn): boolean {
  const isGone = (path: string): boolean => tree.getNode(path) === undefined;
  switch (part.type) {
    case OpCode.delete:
    case OpCode.deleteContainer:
      return isGone(part.path);
    case OpCode.closeSession:
      return part.paths?.some(isGone) ?? false;
    case OpCode.setACL:
      return tree.getNode(part.path)?.aversion === part.version;
    default:
      return false;
  }
}
