/**
 * Tracks connection liveness: when the server last sent data, and when the next ping is due. Times
 * use the clock of `Session`.
 */
import { DELAY_FRACTION, KEYED_HEARTBEAT_MS } from "../../wire/index.ts";
import type { RequestQueue } from "./request-queue.ts";
import type { SessionWatches } from "./session-watches.ts";
import type { SessionTiming } from "./session-timing.ts";
import type { SessionLease } from "./session-lease.ts";
import { SilenceDetector } from "./silence-detector.ts";

/** The time to answer a request after its longest delay, as a fraction of the session timeout. */
const ANSWER_FRACTION = 1 / 50;

interface Parts {
  readonly lease: SessionLease;
  readonly queue: RequestQueue;
  readonly watches: SessionWatches;
}

/** The heartbeat state of one session. */
export class Heartbeat {
  readonly silence = new SilenceDetector();
  readonly #pace: SessionTiming;
  readonly #parts: Parts;
  #timeoutMs: number;
  #recoversWrites = false;
  #lastHeardMs = 0;
  /** When each unanswered ping of this connection was sent. */
  #pingsMs: number[] = [];

  constructor(timeoutMs: number, pace: SessionTiming, parts: Parts) {
    this.#parts = parts;
    this.#pace = pace;
    this.#timeoutMs = timeoutMs;
  }

  /** The session timeout that the server granted; until then the requested one. */
  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  /** The server has accepted the session. */
  opened(timeoutMs: number, recoversWrites: boolean): void {
    this.#recoversWrites = recoversWrites;
    this.#timeoutMs = timeoutMs;
    this.#pingsMs = [];
  }

  heard(nowMs: number): void {
    this.#lastHeardMs = nowMs;
    this.silence.heard(nowMs);
  }

  pinged(nowMs: number): void {
    this.#pingsMs.push(nowMs);
  }

  /** Returns when the answered ping was sent. */
  pingAnswered(nowMs: number): number {
    this.silence.replied(nowMs);
    return this.#pingsMs.shift() ?? -Infinity;
  }

  /** Returns for how long the server has been silent if that is too long; else null. */
  silentMs(nowMs: number): number | null {
    const isDead = this.#recoversWrites && this.silence.check(nowMs);
    return isDead || nowMs >= this.#silenceDueMs() ? nowMs - this.#lastHeardMs : null;
  }

  /** Returns when a ping or a call of `silentMs` is due. */
  deadlineMs(lastWriteMs: number): number {
    const checkMs = this.#recoversWrites ? this.silence.checkDueMs : Infinity;
    return Math.min(checkMs, this.pingDueMs(lastWriteMs), this.#silenceDueMs());
  }

  /** Returns when a ping is due, given when the client last sent something. */
  pingDueMs(lastWriteMs: number): number {
    // A server recovers a write only if it knows all that followed the zxid last seen before it.
    const pingMsMax =
      this.#recoversWrites && this.#pingsMs.length === 0 ? KEYED_HEARTBEAT_MS : Infinity;
    return lastWriteMs + Math.min(this.#timeoutMs * this.#pace.ping, pingMsMax);
  }

  /** Returns when a silent server counts as lost. A rate limit may delay all but heartbeats. */
  #silenceDueMs(): number {
    const { ping, silence } = this.#pace;
    const { lease, queue, watches } = this.#parts;
    const oldest = queue.oldestSent;
    const sinceMs = Math.max(oldest?.submittedMs ?? Infinity, this.#lastHeardMs);
    const mayBeDelayed =
      watches.isRestoring || (oldest !== undefined && oldest.request.isHeartbeat !== true);
    const idle = Math.min(ping, (sinceMs - this.#lastHeardMs) / this.#timeoutMs);
    const delay = mayBeDelayed ? idle + DELAY_FRACTION + ANSWER_FRACTION : 0;
    const dueMs = this.#lastHeardMs + this.#timeoutMs * Math.max(silence, delay);
    return Math.min(dueMs, sinceMs + lease.waitBudgetMs(sinceMs));
  }
}
