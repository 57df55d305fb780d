/**
 * A reentrant lock. Where Curator's `InterProcessMutex` is owned by a thread, this one is owned by
 * the async context of `run`: everything that the work calls, awaits or starts.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { checkArgument, is, type EnsembleClient, type RequestOptions } from "../../client/index.ts";
import { checkClientAndPath, signalOf } from "../checks.ts";
import type { Hold } from "../hold.ts";
import type { AcquireOptions } from "./contend.ts";
import { Lock, readLockOptions, type LockOptions } from "./lock.ts";
import type { Participants } from "./participants.ts";
import { workWhileHeld, type HeldWork } from "./run-while-held.ts";

/** An outermost `run` that has not ended. */
interface Owner {
  readonly client: EnsembleClient;
  readonly path: string;
  readonly hold: Hold;
  /** The runs within it that have not ended. */
  readonly inner: Set<Promise<unknown>>;
  isOpen: boolean;
}

const owners = new AsyncLocalStorage<readonly Owner[]>();

/** A reentrant lock. It has the nodes of a `Lock`, so the two may share a path. */
export class ReentrantLock {
  readonly #client: EnsembleClient;
  readonly #path: string;
  readonly #lock: Lock;

  constructor(client: EnsembleClient, path: string, options: LockOptions = {}) {
    checkClientAndPath("make a ReentrantLock", client, path);
    this.#client = client;
    this.#path = path;
    this.#lock = new Lock(client, path, readLockOptions("make a ReentrantLock", options));
  }

  /**
   * Runs `work` as `Lock.run` does. A call from within that work, for the same client and path,
   * does not wait, and gets the same hold. The outermost call ends after all those within it.
   */
  async run<T>(work: HeldWork<T>, options: AcquireOptions = {}): Promise<T> {
    checkArgument("run with a hold", "work", work, is.function);
    signalOf("run with a hold", options)?.throwIfAborted();
    const client = this.#client;
    const path = this.#path;
    const open = (owners.getStore() ?? []).filter(({ isOpen }) => isOpen);
    const outer = open.find((owner) => owner.client === client && owner.path === path);
    if (outer !== undefined) return runWithin(outer, work);
    return this.#lock.run(async (hold) => {
      const owner: Owner = { client, path, hold, inner: new Set(), isOpen: true };
      try {
        return await owners.run([...open, owner], work, hold);
      } finally {
        while (owner.inner.size > 0) await Promise.allSettled(owner.inner);
        owner.isOpen = false;
      }
    }, options);
  }

  /** Returns who holds the lock and who waits for it, of all clients. */
  participants(options: RequestOptions = {}): Promise<Participants> {
    return this.#lock.participants(options);
  }
}

async function runWithin<T>({ hold, inner }: Owner, work: HeldWork<T>): Promise<T> {
  hold.signal.throwIfAborted();
  const running = workWhileHeld(hold, work);
  inner.add(running);
  try {
    return await running;
  } finally {
    inner.delete(running);
  }
}
