/** Tells a client with exactly-once writes, which can move without risk, to leave a dead server. */
import { KEYED_HEARTBEAT_MS } from "../../wire/index.ts";

/** Silence is counted in checks, so that a pause of this process counts as only one. */
const CHECK_MS = KEYED_HEARTBEAT_MS;
/** This outlasts an election. It doubles with each move that does not help. */
const CHECKS_MIN = 4;
/** A longer gap between two replies shows a slow link or ensemble, which is remembered. */
const SLOW_GAP_MS = 6000;
const SLOW_MEMORY_MS = 60_000;

export class SilenceDetector {
  checkDueMs = Infinity;
  #checks = 0;
  #checksMax = CHECKS_MIN;
  #repliedMs = Infinity;
  #slowUntilMs = 0;

  heard(nowMs: number): void {
    this.#checks = 0;
    this.checkDueMs = nowMs + CHECK_MS;
    this.#repliedMs = Math.min(this.#repliedMs, nowMs);
  }

  replied(nowMs: number): void {
    if (nowMs - this.#repliedMs > SLOW_GAP_MS) this.#slowUntilMs = nowMs + SLOW_MEMORY_MS;
    if (nowMs >= this.#slowUntilMs) this.#checksMax = CHECKS_MIN;
    this.#repliedMs = nowMs;
  }

  /** Returns whether to leave the server. */
  check(nowMs: number): boolean {
    if (nowMs < this.checkDueMs) return false;
    this.checkDueMs = nowMs + CHECK_MS;
    if (++this.#checks < this.#checksMax) return false;
    this.#checksMax *= 2;
    return true;
  }
}
