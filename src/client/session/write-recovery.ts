/**
 * The client's side of exactly-once writes. A write that loses its connection is in doubt, and
 * waits for the next one. That server names the session's last logged write. The client fetches the
 * results up to that one, and resends the later writes with their original xids.
 */
import { LastXid, NOTHING_IN_DOUBT, isWriteOp } from "../../wire/index.ts";
import type { RecoveryRequest, RecoveryResponse } from "../../wire/index.ts";
import { failLost, failWrites } from "./request-failure.ts";
import { SAFE_BYTES, isXidAfter, requestBytesOf, type RequestQueue } from "./request-queue.ts";
import type { SessionIdentity } from "./session-identity.ts";
import type { SessionEffect, SessionRequest } from "./session-request.ts";

/** A server disconnects at an oversized request. This many losses without progress suggest one. */
const LOSSES_MAX = { newSize: 5, provenSize: 20 };

export class WriteRecovery {
  readonly #queue: RequestQueue;
  readonly #identity: SessionIdentity;
  readonly #attemptsMax: number;
  /** Of the current or last connection. */
  #history: string | null = null;
  #hasConnected = false;
  #lastWriteZxid = 0n;
  #attempts = 0;
  #suspectLosses = 0;
  #suspect: SessionRequest | undefined;
  #lossesMax = Infinity;
  #provenBytes = SAFE_BYTES;

  constructor(queue: RequestQueue, identity: SessionIdentity, attemptsMax = 0) {
    this.#queue = queue;
    this.#identity = identity;
    this.#attemptsMax = attemptsMax;
  }

  /** Whether the writes on the current connection can be recovered. */
  get isActive(): boolean {
    return this.#history !== null;
  }

  /** Whether later writes fail with a dropped one. That holds before the first connection too. */
  get keepsOrder(): boolean {
    return this.#hasConnected ? this.isActive : this.#attemptsMax > 0;
  }

  /** Returns the extension of the next ConnectRequest. */
  request(): RecoveryRequest | undefined {
    const { key } = this.#identity;
    const sentZxid = this.#queue.writesInDoubt[0]?.afterZxid;
    if (sentZxid === undefined) return key && { key, afterZxid: NOTHING_IN_DOUBT };
    const afterZxid = sentZxid > this.#lastWriteZxid ? sentZxid : this.#lastWriteZxid;
    return key && { key, afterZxid };
  }

  /**
   * Resolves the writes in doubt, and returns the requests that it gives up on. `retry`: this
   * server cannot, but another one may.
   */
  connected(response: RecoveryResponse | undefined): SessionEffect[] | "retry" {
    const { history = null, lastXid = LastXid.unknown } = response ?? {};
    const { writesInDoubt } = this.#queue;
    const isKnown = history === this.#history && lastXid !== LastXid.unknown;
    if (!isKnown && writesInDoubt.length > 0 && ++this.#attempts < this.#attemptsMax)
      return "retry";
    const reason = whyUnknown(this.#history, history);
    this.#attempts = 0;
    this.#history = history;
    this.#hasConnected = true;
    if (this.#identity.sessionId === 0n) this.#lastWriteZxid = 0n;
    if (!isKnown && writesInDoubt.length > 0) {
      this.#suspectLosses = 0;
      return failWrites(this.#queue, reason);
    }
    for (const write of writesInDoubt) {
      const hasResult = lastXid !== LastXid.none && !isXidAfter(write.xid, lastXid);
      if (hasResult && !write.hasResult) this.#suspectLosses = 0;
      write.hasResult = hasResult;
    }
    return this.#suspectLosses < this.#lossesMax ? [] : this.#failOversized();
  }

  /**
   * A write waits for the earlier reads that it could change: they may be repeated after it. A
   * request that may be oversized waits for all replies, which the server would drop with the
   * connection.
   */
  readonly mustWait = (request: SessionRequest, sends: number): boolean =>
    this.isActive &&
    ((isWriteOp(request.op) && this.#queue.couldChangeRead(request)) ||
      (sends > 1 && this.#queue.awaitsReply && exceeds(request, SAFE_BYTES)));

  sending(request: SessionRequest, xid: number): void {
    if (!this.isActive || !isWriteOp(request.op)) return;
    request.sent ??= { xid, afterZxid: this.#identity.lastZxidSeen, hasResult: false };
  }

  answered(request: SessionRequest, zxid: bigint, isSuccess: boolean): void {
    this.#suspectLosses = 0;
    this.#provenBytes = Math.max(this.#provenBytes, requestBytesOf(request));
    if (isSuccess && request.sent !== undefined) this.#lastWriteZxid = zxid;
  }

  /** Handles a lost connection; returns whether its requests wait for the next one. */
  disconnected(isByClient: boolean): boolean {
    if (!this.isActive || isByClient) return this.isActive;
    const suspects = this.#queue.sent.filter((one) => exceeds(one, SAFE_BYTES));
    const isNewSize = suspects.some((one) => exceeds(one, this.#provenBytes));
    this.#suspectLosses = suspects[0] === this.#suspect ? this.#suspectLosses + 1 : 1;
    [this.#suspect] = suspects;
    this.#lossesMax = LOSSES_MAX[isNewSize ? "newSize" : "provenSize"];
    return true;
  }

  /** The handshake has shown that neither the suspect nor a later write was applied. */
  #failOversized(): SessionEffect[] {
    const reason = `${this.#suspectLosses} connections in a row ended during this request`;
    this.#suspectLosses = 0;
    const [suspect] = this.#queue.takeWaiting((one) => one === this.#suspect);
    if (suspect === undefined) return [];
    const later = isWriteOp(suspect.op) ? failWrites(this.#queue, null) : [];
    return [failLost(suspect, { reason, outcomeUnknown: false }), ...later];
  }
}

function exceeds(request: SessionRequest, bytes: number): boolean {
  return request.sent?.hasResult !== true && requestBytesOf(request) > bytes;
}

function whyUnknown(former: string | null, history: string | null): string {
  if (history === null) return "the servers no longer support exactly-once writes";
  return history === former ? "no server has its result" : "the ensemble was restored or recovered";
}
