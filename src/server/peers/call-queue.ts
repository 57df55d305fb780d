/**
 * Shares the calls to one address among all connections that wait for it. So strangers can cause
 * only a few calls per second, and cannot delay the member by more than one.
 */
import type { CallBack, Finding } from "./call-back.ts";

export interface Waiter {
  /** Returns why a finding does not confirm the waiter's id, if so. */
  readonly objection: (finding: Finding) => string | undefined;
  readonly done: (objection: string | undefined) => void;
}

/** Pause between two calls, in ms. A finding confirms ids for so long. */
const PAUSE_MS = 250;
/** Most waiters. Further ones are refused, and can use the finding when they come again. */
const WAITING_MAX = 256;

export class CallQueue {
  readonly #call: (done: (finding: Finding) => void) => CallBack;
  readonly #idle: () => void;
  readonly #waiting: Waiter[] = [];
  #current: CallBack | undefined;
  #pause: { readonly finding: Finding; readonly timer: NodeJS.Timeout } | undefined;

  /** @param idle is called when a pause has ended, and nobody waits. */
  constructor(call: (done: (finding: Finding) => void) => CallBack, idle: () => void) {
    this.#call = call;
    this.#idle = idle;
  }

  add(waiter: Waiter): void {
    if (this.#pause !== undefined && waiter.objection(this.#pause.finding) === undefined) {
      waiter.done(undefined);
    } else if (this.#waiting.length >= WAITING_MAX) {
      waiter.done(`more than ${WAITING_MAX} connections use this id`);
    } else {
      this.#waiting.push(waiter);
      if (this.#current === undefined) this.#begin();
    }
  }

  stop(): void {
    this.#current?.cancel();
    clearTimeout(this.#pause?.timer);
  }

  #begin(): void {
    // A later waiter may be a server that has started since, so only the next call can refuse it.
    const earlyCount = this.#waiting.length;
    this.#current = this.#call((finding) => {
      this.#pause = { finding, timer: setTimeout(() => this.#resume(), PAUSE_MS) };
      for (const [index, waiter] of this.#waiting.splice(0).entries()) {
        const objection = waiter.objection(finding);
        if (objection === undefined || index < earlyCount) waiter.done(objection);
        else this.#waiting.push(waiter);
      }
    });
  }

  #resume(): void {
    this.#pause = undefined;
    if (this.#waiting.length > 0) this.#begin();
    else this.#idle();
  }
}
