/**
 * A server's tree, and what is needed to apply transactions to it: the leader's preparer, and
 * the check of the tree's digest against the leader's. The core decides
 * which transactions are applied, and when.
 */
import type { Logger } from "../../base/index.ts";
import { DigestCheck, Preparer, TxnReply } from "../../tree/index.ts";
import type {
  AskedConfig,
  DataTree,
  PrepareOptions,
  PrepareRequest,
  TreeListener,
  WaitingRequest,
} from "../../tree/index.ts";
import { ErrorCode, OpCode, TxnView, formatHex } from "../../wire/index.ts";
import type { JuteWriter, TxnHeader } from "../../wire/index.ts";
import type { ServerMetrics } from "../metrics/index.ts";
import { DigestHistory } from "./digest-history.ts";

/** The initial tree. Not part of the options, which would retain it after a replacement. */
export interface InitialTree {
  readonly tree: DataTree;
  /** Whether `tree` has parts of transactions that are still to be applied. */
  readonly isSettling: boolean;
  /** See `ReplicatedTree.mismatchSince`. */
  readonly mismatchSince?: bigint | undefined;
}

export interface ReplicatedTreeOptions {
  /** Options of the preparer while this server leads. */
  readonly prepare: PrepareOptions;
  readonly treeListener: TreeListener;
  readonly logger: Logger;
  readonly metrics: ServerMetrics;
}

/** A transaction that was applied to the tree. Valid until the next one is applied. */
export interface AppliedTxn {
  /** A closeSession lists the nodes of its session here, even if its bytes do not. */
  readonly txn: TxnView;
  /** 0 if all of it has taken effect. */
  readonly err: number;
  /** Undefined unless a client here waits for it. */
  readonly reply: TxnReply | undefined;
  /** The wall clock of the leader that made it. */
  readonly timeMs: number;
  /** Whether this server prepared it. */
  readonly isOwn: boolean;
}

/** The clients of this server. */
export interface WaitingClients {
  /** Returns the request that this transaction, which is about to be applied, will answer. */
  waitingFor(header: TxnHeader): WaitingRequest | undefined;
}

export class ReplicatedTree {
  /** Recent digests of the tree, for comparing servers. */
  readonly digests = new DigestHistory();
  /** The zxid at which the current streak of digest mismatches began; null after a match. */
  mismatchSince: bigint | null | undefined;
  readonly #options: ReplicatedTreeOptions;
  readonly #txn = new TxnView();
  readonly #reply = new TxnReply();
  /** The first transaction of the present preparer. */
  #firstOwnZxid: bigint | undefined;
  #tree: DataTree;
  #preparer: Preparer;
  #check: DigestCheck;
  /**
   * Whether the tree was written or sent while it changed, so that its digest is not right until
   * the tree has caught up.
   */
  #isSettling: boolean;
  /** Whether the last digest matched. Only the first mismatch of a streak is logged. */
  #lastDigestMatched = true;

  constructor({ tree, isSettling, mismatchSince }: InitialTree, options: ReplicatedTreeOptions) {
    this.#options = options;
    this.#tree = tree;
    this.#isSettling = isSettling;
    this.mismatchSince = mismatchSince;
    this.#preparer = new Preparer(tree, options.prepare);
    this.#check = checkFrom(tree);
  }

  get tree(): DataTree {
    return this.#tree;
  }

  /** Whether the last checked transaction's digest matched. */
  get digestMatches(): boolean {
    return this.#lastDigestMatched;
  }

  /**
   * Appends the payload of the transaction for a request to `out`. It must be proposed next.
   *
   * @param err why the request fails whatever the tree holds, or 0.
   */
  prepare(request: PrepareRequest, err: number, out: JuteWriter): void {
    if (err === ErrorCode.ok) this.#preparer.prepare(request, out);
    else this.#preparer.refuse(request, err, out);
    this.#firstOwnZxid ??= request.zxid;
  }

  authorisedConfig(request: PrepareRequest): AskedConfig | undefined {
    return this.#preparer.authorisedConfig(request);
  }

  /** Applies the payload `[start, end)` of `bytes`. The result refers to them. */
  apply(bytes: Buffer, start: number, end: number, clients: WaitingClients): AppliedTxn {
    const tree = this.#tree;
    const txn = this.#txn.read(bytes, start, end);
    // The audit log reports the nodes of a closed session.
    if (txn.type === OpCode.closeSession) txn.at(0).paths ??= tree.ephemeralsOf(txn.clientId);
    const waiting = clients.waitingFor(txn);
    const reply = waiting === undefined ? undefined : this.#reply.begin(waiting);
    const err = tree.applyView(txn, reply);
    const isOwn = this.#firstOwnZxid !== undefined && txn.zxid >= this.#firstOwnZxid;
    if (isOwn) this.#preparer.applied(txn.zxid);
    const digestMatches = this.#isSettling ? undefined : this.#check.accepts(txn);
    if (digestMatches !== undefined) {
      if (!digestMatches) this.#reportMismatch(txn);
      this.mismatchSince = digestMatches ? null : (this.mismatchSince ?? txn.zxid);
      this.#lastDigestMatched = digestMatches;
    }
    if (!this.#isSettling) this.digests.applied(txn.zxid, tree);
    return { txn, err, reply, timeMs: txn.timeMs, isOwn };
  }

  /** Replaces the tree. `isSettling` is true if the tree was written or sent while it changed. */
  replace(tree: DataTree, isSettling: boolean): void {
    tree.setListener(this.#options.treeListener);
    this.#tree = tree;
    this.#isSettling ||= isSettling;
    this.#check = checkFrom(tree);
    this.#lastDigestMatched = true;
    this.digests.clear();
    this.forgetProposals();
  }

  /** Marks the tree as caught up with its sender. */
  settled(): void {
    if (!this.#isSettling) return;
    this.#check = checkFrom(this.#tree);
    this.#tree.results.exactAfterZxid = this.#tree.lastProcessedZxid;
    this.#isSettling = false;
  }

  /**
   * Drops transactions that were prepared and not applied. They come back in another
   * way, or never.
   */
  forgetProposals(): void {
    this.#preparer = new Preparer(this.#tree, this.#options.prepare);
    this.#firstOwnZxid = undefined;
  }

  #reportMismatch(txn: TxnView): void {
    const { logger, metrics } = this.#options;
    metrics.digestMismatches += 1;
    if (!this.#lastDigestMatched) return;
    const { header, digest } = txn.decode();
    logger.error("Digest mismatch: the tree's digest is not the proposed one", {
      zxid: formatHex(header.zxid),
      expected: formatHex(digest?.treeDigest ?? 0n),
      actual: formatHex(this.#tree.digest),
    });
  }
}

/** Returns the check for a tree that has no part of a later transaction. */
function checkFrom(tree: DataTree): DigestCheck {
  return new DigestCheck(tree, tree.lastProcessedZxid);
}
