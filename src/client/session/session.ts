/**
 * The state machine of a client session: writes requests and interprets replies, without sockets,
 * timers or promises (ZooKeeper 3.9 client protocol, `ClientCnxn`). The driver reports events
 * (`opening`, `opened`, `received`, `closed`, `tick`) and user requests (`submit`, `withdraw`,
 * `addAuth`, `close`). After each report it carries out `ready()`. Times are readings of one
 * monotonic clock in milliseconds.
 *
 * Invariants:
 * 1. Requests are sent in the order of `submit`, and replies settle them in that order. No request
 *    is settled twice. A read that lost its connection is sent again, before all later requests; a
 *    write is not, unless `WriteRecovery` proves that it had no effect.
 * 2. Among the effects, a notification comes before the reply to any read that shows its change.
 * 3. After `expired`, `auth-failed` or `closed`, the session keeps, sends and awaits nothing.
 * 4. No request passes from an expired session to the next one; watches do.
 */
import { assert } from "../../base/index.ts";
import {
  ErrorCode,
  JuteReader,
  OpCode,
  RESULT_OP,
  WireError,
  Xid,
  readConnectResponse,
  readReplyHeader,
  type ReplyHeader,
} from "../../wire/index.ts";
import { ZkError, isRefusedLogin } from "../zk-error.ts";
import { Credentials } from "./credentials.ts";
import { Heartbeat } from "./heartbeat.ts";
import { Refusals } from "./refusals.ts";
import { ReplyFrames, type FrameReceiver } from "./reply-frames.ts";
import { authFailure, failAll, failRefused, failSent, failureOf } from "./request-failure.ts";
import { endCodes, longReplyFailure, overdueFailure } from "./request-failure.ts";
import type { SessionFailure } from "./request-failure.ts";
import { RequestQueue } from "./request-queue.ts";
import { RequestWriter } from "./request-writer.ts";
import { SessionIdentity } from "./session-identity.ts";
import { SessionLease } from "./session-lease.ts";
import type { AuthEntry, SessionEffect, SessionOptions } from "./session-request.ts";
import type { SessionReady, SessionRequest, SessionState } from "./session-request.ts";
import { SessionWatches } from "./session-watches.ts";
import { WriteRecovery } from "./write-recovery.ts";

/** `idle`: no connection; `handshake`: no answer to ConnectRequest yet; `ended`: final. */
type Phase = "idle" | "handshake" | "active" | "closing" | "ended";

/** One session, over any number of connections. */
export class Session {
  readonly lease = new SessionLease();
  readonly watches = new SessionWatches();
  readonly identity = new SessionIdentity();
  readonly refusals = new Refusals();
  readonly credentials: Credentials;
  /** Whether the server of the last connection is in read-only mode. */
  serverIsReadOnly = false;
  readonly #options: SessionOptions;
  readonly #reader = new JuteReader();
  readonly #writer = new RequestWriter();
  readonly #queue: RequestQueue;
  readonly #recovery: WriteRecovery;
  readonly #heartbeat: Heartbeat;
  #frames: ReplyFrames | null = null;
  #phase: Phase = "idle";
  #state: SessionState = "connecting";
  /** Whether to leave the server as soon as no reply is due. Requests wait meanwhile. */
  #isLeaving = false;
  #effects: SessionEffect[] = [];
  #drop: ZkError | null = null;
  #lastCause: Error | null = null;
  /** Why requests fail while the session closes and after its end. */
  #ending: SessionFailure | null = null;

  #closeXid = 0;
  /** The start and the time limit of the handshake or of closing. */
  #step = { sinceMs: 0, limitMs: 0 };
  /** When the session was requested on this connection. */
  #requestedMs = 0;
  #receivedMs = 0;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#heartbeat = new Heartbeat(options.sessionTimeoutMs, options.pace, this.lease);
    this.credentials = new Credentials(options.auth);
    this.#queue = new RequestQueue(options);
    this.#recovery = new WriteRecovery(this.#queue, this.identity, options.recoveryAttemptsMax);
  }

  get state(): SessionState {
    return this.#state;
  }

  /** 0 until the first connection. */
  get sessionId(): bigint {
    return this.identity.sessionId;
  }

  /** The session timeout that the server granted; until then the requested one. */
  get timeoutMs(): number {
    return this.#heartbeat.timeoutMs;
  }

  get lastZxidSeen(): bigint {
    return this.identity.lastZxidSeen;
  }

  /** The error that ended the session, if any. */
  get endCause(): Error | undefined {
    return this.#ending?.cause;
  }

  /** Whether the session has ended permanently: it needs no more connections. */
  get hasEnded(): boolean {
    return this.#phase === "ended";
  }

  /** Starts the time limit of the handshake. Called when the driver begins to open a connection. */
  opening(nowMs: number): void {
    assert(this.#phase === "idle", `Session is ${this.#phase}: it cannot open a connection`);
    this.#phase = "handshake";
    const limitMs = Math.min(this.#options.connectTimeoutMs, this.lease.waitBudgetMs(nowMs));
    this.#step = { sinceMs: nowMs, limitMs };
    this.#frames = new ReplyFrames(this.#options.replyBytesMax, this.#receiver);
  }

  /** Requests the session on the connection that has just opened. */
  opened(nowMs: number): void {
    if (this.#phase !== "handshake") return;
    this.#requestedMs = nowMs;
    const recovery = this.#recovery.request();
    this.#writer.connect({ ...this.identity.request(this.#options), recovery }, nowMs);
  }

  /** Processes bytes from the current connection. The session keeps no view of `chunk`. */
  received(chunk: Buffer, nowMs: number): void {
    if (this.#phase === "idle" || this.#phase === "ended") return;
    this.#heartbeat.heard(nowMs);
    this.#receivedMs = nowMs;
    try {
      this.#frames?.push(chunk);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.#disconnect(error.message, error);
    }
  }

  /**
   * Handles the end of the connection, or a failure to open it. Unrecoverable writes fail with
   * `connectionLoss`; the other requests wait for the next connection. A refused login is final.
   */
  closed(cause: Error | null): void {
    if (this.#phase === "idle" || this.#phase === "ended") return;
    const phase = this.#phase;
    this.#phase = "idle";
    this.#isLeaving = false;
    this.#drop = null;
    this.#writer.discard();
    this.credentials.disconnected();
    this.watches.disconnected();
    this.#lastCause = cause;
    const failures = this.refusals.closed()
      ? failRefused(this.#queue, this.refusals.lastErr)
      : failSent(this.#queue, cause, phase === "active" && this.#recovery.disconnected());
    this.#effects = this.#effects.concat(failures);
    if (phase === "closing") this.#end("closed");
    else if (isRefusedLogin(cause)) this.#end("auth-failed", cause ?? undefined);
    else if (phase === "active") this.#setState("disconnected");
  }

  /** Sends a request, keeps it for the next connection, or refuses it at once. */
  submit(request: SessionRequest, nowMs: number): void {
    const ended = this.#ending;
    const refusal = ended === null ? this.#queue.refusalOf(request) : failureOf(request, ended);
    if (refusal !== null) this.#settle(request, refusal);
    else if (this.#phase === "active" && !this.#isLeaving) this.#send(request, nowMs);
    else this.#queue.addWaiting(request, nowMs);
  }

  /**
   * Drops a request that waits for a connection; returns false when it has been sent or settled.
   */
  withdraw(request: SessionRequest): boolean {
    request.isWithdrawn = true;
    return this.#queue.takeOneWaiting(request);
  }

  /** Leaves the present server when no reply is due, so that no request is lost. */
  leave(): void {
    this.#isLeaving = this.#phase === "active";
  }

  /** Treats a session that no server accepts as expired, if the client may get another one. */
  giveUp(): void {
    if (this.#state === "disconnected" && this.#options.renewSession) this.#expire();
  }

  /** Abandons the session and resets the last seen zxid, because the servers lost data. */
  resetAfterDataLoss(cause: ZkError): void {
    if (this.#phase !== "idle" && this.#phase !== "handshake") return;
    this.identity.lastZxidSeen = 0n;
    this.watches.forgetHistory();
    this.#expire(cause);
  }

  /** Presents credentials now and on every later connection; an `auth` effect follows. */
  addAuth(entry: AuthEntry, nowMs: number): void {
    if (this.#ending !== null) {
      this.#effects.push(authFailure(entry, this.#ending));
      return;
    }
    this.credentials.add(entry);
    if (this.#phase === "active") this.#sendAuth(entry, nowMs);
  }

  /**
   * Ends the session. When connected, it ends after the replies to earlier requests. Otherwise it
   * ends at once for the client, and the ensemble keeps it until it times out.
   */
  close(nowMs: number): void {
    if (this.#phase === "closing" || this.#phase === "ended") return;
    if (this.#phase !== "active") {
      this.#end("closed");
      return;
    }
    this.lease.ended();
    this.#isLeaving = false;
    this.#sendWaiting(nowMs);
    this.#phase = "closing";
    this.#ending = { code: endCodes.closed };
    this.#step = { sinceMs: nowMs, limitMs: this.#options.connectTimeoutMs };
    this.#closeXid = this.#queue.takeXid();
    this.#writer.request({ xid: this.#closeXid, op: OpCode.closeSession }, null, nowMs);
  }

  /**
   * Handles deadlines: sends pings, drops a silent server, and fails requests that waited too long.
   */
  tick(nowMs: number): void {
    for (const request of this.#queue.takeOverdue(nowMs - this.timeoutMs)) {
      this.#settle(request, overdueFailure(request, this.timeoutMs, this.#lastCause));
    }
    if (this.#phase === "handshake" || this.#phase === "closing") {
      const { sinceMs, limitMs } = this.#step;
      if (nowMs < sinceMs + limitMs) return;
      const what = this.#phase === "closing" ? "close" : "open";
      this.#disconnect(`the server did not ${what} the session within ${Math.round(limitMs)} ms`);
    } else if (this.#phase === "active") {
      const silentMs = this.#heartbeat.silentMs(nowMs, this.#queue.oldestSentMs());
      if (silentMs !== null) {
        this.#disconnect(`the server did not respond for ${Math.round(silentMs)} ms`);
      } else if (nowMs >= this.#heartbeat.pingDueMs(this.#writer.lastWriteMs)) {
        this.#writer.ping(nowMs);
        this.#heartbeat.pinged(nowMs);
      }
    }
  }

  /** Returns when `tick` next has something to do; Infinity when never. */
  deadlineMs(): number {
    const waiting = this.#queue.oldestWaitingMs() + this.timeoutMs;
    if (this.#phase === "handshake" || this.#phase === "closing") {
      return Math.min(waiting, this.#step.sinceMs + this.#step.limitMs);
    }
    if (this.#phase !== "active") return waiting;
    const pingMs = this.#heartbeat.pingDueMs(this.#writer.lastWriteMs);
    return Math.min(waiting, pingMs, this.#heartbeat.silenceDueMs(this.#queue.oldestSentMs()));
  }

  /**
   * Returns the work that has come up since the last call. The driver does it in this order: send
   * `bytes`; if `drop` is set, close the connection and report `closed(drop)`; carry out `effects`
   * one after the other.
   */
  ready(): SessionReady {
    if (this.#isLeaving && !this.#queue.awaitsReply) this.#disconnect("switching servers");
    const effects = this.#effects;
    if (effects.length > 0) this.#effects = [];
    return { bytes: this.#writer.take(), drop: this.#drop, effects };
  }

  readonly #receiver: FrameReceiver = {
    frame: (buffer, offset, end) => {
      if (this.#drop !== null) return;
      this.#reader.reset(buffer, offset, end);
      if (this.#phase === "handshake") this.#onConnectResponse(this.#receivedMs);
      else this.#onReply(this.#receivedMs);
    },
    maySkip: () => this.#drop === null && this.#queue.awaitsReply,
    skipped: (header, length) => {
      const { xid } = readReplyHeader(new JuteReader(header));
      const { request } = this.#queue.takeAnswered(xid);
      this.#settle(request, longReplyFailure(request, length, this.#options.replyBytesMax));
    },
  };

  #onConnectResponse(nowMs: number): void {
    const response = readConnectResponse(this.#reader);
    if (response.timeoutMs <= 0 || response.sessionId === 0n) {
      this.#expire();
      return;
    }
    const outcome = this.#recovery.connected(response.recovery);
    if (outcome === "retry") {
      this.#disconnect("the server lacks the results of the writes in flight");
      return;
    }
    if (outcome === "unknown") {
      for (const write of this.#queue.takeWaiting(({ sent }) => sent !== undefined)) {
        this.#settle(write, failureOf(write, { code: "connectionLoss" }));
      }
    }
    this.identity.accepted(response);
    this.#heartbeat.opened(response.timeoutMs, this.#recovery.isActive);
    this.serverIsReadOnly = response.readOnly ?? false;
    if (this.serverIsReadOnly) this.lease.ended();
    else this.lease.opened(response.timeoutMs, this.#requestedMs);
    this.#phase = "active";
    this.#setState("connected");
    for (const entry of this.credentials.all) this.#sendAuth(entry, nowMs);
    for (const watches of this.watches.restore()) this.#writer.setWatches(watches, nowMs);
    this.#sendWaiting(nowMs);
  }

  #sendWaiting(nowMs: number): void {
    for (const { request, xid } of this.#queue.sendWaiting()) this.#write(request, xid, nowMs);
  }

  #onReply(nowMs: number): void {
    const header = readReplyHeader(this.#reader);
    if (header.zxid > this.identity.lastZxidSeen) this.identity.lastZxidSeen = header.zxid;
    this.refusals.replied(header);
    switch (header.xid) {
      case Xid.notification:
        for (const effect of this.watches.notified(this.#reader)) this.#effects.push(effect);
        return;
      case Xid.auth:
        this.#onAuthReply(header.err);
        return;
      case Xid.ping:
        this.lease.answered(this.#heartbeat.pingAnswered(), nowMs, false);
        break;
      case Xid.setWatches:
        if (header.err !== ErrorCode.ok) {
          this.#disconnect(`the server refused to restore watches: error ${header.err}`);
          return;
        }
        for (const effect of this.watches.restored()) this.#effects.push(effect);
        break;
      default:
        this.#onRequestReply(header, nowMs);
    }
    this.watches.replied(header.zxid);
  }

  #onAuthReply(err: number): void {
    const entry = this.credentials.answered();
    if (entry === undefined) {
      this.#disconnect("unexpected authentication reply");
    } else if (err === ErrorCode.ok) {
      this.#effects.push({ type: "auth", entry, failure: null });
    } else {
      this.#end("auth-failed");
    }
  }

  #onRequestReply(header: ReplyHeader, nowMs: number): void {
    if (this.#phase === "closing" && header.xid === this.#closeXid) {
      this.#end("closed");
      return;
    }
    const { request, submittedMs } = this.#queue.takeAnswered(header.xid);
    const isSync = request.op === OpCode.sync && header.err === ErrorCode.ok;
    this.lease.answered(submittedMs, nowMs, isSync);
    const removal = this.watches.answered(request, header.err);
    if (removal !== null) this.#effects.push(removal);
    try {
      this.#settle(request, this.#readResult(request, header));
    } catch (error) {
      if (error instanceof WireError) {
        this.#settle(request, failureOf(request, { code: "marshallingError", cause: error }));
      }
      throw error;
    }
  }

  /** Decodes the rest of a reply; returns the request's failure, if any. */
  #readResult(request: SessionRequest, header: ReplyHeader): ZkError | null {
    const isFetched = request.sent?.hasResult === true;
    if (isFetched && header.err !== ErrorCode.ok) {
      return failureOf(request, { code: "connectionLoss" });
    }
    const { zxid, err } = isFetched ? readReplyHeader(this.#reader) : header;
    this.#recovery.answered(request, zxid, err === ErrorCode.ok);
    if (err !== ErrorCode.ok) return ZkError.fromReply(err, request.action, request.path);
    request.decode(this.#reader);
    return null;
  }

  #sendAuth(entry: AuthEntry, nowMs: number): void {
    this.credentials.sent(entry);
    this.#writer.auth(entry, nowMs);
  }

  #send(request: SessionRequest, nowMs: number): void {
    this.#write(request, this.#queue.addSent(request, nowMs), nowMs);
  }

  #write(request: SessionRequest, xid: number, nowMs: number): void {
    this.#recovery.sending(request, xid);
    if (request.sent?.hasResult === true) this.#writer.request({ xid, op: RESULT_OP }, null, nowMs);
    else this.#writer.request({ xid, op: request.op }, request.body, nowMs);
  }

  #settle(request: SessionRequest, failure: ZkError | null): void {
    this.#effects.push({ type: "settled", request, failure });
  }

  /**
   * Marks the current connection to be dropped; the driver reports `closed` when it has closed it.
   */
  #disconnect(reason: string, cause?: unknown): void {
    const action = "continue on this connection";
    this.#drop ??= ZkError.because("connectionLoss", action, { reason, cause });
  }

  /** Ends for good, or forgets the session so that the next connection gets a new one. */
  #expire(cause?: Error): void {
    if (!this.#options.renewSession) {
      this.#end("expired", cause);
      return;
    }
    this.#setState("expired");
    this.identity.expired();
    this.lease.ended();
    this.#effects = this.#effects.concat(failAll(this.#queue, { code: endCodes.expired, cause }));
    if (this.#phase !== "idle") this.#disconnect("the session is expired");
  }

  #end(state: keyof typeof endCodes, cause?: Error): void {
    const why = { code: endCodes[state], cause };
    this.#ending = why;
    this.#setState(state);
    this.#phase = "ended";
    this.#writer.discard();
    this.lease.ended();
    this.#effects = this.#effects.concat(failAll(this.#queue, why));
    for (const entry of this.credentials.takeAll()) this.#effects.push(authFailure(entry, why));
    for (const effect of this.watches.lose()) this.#effects.push(effect);
    this.#disconnect(`the session is ${state}`);
  }

  #setState(state: SessionState): void {
    if (this.#state === state) return;
    this.#state = state;
    this.#effects.push({ type: "state", state });
  }
}
