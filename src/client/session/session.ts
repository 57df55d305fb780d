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
import { ErrorCode, JuteReader, OpCode, RESULT_OP, WireError, Xid } from "../../wire/index.ts";
import { Keepalive, isWriteOp, readConnectResponse, readReplyHeader } from "../../wire/index.ts";
import type { ReplyHeader } from "../../wire/index.ts";
import { ZkError, isRefusedLogin } from "../zk-error.ts";
import { Credentials } from "./credentials.ts";
import { Heartbeat } from "./heartbeat.ts";
import { Refusals } from "./refusals.ts";
import { ReplyFrames, type FrameReceiver } from "./reply-frames.ts";
import { authFailure, failAll, failRefused, failSent, failureOf } from "./request-failure.ts";
import { endCodes, failOverdue, longReplyFailure, lossOf } from "./request-failure.ts";
import type { SessionFailure } from "./request-failure.ts";
import { RequestQueue } from "./request-queue.ts";
import { RequestWriter } from "./request-writer.ts";
import { SessionIdentity } from "./session-identity.ts";
import { SessionLease } from "./session-lease.ts";
import type { AuthEntry, SessionEffect, SessionOptions } from "./session-request.ts";
import type { SessionReady, SessionRequest, SessionState } from "./session-request.ts";
import { SessionWatches } from "./session-watches.ts";
import { QUICK_CLOSE_MS, StepDeadlines } from "./step-deadlines.ts";
import { WriteRecovery } from "./write-recovery.ts";

/** `idle`: no connection; `handshake`: no answer to ConnectRequest yet; `ended`: final. */
type Phase = "idle" | "handshake" | "active" | "ended";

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
  readonly #steps: StepDeadlines;
  #frames: ReplyFrames | null = null;
  #phase: Phase = "idle";
  #state: SessionState = "connecting";
  /** Whether to leave the server as soon as no reply is due. Requests wait meanwhile. */
  #isLeaving = false;
  #effects: SessionEffect[] = [];
  #drop: ZkError | null = null;
  #isSilent = false;
  #finalClose: Buffer | null = null;
  #lastCause: Error | null = null;
  /** Why requests fail while the session closes and after its end. */
  #ending: SessionFailure | null = null;

  /** The xid of closeSession on this connection; 0 until it is sent. */
  #closeXid = 0;
  /** Only such a session can leave something behind, and so reconnects to close. */
  #hasWritten = false;
  /** When the session was requested on this connection. */
  #requestedMs = 0;
  #receivedMs = 0;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#steps = new StepDeadlines(options.connectTimeoutMs);
    this.credentials = new Credentials(options.auth);
    this.#queue = new RequestQueue(options);
    const parts = { lease: this.lease, queue: this.#queue, watches: this.watches };
    this.#heartbeat = new Heartbeat(options.sessionTimeoutMs, options.pace, parts);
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

  get isClosing(): boolean {
    return this.#ending !== null && !this.hasEnded;
  }

  get isExactlyOnce(): boolean {
    return this.#recovery.isActive;
  }

  /** Starts the time limit of the handshake. Called when the driver begins to open a connection. */
  opening(nowMs: number): void {
    assert(this.#phase === "idle", `Session is ${this.#phase}: it cannot open a connection`);
    this.#phase = "handshake";
    this.#requestedMs = -Infinity;
    if (this.isClosing) this.#steps.reconnectToClose(nowMs);
    this.#steps.begin(nowMs, this.lease.waitBudgetMs(nowMs));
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
      if (this.isClosing && this.#queue.awaitsReply && this.#frames?.isInFrame === true)
        this.#progress(nowMs);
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
    const isByClient = this.#drop !== null;
    this.#phase = "idle";
    this.#isLeaving = false;
    this.#drop = null;
    this.#isSilent = false;
    this.#closeXid = 0;
    this.#steps.end(false);
    this.#writer.discard();
    this.credentials.disconnected();
    this.watches.disconnected();
    this.#lastCause = cause;
    const failures = this.refusals.closed()
      ? failRefused(this.#queue, this.refusals.lastErr)
      : failSent(this.#queue, cause, phase === "active" && this.#recovery.disconnected(isByClient));
    this.#emit(failures);
    if (this.isClosing && (!this.#hasWritten || isRefusedLogin(cause))) this.#closeUnconfirmed();
    else if (isRefusedLogin(cause)) this.#end("auth-failed", cause ?? undefined);
    else if (phase === "active") this.#setState("disconnected");
  }

  /** Sends a request, keeps it for the next connection, or refuses it at once. */
  submit(request: SessionRequest, nowMs: number): void {
    const ended = this.#ending;
    const refusal = ended === null ? this.#queue.refusalOf(request) : failureOf(request, ended);
    this.#hasWritten ||= isWriteOp(request.op);
    const isBehind = this.#queue.hasWaiting && request.isHeartbeat !== true;
    const mustWait = isBehind || this.#isLeaving || this.#recovery.mustWait(request, 0);
    if (refusal !== null) this.#settle(request, refusal);
    else if (this.#phase !== "active" || mustWait) this.#queue.addWaiting(request, nowMs);
    else this.#write(request, this.#queue.addSent(request, nowMs), nowMs);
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
    this.#isLeaving = this.#phase === "active" && !this.isClosing;
  }

  /** Treats a session that no server accepts as expired, if it is closing or may be renewed. */
  giveUp(): void {
    if (this.#state !== "disconnected") return;
    if (this.isClosing) this.#closeUnconfirmed();
    else if (this.#options.renewSession) this.#expire();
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
    if (this.#phase !== "active") return;
    this.credentials.hold(entry, this.#queue.waiting);
    this.#sendWaiting(nowMs);
  }

  /**
   * Ends the session after the replies to earlier requests. If no server answers in time, it sends
   * closeSession without waiting for the outcome.
   */
  close(nowMs: number): void {
    if (this.#ending !== null) return;
    this.#ending = { code: endCodes.closed };
    this.lease.ended();
    this.#isLeaving = false;
    if (this.#phase === "active") this.#sendWaiting(nowMs);
    else if (!this.#hasWritten || this.sessionId === 0n) this.#closeUnconfirmed();
    else this.#steps.reconnectToClose(nowMs);
    if (this.#phase === "handshake") this.#steps.begin(nowMs);
  }

  /** Sends pings, drops a silent server, and fails requests that waited too long. */
  tick(nowMs: number): void {
    if (this.hasEnded) return;
    if (this.#phase !== "active") {
      const wait = { nowMs, waitedMs: this.timeoutMs };
      this.#emit(failOverdue(this.#queue, wait, this.#lastCause, this.#recovery.keepsOrder));
    }
    if (nowMs >= this.#steps.giveUpMs) {
      this.#closeUnconfirmed();
    } else if (nowMs >= this.#steps.dueMs) {
      const what = this.#phase === "active" ? "close" : "open";
      const limitMs = this.#steps.limitMs;
      this.#disconnect(`the server did not ${what} the session within ${Math.round(limitMs)} ms`);
      const share = this.#requestedMs === -Infinity ? 0 : (this.#options.handshakeShare ?? 0);
      this.#steps.timedOut(this.timeoutMs * share);
    } else if (this.#phase === "active" && this.#closeXid === 0) {
      const silentMs = this.#heartbeat.silentMs(nowMs);
      if (silentMs !== null) {
        this.#disconnect(`the server did not respond for ${Math.round(silentMs)} ms`);
        if (this.isExactlyOnce) this.#steps.hurry();
      } else if (nowMs >= this.#heartbeat.pingDueMs(this.#writer.lastWriteMs)) {
        this.#writer.ping(nowMs);
        this.#heartbeat.pinged(nowMs);
      }
    }
    this.#isSilent = this.#drop !== null && this.#phase === "active" && this.#closeXid === 0;
  }

  /** Returns when `tick` next has something to do; Infinity when never. */
  deadlineMs(): number {
    if (this.hasEnded) return Infinity;
    const queue = this.#queue;
    const stepMs = Math.min(this.#steps.dueMs, this.#steps.giveUpMs);
    if (this.#phase !== "active") return Math.min(stepMs, queue.oldestWaitingMs() + this.timeoutMs);
    const beatMs = this.#heartbeat.deadlineMs(this.#writer.lastWriteMs);
    return this.#closeXid === 0 ? Math.min(stepMs, beatMs) : stepMs;
  }

  /**
   * Returns the work that has come up since the last call. The driver does it in this order: send
   * `bytes` and `finalClose`; if `drop` is set, leave the connection and report `closed(drop)`;
   * carry out `effects` one after the other.
   */
  ready(): SessionReady {
    if (this.#isLeaving && !this.#queue.awaitsReply) this.#disconnect("switching servers");
    const effects = this.#effects;
    if (effects.length > 0) this.#effects = [];
    const drop = this.#drop;
    const isSilent = this.#isSilent;
    const finalClose = this.#finalClose;
    this.#finalClose = null;
    return { bytes: this.#writer.take(), drop, isSilent, finalClose, effects };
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
      const { request } = this.#queue.takeAnswered(xid, this.#receivedMs);
      this.#settle(request, longReplyFailure(request, length, this.#options.replyBytesMax));
      this.#progress(this.#receivedMs);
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
    this.#emit(outcome);
    this.#steps.end(true);
    this.identity.accepted(response);
    this.refusals.accepted();
    this.#heartbeat.opened(response.timeoutMs, this.#recovery.isActive);
    this.serverIsReadOnly = response.readOnly ?? false;
    if (this.serverIsReadOnly || this.isClosing) this.lease.ended();
    else this.lease.opened(response.timeoutMs, this.#requestedMs);
    this.#phase = "active";
    this.#setState("connected");
    for (const entry of this.credentials.all) this.#sendAuth(entry, nowMs);
    if (!this.isClosing)
      for (const watches of this.watches.restore()) this.#writer.setWatches(watches, nowMs);
    this.#sendWaiting(nowMs);
  }

  #sendWaiting(nowMs: number): void {
    const queue = this.#queue;
    if (queue.hasWaiting && !this.#isLeaving)
      queue.sendWaiting(nowMs, this.#recovery.mustWait, (one, xid) => {
        for (const entry of this.credentials.due(one)) this.#sendAuth(entry, nowMs);
        this.#write(one, xid, nowMs);
      });
    if (!queue.hasWaiting) for (const entry of this.credentials.due()) this.#sendAuth(entry, nowMs);
    if (!this.isClosing) return;
    this.#steps.begin(nowMs, this.#hasWritten && !queue.awaitsReply ? QUICK_CLOSE_MS : Infinity);
    // The results of a session's writes end with it.
    if (this.#closeXid !== 0 || (this.isExactlyOnce && !queue.hasOnlySentReads)) return;
    this.#closeXid = queue.takeXid();
    this.#writer.request({ xid: this.#closeXid, op: OpCode.closeSession }, null, nowMs);
  }

  #onReply(nowMs: number): void {
    const header = readReplyHeader(this.#reader);
    if (header.zxid > this.identity.lastZxidSeen) this.identity.lastZxidSeen = header.zxid;
    this.refusals.replied(header);
    if (header.err === ErrorCode.connectionLoss && header.zxid === 0n && this.isExactlyOnce) {
      this.#disconnect("the server cannot check the credentials");
      return;
    }
    switch (header.xid) {
      case Xid.notification:
        // `close` waits for a request that is on its way, but not for a stalled commit.
        if (header.zxid === Keepalive.request) this.#progress(nowMs);
        else this.#emit(this.watches.notified(this.#reader));
        return;
      case Xid.auth:
        this.#onAuthReply(header.err);
        return;
      case Xid.ping:
        this.lease.answered(this.#heartbeat.pingAnswered(nowMs), nowMs, false);
        break;
      case Xid.setWatches:
        if (header.err !== ErrorCode.ok) {
          this.#disconnect(`the server refused to restore watches: error ${header.err}`);
          return;
        }
        this.#emit(this.watches.restored());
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
    if (this.isClosing && header.xid === this.#closeXid) {
      this.#end("closed");
      return;
    }
    const { request, sentMs } = this.#queue.takeAnswered(header.xid, nowMs);
    const isSync = request.op === OpCode.sync && header.err === ErrorCode.ok;
    this.lease.answered(sentMs, nowMs, isSync);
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
    this.#progress(nowMs);
  }

  #progress(nowMs: number): void {
    this.#heartbeat.silence.replied(nowMs);
    this.#steps.giveUpMs = Infinity;
    this.#sendWaiting(nowMs);
  }

  /** Decodes the rest of a reply; returns the request's failure, if any. */
  #readResult(request: SessionRequest, header: ReplyHeader): ZkError | null {
    const isFetched = request.sent?.hasResult === true;
    if (isFetched && header.err !== ErrorCode.ok)
      return lossOf(request, "the server did not return its result", true);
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

  #write(request: SessionRequest, xid: number, nowMs: number): void {
    this.#recovery.sending(request, xid);
    if (request.sent?.hasResult === true) this.#writer.request({ xid, op: RESULT_OP }, null, nowMs);
    else this.#writer.request({ xid, op: request.op }, request.body, nowMs);
  }

  #emit(effects: readonly SessionEffect[]): void {
    for (const effect of effects) this.#effects.push(effect);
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
    if (!this.#options.renewSession || this.isClosing) {
      this.#end(this.isClosing ? "closed" : "expired", cause);
      return;
    }
    this.#setState("expired");
    this.identity.expired();
    this.lease.ended();
    this.#emit(failAll(this.#queue, { code: endCodes.expired, cause }));
    if (this.#phase !== "idle") this.#disconnect("the session is expired");
  }

  #closeUnconfirmed(): void {
    this.#end("closed");
    if (this.sessionId === 0n || this.#closeXid !== 0) return;
    this.#writer.request({ xid: this.#queue.takeXid(), op: OpCode.closeSession }, null, 0);
    this.#finalClose = this.#writer.take();
  }

  #end(state: keyof typeof endCodes, cause?: Error): void {
    const why = { code: endCodes[state], cause };
    this.#ending = why;
    this.#phase = "ended";
    this.#setState(state);
    this.#writer.discard();
    this.lease.ended();
    this.#emit(failAll(this.#queue, why));
    for (const entry of this.credentials.takeAll()) this.#effects.push(authFailure(entry, why));
    this.#emit(this.watches.lose());
    this.#disconnect(`the session is ${state}`);
  }

  #setState(state: SessionState): void {
    if (this.#state === state) return;
    this.#state = state;
    if (!this.isClosing) this.#effects.push({ type: "state", state });
  }
}
