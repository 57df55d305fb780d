/**
 * A lock for many readers or one writer. With the layout "curator", it is shared with Curator's
 * `InterProcessReadWriteLock`; with "kazoo", with kazoo's `ReadLock` and `WriteLock`.
 */
import type { EnsembleClient, RequestOptions } from "../../client/index.ts";
import { checkClientAndPath } from "../checks.ts";
import { readLayouts, writeLayouts } from "./lock-layouts.ts";
import { readLockOptions, type LockOptions } from "./lock.ts";
import type { Participants } from "./participants.ts";
import { QueuedLock } from "./queued-lock.ts";

/**
 * A read/write lock. Readers and writers stand in one queue: a reader waits for the writers before
 * it, a writer for all before it. So neither can starve the other.
 */
export class ReadWriteLock {
  /** Held by any number of readers at a time. */
  readonly read: QueuedLock;
  /** Held by one writer, while nobody reads. */
  readonly write: QueuedLock;

  constructor(client: EnsembleClient, path: string, options: LockOptions = {}) {
    checkClientAndPath("make a ReadWriteLock", client, path);
    const { id: data, layout } = readLockOptions("make a ReadWriteLock", options);
    this.read = QueuedLock.of({ client, path, data, layout: readLayouts[layout] });
    this.write = QueuedLock.of({ client, path, data, layout: writeLayouts[layout] });
  }

  /** Returns the readers and writers that hold the lock, and those that wait for it. */
  participants(options: RequestOptions = {}): Promise<Participants> {
    return this.write.participants(options);
  }
}
