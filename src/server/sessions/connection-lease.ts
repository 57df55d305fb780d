/**
 * How long a connection may stay open while its server has no contact with a quorum (decision
 * 0035). No leader expires a session within its timeout of a confirmed heartbeat. The lease ends a
 * quarter of the timeout earlier, which the client needs to resume its session elsewhere.
 */

/** Shorter sessions get the lease of this timeout; a brief stall would otherwise end it. */
const TIMEOUT_MS_MIN = 4000;
const LEASE_FRACTION = 3 / 4;
/** Without this grace, a server in contact would disconnect clients that are merely quiet. */
const GRACE_FRACTION = 1 / 3;

/** Whether `silentMs` without a confirmation puts a session of this timeout at risk. */
export function isContactLost(silentMs: number, timeoutMs = 0): boolean {
  return silentMs > Math.max(timeoutMs, TIMEOUT_MS_MIN) * GRACE_FRACTION;
}

/** In all methods, heartbeats from before `confirmedAtMs` are confirmed. */
export class ConnectionLease {
  /** A heartbeat that is confirmed, and a later one that may not be. */
  #startMs = 0;
  #pendingMs = 0;
  #heldSinceMs: number | undefined;

  begin(atMs: number): void {
    this.#startMs = atMs;
    this.#pendingMs = atMs;
  }

  touch(nowMs: number, confirmedAtMs: number): void {
    if (this.#pendingMs >= confirmedAtMs && this.#pendingMs !== this.#startMs) return;
    this.#startMs = this.#pendingMs;
    this.#pendingMs = nowMs;
  }

  /** Forgets an unconfirmed heartbeat, whose report may be lost. Returns whether there was one. */
  dropPending(confirmedAtMs: number): boolean {
    if (this.#pendingMs < confirmedAtMs) return false;
    this.#pendingMs = this.#startMs;
    return true;
  }

  /** Returns for how long no heartbeat has been read, because the connection is held. */
  noteHold(nowMs: number, isHeld: boolean): number {
    this.#heldSinceMs = isHeld ? (this.#heldSinceMs ?? nowMs) : undefined;
    return nowMs - (this.#heldSinceMs ?? nowMs);
  }

  hasExpired(nowMs: number, confirmedAtMs: number, timeoutMs: number): boolean {
    const startMs = this.#pendingMs < confirmedAtMs ? this.#pendingMs : this.#startMs;
    const leaseMs = Math.max(timeoutMs, TIMEOUT_MS_MIN) * LEASE_FRACTION;
    return isContactLost(nowMs - confirmedAtMs, timeoutMs) && nowMs - startMs > leaseMs;
  }
}
