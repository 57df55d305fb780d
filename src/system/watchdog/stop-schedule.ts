/**
 * Decides when a command gets SIGTERM and SIGKILL. The ensemble keeps a session for a whole timeout
 * after the newest confirmed request was sent. SIGTERM comes at 1/2 of it and SIGKILL at 3/4, so
 * the command is gone before the next holder can start.
 */
import type { Lease } from "./messages.ts";

type LeaseTimes = Omit<Lease, "offsets">;

const TERM_PART = 1 / 2;
const KILL_PART = 3 / 4;

export class StopSchedule {
  #termAtMs = Infinity;
  #killAtMs = Infinity;
  #graceMs = 0;
  /** Once this is true, the times can only become earlier. */
  #isStopping = false;

  constructor(lease: LeaseTimes) {
    this.renew(lease);
  }

  /** Postpones both signals, unless the stop has begun; returns whether it did. */
  renew({ confirmedMs, timeoutMs }: LeaseTimes): boolean {
    if (this.#isStopping) return false;
    this.#termAtMs = confirmedMs + timeoutMs * TERM_PART;
    this.#killAtMs = confirmedMs + timeoutMs * KILL_PART;
    this.#graceMs = this.#killAtMs - this.#termAtMs;
    return true;
  }

  /** Makes SIGTERM due now. SIGKILL follows after the usual pause, but not later than planned. */
  stop(nowMs: number): void {
    this.#isStopping = true;
    this.#termAtMs = Math.min(this.#termAtMs, nowMs);
    this.#killAtMs = Math.min(this.#killAtMs, nowMs + this.#graceMs);
  }

  /** Makes SIGKILL due now. */
  revoke(): void {
    this.stop(-Infinity);
  }

  /** Returns the strongest signal that is due. The stop has begun when it has returned one. */
  due(nowMs: number): "SIGTERM" | "SIGKILL" | null {
    if (nowMs < this.#termAtMs) return null;
    this.#isStopping = true;
    return nowMs < this.#killAtMs ? "SIGTERM" : "SIGKILL";
  }

  /** When the next signal is due. */
  get nextMs(): number {
    return this.#isStopping ? this.#killAtMs : this.#termAtMs;
  }
}
