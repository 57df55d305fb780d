/**
 * Detects oversized requests. A server silently closes the connection when a request exceeds its
 * `jute.maxbuffer`. So if a lost request is larger than any that succeeded on the connection, its
 * error is delayed until a probe session has tested that size.
 */
import { formatAddress } from "../../base/index.ts";
import type { ServerAddress } from "../servers/connect-string.ts";
import { ZkError } from "../zk-error.ts";
import { SAFE_BYTES, requestBytesOf } from "./request-queue.ts";
import type { ConnectionEnd } from "./session-driver.ts";
import type { SessionRequest } from "./session-request.ts";
import { ProbeSession, type ProbeSessionParts } from "./probe-session.ts";

/** A request that was lost with its connection, and how to tell its caller. */
interface Loss {
  readonly request: SessionRequest;
  readonly failure: ZkError;
  readonly fail: (failure: ZkError) => void;
}

/** What a client knows of the size of requests that its servers accept. */
export class RequestLimit {
  readonly #parts: ProbeSessionParts;
  readonly #probes = new Set<ProbeSession>();
  #carriedBytes = SAFE_BYTES;
  /** The last connection, if the server has closed it. */
  #closed: { readonly server: ServerAddress; readonly carriedBytes: number } | null = null;
  #losses: Loss[] = [];
  /** It is forgotten after a while, because the limit may be raised. */
  #refused = { bytes: Infinity, server: "", untilMs: 0 };

  constructor(parts: ProbeSessionParts) {
    this.#parts = parts;
  }

  /** Returns an error if the request is known to make the server disconnect; else null. */
  refusalOf(request: SessionRequest): ZkError | null {
    if (requestBytesOf(request) < this.#refused.bytes) return null;
    const isKnown = this.#parts.timers.monotonicMs() < this.#refused.untilMs;
    return isKnown ? this.#tooLarge(request) : null;
  }

  answered(request: SessionRequest): void {
    this.#carriedBytes = Math.max(this.#carriedBytes, requestBytesOf(request));
  }

  connectionEnded({ server, stage, isByClient }: ConnectionEnd): void {
    if (stage !== "accepted") return;
    this.#closed = isByClient ? null : { server, carriedBytes: this.#carriedBytes };
    this.#carriedBytes = SAFE_BYTES;
  }

  /** Calls `fail` with the failure, or later with one that names the limit. */
  lost(loss: Loss): void {
    const closed = this.#closed;
    if (closed === null || requestBytesOf(loss.request) <= closed.carriedBytes) {
      loss.fail(loss.failure);
    } else if (this.#losses.push(loss) === 1) {
      // The other losses of the connection follow at once.
      queueMicrotask(() => void this.#evaluate(closed.server));
    }
  }

  /** Ends the side sessions; the failures that wait for them stay as they are. */
  stop(): void {
    this.#closed = null;
    for (const side of this.#probes) side.close();
  }

  async #evaluate(server: ServerAddress): Promise<void> {
    const losses = this.#losses;
    this.#losses = [];
    const bytes = losses.reduce((most, { request }) => Math.max(most, requestBytesOf(request)), 0);
    const isRefused = await this.#refuses(server, bytes);
    if (isRefused) {
      const untilMs = this.#parts.timers.monotonicMs() + this.#parts.options().sessionTimeoutMs;
      this.#refused = { bytes, server: formatAddress(server), untilMs };
    }
    for (const { request, failure, fail } of losses) {
      const isOversized = isRefused && requestBytesOf(request) === bytes;
      fail(isOversized ? this.#tooLarge(request, failure) : failure);
    }
  }

  async #refuses(server: ServerAddress, bytes: number): Promise<boolean> {
    if (this.#closed === null) return false;
    const side = new ProbeSession(this.#parts, server);
    this.#probes.add(side);
    const isRefused = await side.refuses(bytes);
    this.#probes.delete(side);
    return isRefused;
  }

  /** @param cause the loss of the request, if it was sent. */
  #tooLarge(request: SessionRequest, cause?: ZkError): ZkError {
    const { server, bytes } = this.#refused;
    const reason =
      `the request has ${requestBytesOf(request)} bytes, and ${server} closes the connection ` +
      `at ${bytes} bytes, which exceeds its jute.maxbuffer`;
    const { action, path } = request;
    const outcomeUnknown = cause?.outcomeUnknown ?? false;
    return ZkError.because("badArguments", action, { path, reason, cause, outcomeUnknown });
  }
}
