/** Acquires several locks, all or none. Locks are taken in path order, which prevents deadlock. */
import { ZkError, checkArgument, is } from "../../client/index.ts";
import type { EnsembleClient, Transaction } from "../../client/index.ts";
import { onAbort } from "../../system/index.ts";
import type { AcquireOptions } from "./contend.ts";
import { checkClient } from "../checks.ts";
import { Hold, type Check } from "../hold.ts";
import { Lock, readLockOptions, type LockOptions } from "./lock.ts";
import { runWhileHeld, type HeldWork } from "./run-while-held.ts";

/** The holds of several locks, as one. */
export class MultiHold implements AsyncDisposable {
  /** The hold of each path. Their tokens grow independently of each other. */
  readonly holds: ReadonlyMap<string, Hold>;
  /** Aborts when one of the locks is lost or may be lost. */
  readonly signal: AbortSignal;
  readonly #client: EnsembleClient;

  constructor(client: EnsembleClient, holds: ReadonlyMap<string, Hold>) {
    this.#client = client;
    this.holds = holds;
    const ending = new AbortController();
    this.signal = ending.signal;
    for (const { signal } of holds.values()) onAbort(signal, (reason) => ending.abort(reason));
    Hold.join([...holds.values()]);
  }

  /** Whether all locks are certain to be held still. */
  get isHeld(): boolean {
    return [...this.holds.values()].every((hold) => hold.isHeld);
  }

  /**
   * Begins a transaction that is carried out only while all locks are held. Its first results, one
   * for each lock, belong to this condition.
   */
  transaction(): Transaction<Check[]> {
    let transaction: Transaction<Check[]> = this.#client.transaction();
    for (const { path } of this.holds.values()) transaction = transaction.check(path);
    return transaction;
  }

  /** Releases all locks, as `Hold.release` does. */
  async release(): Promise<void> {
    await Promise.all([...this.holds.values()].map((hold) => hold.release()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}

/** Locks that are taken together. Each is a `Lock` that others may also take alone. */
export class MultiLock {
  readonly #client: EnsembleClient;
  readonly #locks: readonly (readonly [path: string, lock: Lock])[];

  /** @throws ZkError `badArguments` when there are no paths. */
  constructor(client: EnsembleClient, paths: readonly string[], options: LockOptions = {}) {
    checkClient("make a MultiLock", client);
    checkArgument("make a MultiLock", "paths", paths, is.listOf(is.path));
    readLockOptions("make a MultiLock", options);
    if (paths.length === 0) throw new ZkError("badArguments", "A MultiLock needs a path");
    const ordered = [...new Set(paths)].toSorted((one, other) => (one < other ? -1 : 1));
    this.#client = client;
    this.#locks = ordered.map((path) => [path, new Lock(client, path, options)]);
  }

  /**
   * Waits for all locks, through outages, too.
   *
   * @throws the signal's reason; no lock is held then.
   */
  async acquire(options: AcquireOptions = {}): Promise<MultiHold> {
    for (;;) {
      const hold = await this.#collect((lock) => lock.acquire(options));
      // If the session expired meanwhile, the earlier locks are lost.
      if (hold?.isHeld === true) return hold;
      await hold?.release();
    }
  }

  /** Returns all locks if they are free; otherwise null. Waits only for a server. */
  async tryAcquire(options: AcquireOptions = {}): Promise<MultiHold | null> {
    for (;;) {
      const hold = await this.#collect((lock) => lock.tryAcquire(options));
      if (hold === null || hold.isHeld) return hold;
      await hold.release();
    }
  }

  /** Runs `work` with all locks, and releases them afterwards. Throws as `Lock.run` does. */
  run<T>(work: HeldWork<T, MultiHold>, options: AcquireOptions = {}): Promise<T> {
    return runWhileHeld(() => this.acquire(options), work, options);
  }

  /** Acquires the locks in order, and releases them all if one is unavailable. */
  async #collect(take: (lock: Lock) => Promise<Hold | null>): Promise<MultiHold | null> {
    const holds = new Map<string, Hold>();
    let isComplete = false;
    try {
      for (const [path, lock] of this.#locks) {
        const hold = await take(lock);
        if (hold === null) return null;
        holds.set(path, hold);
      }
      isComplete = true;
      return new MultiHold(this.#client, holds);
    } finally {
      if (!isComplete) await Promise.all([...holds.values()].map((hold) => hold.release()));
    }
  }
}
