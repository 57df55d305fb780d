/**
 * Measures how long the requests of one connection were held back because the server as a whole had
 * too much to do. Decides which of them are refused for it (ZooKeeper's `RequestThrottler`,
 * `zookeeper.throttled_op_wait_time`).
 */
import { OpCode, RESULT_OP } from "../../wire/index.ts";

export class RequestWait {
  readonly #waitMsMax: number;
  /** Time at which the server began to hold requests back; null when it does not. */
  #heldAtMs: number | null = null;
  /** Milliseconds that the requests that are being handled now have waited. */
  #waitedMs = 0;

  /**
   * @param waitMsMax - longest wait for which no request is refused, in ms; 0 to refuse none at
   * all.
   */
  constructor(waitMsMax: number) {
    this.#waitMsMax = waitMsMax;
  }

  begin(nowMs: number): void {
    this.#heldAtMs ??= nowMs;
  }

  /** Ends the wait: `take` must handle the requests that have waited until now. */
  end(nowMs: number, take: () => void): void {
    this.#waitedMs = nowMs - (this.#heldAtMs ?? nowMs);
    this.#heldAtMs = null;
    take();
    this.#waitedMs = 0;
  }

  /** Whether a request that is being handled now is refused. */
  isTooLong(type: number): boolean {
    if (this.#waitedMs === 0 || this.#waitMsMax === 0 || this.#waitedMs <= this.#waitMsMax) {
      return false;
    }
    return type !== OpCode.ping && type !== OpCode.closeSession && type !== RESULT_OP;
  }
}
