/**
 * Ownership of a lock, a semaphore permit or leadership, backed by an ephemeral node. A hold that
 * may be lost deletes its node, so that nobody waits for a holder that has stopped. If it is lent
 * to running work, the deletion waits until that work has finished.
 */
import { ZkError, deleteForSure, hasCode } from "../client/index.ts";
import type {
  CreatedNode,
  EnsembleClient,
  Transaction,
  TransactionResult,
} from "../client/index.ts";
import { onAbort } from "../system/index.ts";
import { watchLoop } from "./watch-loop.ts";
import { whileConnected } from "./retry.ts";

export type Check = Extract<TransactionResult, { type: "check" }>;

/** A hold, until `release`, until its session may have ended, or until its node is deleted. */
export class Hold implements AsyncDisposable {
  /**
   * The fencing token, which increases with each holder. Send it with each request to other
   * systems, and have them reject a lower one than they have seen: only they can stop a paused
   * holder.
   */
  readonly token: bigint;
  /** The ephemeral node of this hold. */
  readonly path: string;
  readonly #client: EnsembleClient;
  readonly #ending = new AbortController();
  /** Lasts until the node is gone. */
  readonly #watching = new AbortController();
  readonly #remove: () => Promise<void>;
  #isLent = false;
  #loss: { readonly reason: unknown } | null = null;
  #isReleased = false;
  #release: Promise<void> | null = null;

  private constructor(
    client: EnsembleClient,
    { path, stat }: CreatedNode,
    remove: () => Promise<void>,
    isInUse: (() => Promise<boolean>) | undefined,
  ) {
    this.#remove = remove;
    this.#client = client;
    this.path = path;
    this.token = stat.czxid;
    const forget = onAbort(client.sessionSignal, (reason) => this.#lose(reason));
    onAbort(this.#watching.signal, forget);
    void this.#watchNode(isInUse);
  }

  /**
   * Returns the hold of `node`; null unless the node's session is certain to live.
   *
   * @param remove deletes the node at the release, and never rejects.
   * @param isInUse is asked before each read of the node. False ends the watch.
   * @internal
   */
  static of(
    client: EnsembleClient,
    node: CreatedNode,
    remove = (): Promise<void> => deleteForSure(client, node.path),
    isInUse?: () => Promise<boolean>,
  ): Hold | null {
    const isCertain = Hold.isOfSession(client, node) && !client.sessionSignal.aborted;
    return isCertain ? new Hold(client, node, remove, isInUse) : null;
  }

  /** Whether `node` belongs to the client's present session. @internal */
  static isOfSession(client: EnsembleClient, { stat }: CreatedNode): boolean {
    return client.sessionId === stat.ephemeralOwner;
  }

  /**
   * Lends a hold to work, after which the lender releases it. Until then it keeps its node, even if
   * it may be lost. Its signal also aborts with `stop`.
   *
   * @internal
   */
  static lend(hold: Hold, stop?: AbortSignal): Hold {
    hold.#isLent = true;
    const forget = onAbort(stop, (reason) => hold.#ending.abort(reason));
    onAbort(hold.signal, forget);
    return hold;
  }

  /** Makes the loss of one of these holds the loss of all. @internal */
  static join(holds: readonly Hold[]): void {
    for (const hold of holds) {
      onAbort(hold.signal, (reason) => {
        if (hold.#loss !== null) for (const other of holds) other.#lose(reason);
      });
    }
  }

  /** Returns why a hold may have been lost before its release; null if it was not. @internal */
  static lossOf(hold: Hold): { readonly reason: unknown } | null {
    return hold.isHeld ? null : hold.#loss;
  }

  /**
   * Aborts when the hold has ended or may have ended: stop the work that needs it. After a pause of
   * the process it may be late; `isHeld`, `transaction()` and `token` are not.
   */
  get signal(): AbortSignal {
    return this.#ending.signal;
  }

  /** Whether the hold is guaranteed to be valid, and its signal has not aborted. */
  get isHeld(): boolean {
    // Reading `sessionSignal` also checks the lease against the clock.
    return !this.#client.sessionSignal.aborted && !this.#ending.signal.aborted;
  }

  /**
   * Begins a fenced transaction, which commits only while this hold exists. The first result is
   * that check. If it fails, `commit` throws a `MultiError` with `failedIndex` 0.
   */
  transaction(): Transaction<[Check]> {
    return this.#client.transaction().check(this.path);
  }

  /**
   * Ends the hold. Resolves when its node is deleted, or when the connection is lost: then the node
   * is deleted in the background. Never rejects, and may be called again.
   */
  release(): Promise<void> {
    if (!this.#isReleased) {
      this.#isReleased = true;
      this.#ending.abort(new ZkError("clientClosed", `The hold of '${this.path}' was released`));
    }
    // The deletion ends the watch at the server, which spares a request.
    this.#release ??= whileConnected(
      this.#client,
      this.#remove().then(() => this.#watching.abort()),
    );
    return this.#release;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** Ends the hold when somebody else deletes its node. */
  async #watchNode(isInUse: (() => Promise<boolean>) | undefined): Promise<void> {
    const client = this.#client;
    const path = this.path;
    try {
      await watchLoop(client, path, this.#watching.signal, async (watch) => {
        if (isInUse !== undefined && !(await isInUse())) return false;
        if (!this.#isReleased) await client.getData(path, { watch });
        return !this.#isReleased;
      });
    } catch (error) {
      if (hasCode(error, "noNode")) this.#lose(new ZkError("noNode", `'${path}' was deleted`));
      else if (!this.signal.aborted) client.reportError(error, { action: "watch the hold", path });
    }
  }

  #lose(reason: unknown): void {
    if (this.#isReleased || this.#loss !== null) return;
    this.#loss = { reason };
    this.#ending.abort(reason);
    if (!this.#isLent) void this.release();
  }
}
