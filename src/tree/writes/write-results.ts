/**
 * The results of keyed sessions' recent writes, for clients that have lost the replies. Every tree
 * derives them from the transactions that it applies, also from the log after a restart.
 */
import { SessionMap } from "../../base/index.ts";
import { ErrorCode, LastXid, type TxnView } from "../../wire/index.ts";
import { TxnReply } from "./txn-reply.ts";

const BYTES_MAX = 16 * 1024 * 1024;
const DATA_LIMIT_SHARE = 1 / 16;
/** Eviction frees enough at once to be rare. */
const SHARE_AFTER_EVICTION = 0.75;
/** The estimated memory of a result besides its body, and of a session besides its results. */
const RESULT_BYTES = 160;
const SESSION_BYTES = 320;

/** A transaction does not tell which creates asked for a stat, so all get one. */
const NO_PLAIN_CREATES: ReadonlySet<number> = new Set();

interface WriteResult {
  readonly zxid: bigint;
  readonly err: number;
  /** In Latin-1, because a short string takes less memory than a Buffer. */
  readonly body: string;
  /** The size of all results that were recorded before it. */
  readonly offset?: number;
}

class SessionResults {
  /** Oldest first. */
  readonly byXid = new Map<number, WriteResult>();
  bytes = 0;
  lastXid = 0;
  lastZxid = 0n;
  evictedZxid = 0n;
}

export class WriteResults {
  /** The transactions up to this zxid came in a snapshot, so nothing is known of them. */
  knownAfterZxid = 0n;
  /** Results up to this zxid may be wrong, because a fuzzy snapshot held later changes. */
  exactAfterZxid = 0n;
  readonly #sessions = new SessionMap<SessionResults>();
  readonly #reply = new TxnReply();
  #bytes = 0;
  #recordedBytes = 0;
  #bytesMax = BYTES_MAX;

  get footprintBytes(): number {
    return this.#bytes + this.#sessions.size * SESSION_BYTES;
  }

  /** Caps the results, which count towards the server's data limit, at a small share of it. */
  fitTo(dataBytesMax: number): void {
    this.#bytesMax = Math.min(BYTES_MAX, dataBytesMax * DATA_LIMIT_SHARE);
    this.#evict();
  }

  /** Begins the reply to a write that no client of this server waits for. */
  begin({ type }: TxnView): TxnReply {
    return this.#reply.begin({ type, plainCreates: NO_PLAIN_CREATES });
  }

  /** @param outcome what `DataTree.applyView` returns. */
  record({ clientId, cxid, zxid, firstError }: TxnView, reply: TxnReply, outcome: number): void {
    // The leader has fenced off a former connection. The client may send the write again.
    if (outcome === ErrorCode.sessionMoved) return;
    if (outcome !== ErrorCode.ok && firstError === -1) this.exactAfterZxid = zxid;
    const session = this.#sessions.get(clientId) ?? new SessionResults();
    this.#sessions.set(clientId, session);
    // Xids wrap around.
    while (session.byXid.has(cxid)) this.#trim(session, session.bytes - 1);
    const body = reply.toLatin1();
    session.byXid.set(cxid, { zxid, err: reply.err, body, offset: this.#recordedBytes });
    this.#recordedBytes += RESULT_BYTES + body.length;
    session.lastXid = cxid;
    session.lastZxid = zxid;
    this.#count(session, RESULT_BYTES + body.length);
    this.#evict();
  }

  forget(sessionId: bigint): void {
    this.#bytes -= this.#sessions.get(sessionId)?.bytes ?? 0;
    this.#sessions.delete(sessionId);
  }

  /** Returns the xid of a session's last write after `afterZxid`, if all those results are here. */
  lastXid(sessionId: bigint, afterZxid: bigint): number {
    if (afterZxid < this.knownAfterZxid) return LastXid.unknown;
    const session = this.#sessions.get(sessionId);
    if (session === undefined || session.lastZxid <= afterZxid) return LastXid.none;
    const isComplete = afterZxid >= session.evictedZxid && afterZxid >= this.exactAfterZxid;
    return isComplete ? session.lastXid : LastXid.unknown;
  }

  /** Returns the result of a write up to `lastXid`; undefined if it is not known. */
  find(sessionId: bigint, xid: number, afterZxid: bigint): WriteResult | undefined {
    if (this.lastXid(sessionId, afterZxid) === LastXid.unknown) return undefined;
    const result = this.#sessions.get(sessionId)?.byXid.get(xid);
    if (result !== undefined && result.zxid > afterZxid) return result;
    // Its server refused it without a transaction. It cannot run now, after later writes.
    return { zxid: afterZxid, err: ErrorCode.throttledOp, body: "" };
  }

  /**
   * Evicts the oldest results, which most clients have received. Half of the memory is shared
   * evenly, so that a busy session does not evict a quiet one's results.
   */
  #evict(): void {
    const max = this.#bytesMax;
    if (this.#bytes <= max) return;
    const sessions = [...this.#sessions.values()];
    let share = max / 2;
    while (sessions.reduce((sum, { bytes }) => sum + Math.min(bytes, share), 0) > max / 2)
      share /= 2;
    for (let age = max; this.#bytes > max * SHARE_AFTER_EVICTION; age -= max / 8) {
      for (const session of sessions) this.#trim(session, share, this.#recordedBytes - age);
    }
  }

  #trim(session: SessionResults, bytesMax: number, offsetMax = Infinity): void {
    for (const [xid, { zxid, body, offset = 0 }] of session.byXid) {
      if (session.bytes <= bytesMax || offset > offsetMax) return;
      session.byXid.delete(xid);
      session.evictedZxid = zxid;
      this.#count(session, -RESULT_BYTES - body.length);
    }
  }

  #count(session: SessionResults, bytes: number): void {
    session.bytes += bytes;
    this.#bytes += bytes;
  }
}
