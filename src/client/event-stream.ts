/**
 * Events as an async iterator. Events that the reader has not taken yet are merged: each key keeps
 * its newest event, so that a slow reader costs no more memory than there are keys.
 */
import { KeyedQueue } from "../base/index.ts";

/** A stream of events with one reader. */
export class EventStream<T> {
  readonly #pending = new KeyedQueue<unknown, T>();
  #wake: () => void = () => undefined;
  #hasEnded = false;

  /** The number of events that the reader has not taken yet. */
  get size(): number {
    return this.#pending.size;
  }

  /** Adds an event, which replaces an earlier one with the same key. */
  push(key: unknown, event: T): void {
    this.#pending.delete(key);
    this.#pending.add(key, event);
    this.#wake();
  }

  /** Drops the events that the reader has not taken yet. */
  clear(): void {
    this.#pending.clear();
  }

  /** Ends the stream after the events so far. */
  end(): void {
    this.#hasEnded = true;
    this.#wake();
  }

  /** Yields the events until the stream ends; throws the signal's reason when it aborts. */
  async *read(signal?: AbortSignal): AsyncGenerator<T, void, undefined> {
    const onAbort = (): void => {
      this.#wake();
    };
    signal?.addEventListener("abort", onAbort);
    try {
      for (;;) {
        signal?.throwIfAborted();
        const next = this.#pending.shift();
        if (next !== undefined) {
          yield next.value;
        } else if (this.#hasEnded) {
          return;
        } else {
          await new Promise<void>((resolve) => {
            this.#wake = resolve;
          });
        }
      }
    } finally {
      signal?.removeEventListener("abort", onAbort);
    }
  }
}
