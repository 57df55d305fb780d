/**
 * The retry policy of object stores. Throttling and lost connections are retried for minutes,
 * because a failed restore must start over. An endpoint that has never responded gets only a few
 * attempts: it is probably misconfigured.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { errnoOf, formatDuration } from "../../base/index.ts";
import { ResponseError, TokenError, describeFailure, statusOf } from "./bucket-errors.ts";

/** Retry options for a busy or unreachable store. A directory store never retries. */
export interface RetryOptions {
  /** For how long a request is repeated, in ms. @default 5 minutes */
  readonly patienceMs?: number;
  /** Ends all requests and waits. */
  readonly signal?: AbortSignal;
  /** Receives a message for the user once retries take a second, then twice a minute. */
  readonly onWait?: (sentence: string) => void;
}

/** The failures of one request in a row. */
export interface Failures {
  readonly count: number;
  readonly sinceMs: number;
}

const RETRY_TIMEOUT_MS = 300_000;
/** Minimum attempts for a transient failure, regardless of the timeout. */
const TRIES_MIN = 3;
const PAUSE_MS_MIN = 100;
const PAUSE_MS_MAX = 10_000;
const NOTIFY_AFTER_MS = 1000;
const NOTIFY_EVERY_MS = 30_000;

/** "Not implemented", "version not supported" and "insufficient storage" are permanent. */
const PERMANENT_STATUSES = [501, 505, 507];

const NETWORK_ERRORS = [
  "EAI_AGAIN",
  "ECONNREFUSED",
  "ECONNRESET",
  "EHOSTUNREACH",
  "ENETDOWN",
  "ENETUNREACH",
  "ENOTFOUND",
  "EPIPE",
  "ERR_PROXY_TUNNEL",
  "ERR_STREAM_PREMATURE_CLOSE",
  "ETIMEDOUT",
];

export class RetryPolicy {
  readonly #title: string;
  readonly #waiting: RetryOptions;
  #hasAnswered = false;
  /** After a retry timeout, later requests fail fast until one succeeds. */
  #hasGivenUp = false;
  #notifiedMs = -Infinity;

  constructor(title: string, waiting: RetryOptions) {
    this.#title = title;
    this.#waiting = waiting;
  }

  /** Repeats a request by this policy. After status 401, the next attempt may have a new token. */
  async run<T>(request: () => Promise<T>): Promise<T> {
    for (let failures: Failures | null = null; ;) {
      try {
        const result = await request();
        this.noteSuccess();
        return result;
      } catch (error) {
        const pauseMs = error instanceof ResponseError ? error.pauseMs : 0;
        const isRetriable = statusOf(error) === 401;
        failures = await this.wait(error, failures, { pauseMs, isRetriable });
        if (failures === null) throw error;
      }
    }
  }

  noteSuccess(): void {
    this.#hasAnswered = true;
    this.#hasGivenUp = false;
  }

  /**
   * Waits for the next attempt of a request. Returns null if there is to be none.
   *
   * @param earlier what this method returned for the failure before; null for the first one.
   * @param hint what the SDK knows: whether a try may succeed, as after it has corrected its clock,
   * and how long the store has asked to wait.
   */
  async wait(
    error: unknown,
    earlier: Failures | null,
    { isRetriable = false, pauseMs: askedMs = 0 } = {},
  ): Promise<Failures | null> {
    const { patienceMs = RETRY_TIMEOUT_MS, signal } = this.#waiting;
    const nowMs = performance.now();
    const failures = { count: (earlier?.count ?? 0) + 1, sinceMs: earlier?.sinceMs ?? nowMs };
    if (statusOf(error) !== undefined) this.#hasAnswered = true;
    const isUnreachable = isBusy(error) || (isNetworkError(error) && this.#hasAnswered);
    const leftMs = isUnreachable && !this.#hasGivenUp ? failures.sinceMs + patienceMs - nowMs : 0;
    if (signal?.aborted === true || !(isOutage(error) || isRetriable)) return null;
    if (leftMs <= 0 && failures.count >= TRIES_MIN) {
      this.#hasGivenUp ||= isUnreachable;
      return null;
    }
    // Jitter keeps readers from retrying in lockstep.
    const ownMs = Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN * 2 ** (failures.count - 1));
    const wantedMs = Math.max(ownMs * (1 - Math.random() / 2), askedMs);
    const pauseMs = Math.min(wantedMs, Math.max(leftMs, PAUSE_MS_MIN));
    if (leftMs > 0 && nowMs + pauseMs - failures.sinceMs >= NOTIFY_AFTER_MS)
      this.#notify(error, leftMs);
    return sleep(pauseMs, failures, { signal }).catch(() => null);
  }

  #notify(error: unknown, leftMs: number): void {
    if (performance.now() < this.#notifiedMs + NOTIFY_EVERY_MS) return;
    this.#notifiedMs = performance.now();
    const reason = describeFailure(error, this.#title);
    const problem = `${this.#title} is busy or unreachable (${reason})`;
    this.#waiting.onWait?.(`${problem}. Retrying for up to ${formatDuration(leftMs)}`);
  }
}

export function isOutage(error: unknown): boolean {
  return isBusy(error) || isNetworkError(error);
}

/** Whether the store has answered that it cannot serve now. */
function isBusy(error: unknown): boolean {
  const status = statusOf(error);
  if (status === undefined || PERMANENT_STATUSES.includes(status)) return false;
  // Completing a multipart upload can fail with status 200.
  const isNamed = ["SlowDown", "RequestTimeout", "InternalError"].includes((error as Error).name);
  return status >= 500 || status === 408 || status === 429 || isNamed;
}

/** Whether a request has failed in the network, or for lack of a token. */
function isNetworkError(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  if (error instanceof TokenError) return error.status === undefined;
  return error.name === "TimeoutError" || NETWORK_ERRORS.includes(errnoOf(error) ?? "");
}
