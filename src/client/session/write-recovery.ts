/**
 * The client's side of exactly-once writes. A write that loses its connection is in doubt, and
 * waits for the next one. That server names the session's last logged write. The client fetches the
 * results up to that one, and resends the later writes with their original xids.
 */
import { LastXid, NOTHING_IN_DOUBT, isWriteOp } from "../../wire/index.ts";
import type { RecoveryRequest, RecoveryResponse } from "../../wire/index.ts";
import { SAFE_BYTES, isXidAfter, requestBytesOf, type RequestQueue } from "./request-queue.ts";
import type { SessionIdentity } from "./session-identity.ts";
import type { SessionRequest } from "./session-request.ts";

/** A server disconnects at an oversized request. This many losses without progress suggest one. */
const LOSSES_MAX = { newSize: 5, provenSize: 20 };

export class WriteRecovery {
  readonly #queue: RequestQueue;
  readonly #identity: SessionIdentity;
  readonly #attemptsMax: number;
  /** Of the current or last connection. */
  #history: string | null = null;
  #lastWriteZxid = 0n;
  #attempts = 0;
  #suspectLosses = 0;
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

  /** Returns the extension of the next ConnectRequest. */
  request(): RecoveryRequest | undefined {
    const { key } = this.#identity;
    const sentZxid = this.#queue.writesInDoubt[0]?.afterZxid;
    if (sentZxid === undefined) return key && { key, afterZxid: NOTHING_IN_DOUBT };
    const afterZxid = sentZxid > this.#lastWriteZxid ? sentZxid : this.#lastWriteZxid;
    return key && { key, afterZxid };
  }

  /** Resolves the writes in doubt. `retry`: this server cannot, but another one may. */
  connected(response: RecoveryResponse | undefined): "resolved" | "retry" | "unknown" {
    const { history = null, lastXid = LastXid.unknown } = response ?? {};
    const { writesInDoubt } = this.#queue;
    const isKnown = history === this.#history && lastXid !== LastXid.unknown;
    if (!isKnown && writesInDoubt.length > 0 && ++this.#attempts < this.#attemptsMax)
      return "retry";
    this.#attempts = 0;
    this.#history = history;
    if (this.#identity.sessionId === 0n) this.#lastWriteZxid = 0n;
    if (!isKnown) return "unknown";
    for (const write of writesInDoubt) {
      const hasResult = lastXid !== LastXid.none && !isXidAfter(write.xid, lastXid);
      if (hasResult && !write.hasResult) this.#suspectLosses = 0;
      write.hasResult = hasResult;
    }
    return "resolved";
  }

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
  disconnected(): boolean {
    if (!this.isActive) return false;
    const exceeds = (bytes: number): boolean =>
      this.#queue.someSent((one) => one.sent?.hasResult !== true && requestBytesOf(one) > bytes);
    const losses = exceeds(SAFE_BYTES) ? this.#suspectLosses + 1 : 0;
    const recovers = losses < LOSSES_MAX[exceeds(this.#provenBytes) ? "newSize" : "provenSize"];
    this.#suspectLosses = recovers ? losses : 0;
    return recovers;
  }
}
