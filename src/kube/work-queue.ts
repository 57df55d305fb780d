/**
 * A queue of keys with workers. A key waits at most once, and two workers never work on the same
 * key at a time. A key that is added during its work is worked on again afterwards, because the
 * worker may have looked too early. After a failure the key returns after its own backoff; if the
 * work asks for it, the key returns after the requested time. Each key has at most one timer, and
 * the next run cancels it.
 */

import { assert, type Random, type Logger } from "../base/index.ts";
import { backoffMs, type BackoffRange, type Timers } from "../system/index.ts";
import { KubeError } from "./kube-error.ts";

export interface WorkResult {
  /** Run again after this time, even if nothing happens. */
  readonly requeueAfterMs?: number;
}

/** How a run of work ended, in controller-runtime's words. */
export type WorkOutcome = "success" | "error" | "requeue_after";

/** Receives the events of a queue in order to count them. It must not throw. */
export interface WorkQueueObserver {
  /** Called when a key begins to wait that was not waiting yet. */
  added(): void;
  started(waitedMs: number): void;
  ended(tookMs: number, outcome: WorkOutcome): void;
}

export interface WorkQueueDependencies {
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly observer?: WorkQueueObserver;
}

interface Run {
  readonly startedMs: number;
  readonly ended: Promise<void>;
}

/** The work of a queue, and its limits. */
export interface WorkQueueOptions {
  /** The work for one key. It must end soon after `signal` aborts, by returning or by throwing. */
  readonly work: (key: string, signal: AbortSignal) => Promise<WorkResult>;
  /** How many keys are worked on at the same time. */
  readonly workersMax: number;
  /** @default 0.5 s to 5 minutes. */
  readonly backoff?: BackoffRange;
}

const OVERLOAD_MS_MAX = 10_000;
const BACKOFF: BackoffRange = { minMs: 500, maxMs: 300_000 };

/** A deduplicating queue with its workers. */
export class WorkQueue {
  readonly #timers: Timers;
  readonly #random: Random;
  readonly #logger: Logger;
  readonly #options: WorkQueueOptions;
  readonly #abort = new AbortController();
  readonly #observer: WorkQueueObserver | undefined;
  /** When each key was added, in that order. */
  readonly #waiting = new Map<string, number>();
  /** The current run of each key, in the order in which they began. */
  readonly #running = new Map<string, Run>();
  /** Cancels the timer of a key. */
  readonly #delayed = new Map<string, () => void>();
  readonly #failures = new Map<string, number>();
  #isStarted = false;

  constructor(dependencies: WorkQueueDependencies, options: WorkQueueOptions) {
    assert(options.workersMax > 0, "A queue has workers");
    this.#timers = dependencies.timers;
    this.#random = dependencies.random;
    this.#logger = dependencies.logger;
    this.#observer = dependencies.observer;
    this.#options = options;
  }

  /** The number of keys that wait for a worker. */
  get depth(): number {
    return this.#waiting.size;
  }

  /** The number of keys that are being worked on. */
  get running(): number {
    return this.#running.size;
  }

  /** How long the oldest current run has been running; 0 if there is none. */
  get longestRunMs(): number {
    const [oldest] = this.#running.values();
    return oldest === undefined ? 0 : this.#timers.monotonicMs() - oldest.startedMs;
  }

  /**
   * Adds a key, which is worked on as soon as a worker is free. This holds even during its
   * backoff, because the change that caused the call may fix the failure.
   */
  add(key: string): void {
    if (this.#abort.signal.aborted) return;
    if (!this.#waiting.has(key)) {
      this.#waiting.set(key, this.#timers.monotonicMs());
      this.#observer?.added();
    }
    this.#dispatch();
  }

  /** Starts the work. Keys that were added before have waited until now. */
  start(): void {
    this.#isStarted = true;
    this.#dispatch();
  }

  /** Accepts no more keys, aborts the current runs and waits until they have ended. */
  async stop(): Promise<void> {
    this.#abort.abort(new KubeError("CANCELLED", "The queue is stopped"));
    for (const cancel of this.#delayed.values()) cancel();
    this.#delayed.clear();
    this.#waiting.clear();
    await Promise.all([...this.#running.values()].map(({ ended }) => ended));
  }

  #dispatch(): void {
    if (!this.#isStarted || this.#abort.signal.aborted) return;
    for (const [key, addedMs] of this.#waiting) {
      if (this.#running.size >= this.#options.workersMax) return;
      if (this.#running.has(key)) continue;
      this.#waiting.delete(key);
      const startedMs = this.#timers.monotonicMs();
      this.#observer?.started(startedMs - addedMs);
      this.#running.set(key, { startedMs, ended: this.#run(key, startedMs) });
    }
  }

  async #run(key: string, startedMs: number): Promise<void> {
    this.#delayed.get(key)?.();
    this.#delayed.delete(key);
    // Begin the work in its own microtask, never within add(), whose caller may not have finished.
    await Promise.resolve();
    let outcome: WorkOutcome = "success";
    try {
      const { requeueAfterMs } = await this.#options.work(key, this.#abort.signal);
      this.#failures.delete(key);
      if (requeueAfterMs !== undefined) {
        this.#addAfter(key, requeueAfterMs);
        outcome = "requeue_after";
      }
    } catch (error) {
      this.#afterFailure(key, error);
      outcome = "error";
    }
    this.#observer?.ended(this.#timers.monotonicMs() - startedMs, outcome);
    this.#running.delete(key);
    this.#dispatch();
  }

  #afterFailure(key: string, error: unknown): void {
    if (this.#abort.signal.aborted) return;
    const failures = (this.#failures.get(key) ?? 0) + 1;
    this.#failures.set(key, failures);
    const ownMs = backoffMs(this.#random, this.#options.backoff ?? BACKOFF, failures);
    const askedMs = error instanceof KubeError ? (error.retryAfterMs ?? 0) : 0;
    // An overload is not this key's fault: honour Retry-After, but cap the key's backoff.
    const waitMs = askedMs > 0 ? Math.max(askedMs, Math.min(ownMs, OVERLOAD_MS_MAX)) : ownMs;
    this.#logger.warn("Work failed", { key, failures, waitMs, error });
    this.#addAfter(key, waitMs);
  }

  #addAfter(key: string, delayMs: number): void {
    if (this.#abort.signal.aborted) return;
    const cancel = this.#timers.start(delayMs, () => {
      this.#delayed.delete(key);
      this.add(key);
    });
    this.#delayed.set(key, cancel);
  }
}
