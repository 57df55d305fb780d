/** The time limit of a call to the API server. */
import type { Timers } from "../system/index.ts";
import { KubeError } from "./kube-error.ts";

/**
 * A timeout that can be postponed. Its signal aborts when the time is over, or when another signal
 * aborts. `AbortSignal.any()` is not used: the other signal may live as long as the process, and
 * would hold on to the combined one.
 */
export class Deadline {
  readonly #abort = new AbortController();
  readonly #timers: Timers;
  readonly #call: string;
  readonly #other: AbortSignal | undefined;
  readonly #follow = (): void => this.#abort.abort(this.#other?.reason);
  #cancel: () => void = () => undefined;

  constructor(timers: Timers, call: string, other: AbortSignal | undefined) {
    this.#timers = timers;
    this.#call = call;
    this.#other = other;
    if (other?.aborted === true) this.#follow();
    else other?.addEventListener("abort", this.#follow);
  }

  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  /** Restarts the timeout: it expires after `afterMs` unless this is called again. */
  set(afterMs: number): void {
    this.#cancel();
    this.#cancel = this.#timers.start(afterMs, () => {
      this.#abort.abort(new KubeError("TIMEOUT", `${this.#call}: timed out after ${afterMs} ms`));
    });
  }

  /** Stops the timer, and aborts whatever still runs under the signal. */
  end(): void {
    this.#cancel();
    this.#other?.removeEventListener("abort", this.#follow);
    this.#abort.abort(new KubeError("CANCELLED", `${this.#call}: cancelled by the caller`));
  }
}
