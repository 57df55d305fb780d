/**
 * Keeps one identity to its rates, with a token bucket for requests and one for bytes. Work is
 * charged afterwards, because the size of a reply is not known before. While a bucket is in debt,
 * the identity's connections wait in line, and each gets one request at its turn.
 */
import { KeyedQueue, type Clock } from "../../base/index.ts";
import type { Limits } from "../../config/index.ts";

/** Most credit, in ms of the rate. */
const CREDIT_MS_MAX = 100;
/** Most debt, in ms of the rate, so that a client that calms down is soon served at once again. */
const DEBT_MS_MAX = 10_000;

type Rates = Pick<Limits, "requestsPerSecond" | "bytesPerSecond">;

export interface Waiter {
  /** Ends the wait. The waiter may spend, and wait again, during the call. */
  takeTurn(): void;
}

export class Pacer {
  readonly #clock: Clock;
  readonly #msPerRequest: number;
  readonly #msPerByte: number;
  /** In the order of their turns, each with the timer of its deadline. */
  readonly #queue = new KeyedQueue<Waiter, NodeJS.Timeout>();
  #requestCreditMs = CREDIT_MS_MAX;
  #byteCreditMs = CREDIT_MS_MAX;
  #filledAtMs: number;
  /** True from the start of a timer until the line has been served. */
  #isScheduled = false;

  constructor({ requestsPerSecond, bytesPerSecond }: Rates, clock: Clock) {
    this.#clock = clock;
    this.#msPerRequest = requestsPerSecond === 0 ? 0 : 1000 / requestsPerSecond;
    this.#msPerByte = bytesPerSecond === 0 ? 0 : 1000 / bytesPerSecond;
    this.#filledAtMs = clock.monotonicMs();
  }

  /** Returns true if a request need not wait. */
  isFree(): boolean {
    return this.#queue.size === 0 && this.#mayServe();
  }

  spend(requests: number, bytes: number): void {
    this.#requestCreditMs -= requests * this.#msPerRequest;
    this.#byteCreditMs -= bytes * this.#msPerByte;
  }

  /** Puts a waiter in line. After `waitMsMax` it gets a turn, even without credit. */
  enter(waiter: Waiter, waitMsMax: number): void {
    this.#queue.add(waiter, setTimeout(() => this.#call(waiter), waitMsMax).unref());
    if (!this.#isScheduled) this.#serveLater();
  }

  /** Takes a waiter out of the line; returns false if it was not in it. */
  leave(waiter: Waiter): boolean {
    clearTimeout(this.#queue.get(waiter));
    return this.#queue.delete(waiter);
  }

  #serveLater(): void {
    this.#isScheduled = true;
    const debtMs = -this.#refill();
    if (debtMs > 0) setTimeout(() => this.#serve(), Math.ceil(debtMs)).unref();
    else setImmediate(() => this.#serve());
  }

  #serve(): void {
    // The iteration also reaches those that enter again.
    for (const { key: waiter } of this.#queue) {
      if (!this.#mayServe()) break;
      this.#call(waiter);
    }
    this.#isScheduled = false;
    if (this.#queue.size > 0) this.#serveLater();
  }

  #mayServe(): boolean {
    return this.#refill() >= 0;
  }

  #call(waiter: Waiter): void {
    this.leave(waiter);
    waiter.takeTurn();
  }

  /** Adds the time that has passed; returns the smaller credit. */
  #refill(): number {
    const nowMs = this.#clock.monotonicMs();
    const passedMs = nowMs - this.#filledAtMs;
    this.#filledAtMs = nowMs;
    this.#requestCreditMs = refilled(this.#requestCreditMs, passedMs);
    this.#byteCreditMs = refilled(this.#byteCreditMs, passedMs);
    return Math.min(this.#requestCreditMs, this.#byteCreditMs);
  }
}

function refilled(creditMs: number, passedMs: number): number {
  return Math.min(CREDIT_MS_MAX, Math.max(-DEBT_MS_MAX, creditMs) + passedMs);
}
