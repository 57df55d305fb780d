/**
 * The requests of one client that have no answer yet, oldest first. They count for the limits on
 * outstanding requests. A connection with too many is not read any further.
 */
import { Fifo } from "../../base/index.ts";
import { ErrorCode } from "../../wire/index.ts";
import type { LimitedConnection, RequestLimits } from "../limits/index.ts";
import { HoldReason } from "./framed-socket.ts";
import type { FramedSocket } from "./framed-socket.ts";
import type { RequestCount } from "./request-count.ts";

/** Number above which the connection is not read any further. */
const PENDING_MAX = 1000;

export interface PendingRequest {
  readonly xid: number;
  readonly type: number;
  /** The body of a request that waits its turn; null for a submitted request (a write, a sync). */
  readonly body: Buffer | null;
  /** Length of the request's frame, in bytes. */
  readonly bytes: number;
  /** The error to answer with, whatever the request is; 0 for none. */
  readonly err: number;
  readonly receivedAtMs: number;
}

interface Connection extends LimitedConnection {
  readonly frames: FramedSocket;
  readonly count: RequestCount;
}

interface Services {
  readonly limits: RequestLimits;
  turnMs(): number;
}

export class PendingRequests {
  readonly #connection: Connection;
  readonly #services: Services;
  readonly #requests = new Fifo<PendingRequest>();

  constructor(connection: Connection, services: Services) {
    this.#connection = connection;
    this.#services = services;
  }

  get length(): number {
    return this.#requests.length;
  }

  add({ xid, type, body, bytes, err }: Omit<PendingRequest, "receivedAtMs">): void {
    this.#requests.push({ xid, type, body, bytes, err, receivedAtMs: this.#services.turnMs() });
    if (this.#requests.length > PENDING_MAX) this.#connection.frames.hold(HoldReason.pending);
    if (err === ErrorCode.ok) this.#services.limits.began(this.#connection, bytes);
  }

  /** Returns the oldest request without removing it. */
  peek(): PendingRequest | undefined {
    return this.#requests.peek();
  }

  /** Removes the oldest request, which is being answered; `finish` must follow. */
  shift(): void {
    this.#requests.shift();
  }

  /** Counts a request as answered. New requests may arrive during the call, and follow it. */
  finish({ xid, type, bytes, err, receivedAtMs }: PendingRequest): void {
    const { limits } = this.#services;
    this.#connection.count.answered(xid, type, this.#services.turnMs() - receivedAtMs);
    if (err === ErrorCode.ok) limits.finished(this.#connection, bytes);
  }

  /** Resumes reading the connection, if enough requests have been answered. */
  resume(): void {
    if (this.#requests.length <= PENDING_MAX / 2) {
      this.#connection.frames.release(HoldReason.pending);
    }
  }

  /** Drops all requests of a closed connection. */
  abandon(): void {
    const { limits } = this.#services;
    const requests = this.#requests;
    for (let next = requests.shift(); next !== undefined; next = requests.shift()) {
      if (next.err === ErrorCode.ok) limits.finished(this.#connection, next.bytes);
    }
    limits.forget(this.#connection);
  }
}
