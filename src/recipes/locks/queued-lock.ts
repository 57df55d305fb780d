/** The methods shared by all fair locks. */
import type { RequestOptions } from "../../client/index.ts";
import { contend, tryToHold, type AcquireOptions, type Contest } from "./contend.ts";
import type { Hold } from "../hold.ts";
import { contendersOf, type Participants } from "./participants.ts";
import { runWhileHeld, type HeldWork } from "./run-while-held.ts";

/** A lock, or one side of a `ReadWriteLock`. Waiters acquire it in FIFO order. */
export class QueuedLock {
  readonly #contest: Contest;

  protected constructor(contest: Contest) {
    this.#contest = contest;
  }

  /** Makes the lock of a contest. @internal */
  static of(contest: Contest): QueuedLock {
    return new QueuedLock(contest);
  }

  /**
   * Waits for the lock, through outages, too.
   *
   * @throws the signal's reason; nothing is left behind then.
   */
  acquire(options: AcquireOptions = {}): Promise<Hold> {
    return contend(this.#contest, options);
  }

  /** Returns the lock if it is free; otherwise null. Waits only for a server. */
  tryAcquire(options: AcquireOptions = {}): Promise<Hold | null> {
    return tryToHold(this.#contest, options);
  }

  /**
   * Runs `work` with the lock, and releases it afterwards.
   *
   * @throws the reason of the hold's signal when the lock may have been lost during the work.
   */
  run<T>(work: HeldWork<T>, options: AcquireOptions = {}): Promise<T> {
    return runWhileHeld(() => this.acquire(options), work, options);
  }

  /** Returns who holds the lock and who waits for it, of all clients. */
  participants(options: RequestOptions = {}): Promise<Participants> {
    return contendersOf(this.#contest, options);
  }
}
