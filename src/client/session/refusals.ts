/**
 * Detects a server that accepts the session, but fails the first request and closes the connection,
 * because authentication is required or a connection quota is exceeded. A server without memory for
 * the session or its watches closes the connection without an error.
 */
import { ErrorCode, Xid, type ReplyHeader } from "../../wire/index.ts";

const refusing: ReadonlySet<number> = new Set([
  ErrorCode.sessionClosedRequireSaslAuth,
  ErrorCode.authFailed,
  ErrorCode.quotaExceeded,
]);

/** So many unserved connections in a row are usual while servers fail over. */
const UNSERVED_USUAL = 2;

/** The refusals that one session has met. */
export class Refusals {
  /** The result code of the last refusal. */
  lastErr: number = ErrorCode.ok;
  #inARow = 0;
  #unserved = 0;
  #hasReply = false;
  #err: number | null = null;

  /** How many connections were refused since a server last served the session. */
  get inARow(): number {
    return this.#inARow;
  }

  /** How many more connections than usual were accepted since the last answer to a request. */
  get unserved(): number {
    return Math.max(0, this.#unserved - UNSERVED_USUAL);
  }

  accepted(): void {
    this.#unserved += 1;
  }

  replied({ xid, err }: ReplyHeader): void {
    if (xid === Xid.auth || xid === Xid.notification) return;
    if (xid !== Xid.setWatches) this.#unserved = 0;
    this.#err = !this.#hasReply && refusing.has(err) ? err : null;
    this.#hasReply = true;
    if (this.#err === null) this.#inARow = 0;
  }

  /** Ends a connection; returns whether it was refused. */
  closed(): boolean {
    const err = this.#err;
    this.#err = null;
    this.#hasReply = false;
    if (err === null) return false;
    this.lastErr = err;
    this.#inARow += 1;
    return true;
  }
}
