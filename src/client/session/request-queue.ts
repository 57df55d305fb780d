/**
 * The requests of a session that have no reply yet: sent requests, in the order in which their
 * replies must come, and requests that wait to be sent, oldest first. The queue is
 * bounded in number and in bytes. A full queue refuses new requests (`queueFull`); it neither grows
 * nor drops requests.
 */
import { Fifo, assertDefined } from "../../base/index.ts";
import { WireError, isReadOp } from "../../wire/index.ts";
import { ZkError } from "../zk-error.ts";
import { ReadIndex } from "./overtaken-reads.ts";
import type { RequestQueueOptions, SentWrite, SessionRequest } from "./session-request.ts";

/** A request, and what is known of it. Times are of the clock of `Session`. */
interface Entry {
  readonly request: SessionRequest;
  readonly submittedMs: number;
  /** How many connections the request was sent on. */
  readonly sends: number;
}

/** A sent request. */
interface SentEntry extends Entry {
  readonly xid: number;
  readonly sentMs: number;
}

export const REQUEST_HEADER_BYTES = 8;
const XID_MAX = 0x7fffffff;
/** No server has a lower limit on the size of requests. */
export const SAFE_BYTES = 1024;

/** Compares two recent xids, which may have wrapped around. */
export function isXidAfter(xid: number, other: number): boolean {
  return (xid - other) << 1 > 0;
}

/** Returns the size of a request, as a server's limit counts it. */
export function requestBytesOf({ body }: SessionRequest): number {
  return REQUEST_HEADER_BYTES + body.length;
}

/** Unanswered requests. Every request that is added leaves once, by one of the `take` methods. */
export class RequestQueue {
  readonly #options: RequestQueueOptions;
  readonly #sent = new Fifo<SentEntry>();
  #waiting: Entry[] = [];
  #bytes = 0;
  #nextXid = 1;
  #sentReads = 0;
  /** Covers the first `#indexedCount` sent requests. Only a write makes it grow. */
  #index = new ReadIndex();
  #indexedCount = 0;
  #answeredCount = 0;
  /** A write that waits is checked again at each reply. This holds until a request is sent. */
  #checked: { readonly write: SessionRequest; readonly lastRead: number } | undefined;
  #repliedMs = -Infinity;

  constructor(options: RequestQueueOptions) {
    this.#options = options;
  }

  /** Returns the error of a request that the queue cannot take now; null when it can. */
  refusalOf(request: SessionRequest): ZkError | null {
    const { requestBytesMax, outstandingMax, outstandingBytesMax } = this.#options;
    const { action, path, body } = request;
    if (requestBytesOf(request) > requestBytesMax) {
      const reason =
        `the request has ${requestBytesOf(request)} bytes, ` +
        `at most ${requestBytesMax} are allowed (requestBytesMax)`;
      return ZkError.because("badArguments", action, { path, reason });
    }
    const hasRoom =
      this.#sent.length + this.#waiting.length < outstandingMax &&
      this.#bytes + body.length <= outstandingBytesMax;
    return hasRoom ? null : ZkError.withCode("queueFull", action, { path });
  }

  /** Keeps a request until there is a connection. */
  addWaiting(request: SessionRequest, submittedMs: number): void {
    this.#bytes += request.body.length;
    this.#waiting.push({ request, submittedMs, sends: 0 });
  }

  /** Keeps a request until its reply comes; returns the xid to send the request with. */
  addSent(request: SessionRequest, submittedMs: number): number {
    this.#bytes += request.body.length;
    return this.#keepSent({ request, submittedMs, sends: 0 }, submittedMs);
  }

  /** Sends the waiting requests in order, up to the first that must still wait. */
  sendWaiting(
    nowMs: number,
    mustWait: (request: SessionRequest, sends: number) => boolean,
    send: (request: SessionRequest, xid: number) => void,
  ): void {
    let count = 0;
    for (const entry of this.#waiting) {
      if (mustWait(entry.request, entry.sends)) break;
      send(entry.request, this.#keepSent(entry, nowMs));
      count += 1;
    }
    this.#waiting.splice(0, count);
  }

  /** Returns the next request id. Ids are positive, and start again at 1 after the largest one. */
  takeXid(): number {
    const xid = this.#nextXid;
    this.#nextXid = xid === XID_MAX ? 1 : xid + 1;
    return xid;
  }

  /** Whether a request awaits its reply. */
  get awaitsReply(): boolean {
    return this.#sent.length > 0;
  }

  /** Whether a write could change the result of a read that awaits its reply. */
  couldChangeRead(write: SessionRequest): boolean {
    if (this.#sentReads === 0) return false;
    if (this.#checked?.write !== write) {
      for (; this.#indexedCount < this.#sent.length; this.#indexedCount++) {
        const { request } = assertDefined(this.#sent.at(this.#indexedCount), "a sent request");
        this.#index.add(request, this.#answeredCount + this.#indexedCount);
      }
      this.#checked = { write, lastRead: this.#index.lastChangedBy(write) };
    }
    return this.#checked.lastRead >= this.#answeredCount;
  }

  get hasOnlySentReads(): boolean {
    return this.#sent.length + this.#waiting.length === this.#sentReads;
  }

  get waiting(): SessionRequest[] {
    return this.#waiting.map(({ request }) => request);
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** The writes that lost their connection, in order. */
  get writesInDoubt(): SentWrite[] {
    return this.#waiting.flatMap(({ request }) => request.sent ?? []);
  }

  get sent(): SessionRequest[] {
    return this.#sent.slice().map(({ request }) => request);
  }

  /** The request whose reply is due next. */
  get oldestSent(): Entry | undefined {
    return this.#sent.peek();
  }

  /** Returns since when the first waiting request has seen no progress; Infinity without one. */
  oldestWaitingMs(): number {
    return Math.max(this.#repliedMs, this.#waiting[0]?.submittedMs ?? Infinity);
  }

  /**
   * Removes and returns the request that a reply belongs to, and when it was sent.
   *
   * @throws WireError `bad-value` when the reply does not belong to the oldest sent request.
   */
  takeAnswered(xid: number, nowMs: number): SentEntry {
    const first = this.#sent.peek();
    if (first?.xid !== xid) {
      const expected = first === undefined ? "no request is pending" : `expected ${first.xid}`;
      throw new WireError("bad-value", `Cannot accept reply to request ${xid}: ${expected}`);
    }
    this.#sent.shift();
    this.#repliedMs = nowMs;
    if (isReadOp(first.request.op)) this.#sentReads -= 1;
    if (this.#indexedCount > 0) {
      this.#indexedCount -= 1;
      this.#index.delete(first.request, this.#answeredCount);
    }
    this.#answeredCount += 1;
    this.#bytes -= first.request.body.length;
    return first;
  }

  /**
   * Removes and returns the sent requests, in order. Those for which `mayRepeat` is true wait for
   * the next connection instead.
   */
  takeSent(mayRepeat: (request: SessionRequest, sends: number) => boolean): SessionRequest[] {
    const taken: SessionRequest[] = [];
    const repeated: Entry[] = [];
    for (let first = this.#sent.shift(); first !== undefined; first = this.#sent.shift()) {
      if (mayRepeat(first.request, first.sends)) repeated.push(first);
      else taken.push(first.request);
    }
    this.#sentReads = this.#indexedCount = 0;
    this.#index = new ReadIndex();
    this.#waiting = [...repeated, ...this.#waiting];
    this.#forget(taken);
    return taken;
  }

  /** Removes and returns the matching waiting requests, in order. */
  takeWaiting(matches: (request: SessionRequest) => boolean = () => true): SessionRequest[] {
    const taken = this.waiting.filter(matches);
    const gone = new Set(taken);
    this.#waiting = this.#waiting.filter((entry) => !gone.has(entry.request));
    this.#forget(taken);
    return taken;
  }

  /** Removes and returns the waiting requests without progress since `submittedMs`. */
  takeOverdue(submittedMs: number): SessionRequest[] {
    const taken: SessionRequest[] = [];
    while (this.oldestWaitingMs() <= submittedMs) {
      const first = this.#waiting.shift();
      if (first !== undefined) taken.push(first.request);
    }
    this.#forget(taken);
    return taken;
  }

  /** Removes a waiting request; returns false when it has been sent or is not in the queue. */
  takeOneWaiting(request: SessionRequest): boolean {
    const at = this.#waiting.findIndex((entry) => entry.request === request);
    if (at < 0) return false;
    this.#waiting.splice(at, 1);
    this.#forget([request]);
    return true;
  }

  #keepSent({ request, submittedMs, sends }: Entry, sentMs: number): number {
    if (isReadOp(request.op)) this.#sentReads += 1;
    this.#checked = undefined;
    const xid = request.sent?.xid ?? this.takeXid();
    this.#sent.push({ request, submittedMs, sends: sends + 1, xid, sentMs });
    return xid;
  }

  #forget(requests: readonly SessionRequest[]): void {
    for (const request of requests) this.#bytes -= request.body.length;
  }
}
