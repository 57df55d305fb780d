/**
 * Detects a server that accepts the session, but fails the first request and closes the connection,
 * because authentication is required or a connection quota is exceeded.
 */
import { ErrorCode, Xid, type ReplyHeader } from "../../wire/index.ts";

const refusing: ReadonlySet<number> = new Set([
  ErrorCode.sessionClosedRequireSaslAuth,
  ErrorCode.authFailed,
  ErrorCode.quotaExceeded,
]);

/** The refusals that one session has met. */
export class Refusals {
  /** The result code of the last refusal. */
  lastErr: number = ErrorCode.ok;
  #inARow = 0;
  #hasReply = false;
  #err: number | null = null;

  /** How many connections were refused since a server last served the session. */
  get inARow(): number {
    return this.#inARow;
  }

  replied({ xid, err }: ReplyHeader): void {
    if (xid === Xid.auth || xid === Xid.notification) return;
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
