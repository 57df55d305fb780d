/**
 * The requests of one client that have no answer yet, oldest first. They count for the limits on
 * outstanding requests. A connection with too many is not read any further.
 *
 * A read that waits must be answered before the next write of its connection is applied, however
 * much output the client has left unread. So its reply counts as output from its arrival on.
 */
import { Fifo } from "../../base/index.ts";
import type { ReadService } from "../../tree/index.ts";
import { ErrorCode, OpCode, isKeeperWrite, type Id, type TxnHeader } from "../../wire/index.ts";
import { REQUEST_EXTRA_BYTES, type Meter } from "../accounts/index.ts";
import type { Identity } from "../auth/index.ts";
import { BACKLOG_BYTES_MAX, type LimitedConnection, type RequestLimits } from "../limits/index.ts";
import type { Counted } from "../traffic/index.ts";
import { PauseReason, type FramedSocket } from "./framed-socket.ts";
import { findPlainCreates } from "./multi-stats.ts";
import type { RequestCount } from "./request-count.ts";

/** Number above which the connection is not read any further. */
const PENDING_MAX = 1000;
/** Length of an ACL's entry with the scheme `auth`, which grows into all identities. */
const AUTH_ENTRY_BYTES = 16;
/** Up to this length of the identities, a write is not searched for such entries. */
const SHORT_IDS_BYTES = 256;
/** The most that a reply counts for the scheduler. A larger estimate may be a mere bound. */
const SCHEDULED_REPLY_BYTES_MAX = 1024 * 1024;

/** The sync that linearizable reads wait for. */
export interface ReadRound {
  readonly isDone: boolean;
}

/** A request on its way into the log. */
export interface Submission {
  readonly sessionId: bigint;
  readonly cxid: number;
  readonly type: number;
  readonly body: Buffer;
  readonly authInfo: readonly Id[];
}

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
  /** The estimated size of its response, or of the identities added to a write. */
  readonly expectedBytes: number;
  /** For a multi with a create2, the result of `findPlainCreates`; otherwise null. */
  readonly plainCreates: ReadonlySet<number> | null;
  /** Set if a write is among the samples of the traffic. */
  counted: Counted | null;
  round: ReadRound | null;
  /** A write as it went to the leader, in case the next leader needs it. Its body is no copy. */
  submission: Submission | null;
  syncPath: string | null;
}

type NewRequest = Pick<PendingRequest, "xid" | "type" | "body" | "bytes" | "err">;

interface Connection extends LimitedConnection {
  readonly sessionId: bigint;
  readonly answersAfterZxid: bigint;
  readonly identity: Identity;
  readonly frames: FramedSocket;
  readonly count: RequestCount;
  readonly meter: Meter;
}

interface Services {
  readonly limits: RequestLimits;
  readonly reads: ReadService;
  turnMs(): number;
}

export class PendingRequests {
  readonly #connection: Connection;
  readonly #services: Services;
  readonly #requests = new Fifo<PendingRequest>();
  /** A monotonic queue of pending writes by size, so the first is the largest. */
  readonly #longest = new Fifo<PendingRequest>();

  constructor(connection: Connection, services: Services) {
    this.#connection = connection;
    this.#services = services;
  }

  get length(): number {
    return this.#requests.length;
  }

  /** @param written - the body of a write. */
  add({ xid, type, body, bytes, err }: NewRequest, written?: Buffer): PendingRequest {
    const growth = body === null ? this.#growthOf(written) : this.#replyBytesOf(type, body);
    // This much is enough to make later requests wait.
    const expectedBytes = Math.min(growth, BACKLOG_BYTES_MAX + 1);
    const receivedAtMs = this.#services.turnMs();
    const isMulti = type === OpCode.multi && written !== undefined;
    const plainCreates = isMulti ? findPlainCreates(written) : null;
    const request = {
      xid,
      type,
      body,
      bytes,
      err,
      receivedAtMs,
      expectedBytes,
      plainCreates,
      counted: null,
      round: null,
      submission: null,
      syncPath: null,
    };
    this.#requests.push(request);
    this.#connection.frames.expectedBytes += expectedBytes;
    this.#connection.meter.launch(weightOf(request));
    if (written !== undefined) {
      const longest = this.#longest;
      while ((longest.at(longest.length - 1)?.bytes ?? Infinity) <= bytes) longest.dropNewest();
      longest.push(request);
    }
    if (this.#requests.length > PENDING_MAX) this.#connection.frames.hold(PauseReason.pending);
    if (err === ErrorCode.ok) this.#services.limits.began(this.#connection, bytes);
    return request;
  }

  /** Returns the oldest request without removing it. */
  peek(): PendingRequest | undefined {
    return this.#requests.peek();
  }

  all(): PendingRequest[] {
    return this.#requests.slice();
  }

  /** Returns the requests ahead of the oldest write, if that waits for this transaction. */
  aheadOf(header: TxnHeader): PendingRequest[] {
    let count = 0;
    while (this.#requests.at(count)?.submission === null) count += 1;
    const write = this.waitingFor(header, count);
    return write === undefined ? [] : this.#requests.slice(0, count);
  }

  /** Returns the request at `index`, if it waits for this transaction of the session. */
  waitingFor({ type, cxid, zxid }: TxnHeader, index = 0): PendingRequest | undefined {
    const head = this.#requests.at(index);
    // The transaction may belong to another connection of the session, which may use the same xids.
    if (head?.body !== null || head.xid !== cxid) return undefined;
    if (zxid <= this.#connection.answersAfterZxid) return undefined;
    const isItsKind = type === head.type || type === OpCode.error || isKeeperWrite(head.type);
    return isItsKind ? head : undefined;
  }

  /** Removes the oldest request, which is being answered; `finish` must follow. */
  shift(): void {
    const request = this.#requests.shift();
    if (request === undefined) return;
    if (request === this.#longest.peek()) this.#longest.shift();
    this.#connection.frames.expectedBytes -= request.expectedBytes;
    this.#connection.meter.land(weightOf(request));
  }

  /** Counts a request as answered. New requests may arrive during the call, and follow it. */
  finish({ xid, type, bytes, err, receivedAtMs }: PendingRequest, replyErr = err): void {
    const { limits } = this.#services;
    const latencyMs = this.#services.turnMs() - receivedAtMs;
    this.#connection.count.answered(xid, type, latencyMs, replyErr === ErrorCode.ok);
    if (err === ErrorCode.ok) limits.finished(this.#connection, bytes);
  }

  /** Resumes reading the connection, if enough requests have been answered. */
  resume(): void {
    if (this.#requests.length <= PENDING_MAX / 2) {
      this.#connection.frames.release(PauseReason.pending);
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

  #replyBytesOf(type: number, body: Buffer): number {
    const writtenBytes = this.#longest.peek()?.bytes ?? 0;
    return this.#services.reads.forecast.bytesOf(type, body, this.#connection, writtenBytes);
  }

  /** Returns the most that the client's identities add to a write. */
  #growthOf(written: Buffer | undefined): number {
    const { bytes } = this.#connection.identity;
    if (bytes <= SHORT_IDS_BYTES || written === undefined) return 0;
    // The identities travel with each write, and stand in for `auth` in its ACLs.
    const entries = written.includes("\0\0\0\x04auth") ? written.length / AUTH_ENTRY_BYTES : 0;
    return bytes * (1 + Math.floor(entries));
  }
}

/** Returns the bytes that a request in flight counts for its account. */
function weightOf({ bytes, expectedBytes }: PendingRequest): number {
  return REQUEST_EXTRA_BYTES + bytes + Math.min(expectedBytes, SCHEDULED_REPLY_BYTES_MAX);
}
