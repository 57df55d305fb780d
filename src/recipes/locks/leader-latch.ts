/** A candidate that stays in its election, as Curator's `LeaderLatch` does. */
import { once } from "node:events";
import type { EnsembleClient, RequestOptions } from "../../client/index.ts";
import { signalOf } from "../checks.ts";
import type { Hold } from "../hold.ts";
import { Lifetime, whenAborted } from "../lifetime.ts";

/** A candidate that rejoins the election automatically after each term. */
export class LeaderLatch implements AsyncDisposable {
  readonly #life: Lifetime;
  readonly #running: Promise<void>;
  #term: Hold | null = null;
  /** Aborts when a term begins, or the latch ends. */
  #change = new AbortController();

  /** @internal */
  constructor(
    client: EnsembleClient,
    path: string,
    terms: (signal: AbortSignal) => AsyncIterable<Hold>,
    options: RequestOptions,
  ) {
    const action = "take part in the election";
    this.#life = new Lifetime(client, { action, path }, signalOf(action, options));
    this.#life.goToBackground();
    this.#life.onEnd(() => this.#change.abort());
    this.#running = this.#run(terms(this.#life.signal));
  }

  /** The current term, or null unless leadership is certain. Release it to step down. */
  get term(): Hold | null {
    return this.#term?.isHeld === true ? this.#term : null;
  }

  /** Whether this candidate is certain to lead. */
  get isLeader(): boolean {
    return this.term !== null;
  }

  /**
   * Resolves with the present term, or with the next one.
   *
   * @throws the signal's reason, which ends only this wait; the cause of the latch's end.
   */
  async whenLeading(options: RequestOptions = {}): Promise<Hold> {
    const signal = signalOf("wait for a term", options);
    for (;;) {
      signal?.throwIfAborted();
      this.#life.signal.throwIfAborted();
      const { term } = this;
      if (term !== null) return term;
      // It rejects only when `signal` aborts, and the next pass throws the reason.
      await once(this.#change.signal, "abort", { signal }).catch(() => undefined);
    }
  }

  /** Leaves the election. Never rejects, and may be called again. */
  close(): Promise<void> {
    this.#life.close();
    return this.#running;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run(terms: AsyncIterable<Hold>): Promise<void> {
    try {
      for await (const term of terms) {
        this.#term = term;
        this.#change.abort();
        this.#change = new AbortController();
        await whenAborted(term.signal);
      }
    } catch (error) {
      this.#life.fail(error);
    }
  }
}
