/**
 * Tracks which sessions are alive, when they expire, and which server serves each (ZooKeeper 3.9
 * `SessionTrackerImpl`, `ExpiryQueue`). The leader uses it, and so does a standalone server.
 * Deadlines are rounded up to ticks, so that sessions expire in batches and most touches change
 * nothing. Times are monotonic milliseconds, passed as arguments. The tracker does not end a
 * session: an expired session ends when its closeSession transaction is applied.
 *
 * Invariant: a session is in exactly the bucket of its deadline, or in none if it is closing.
 */
import {
  SessionMap,
  assert,
  groupInSteps,
  listInSteps,
  sortInSteps,
  type Steps,
} from "../base/index.ts";
import { ErrorCode } from "../wire/index.ts";

/** Id of the server that the client is connected to, and that may send requests for the session. */
export type SessionOwner = number | bigint;

interface Session {
  readonly id: bigint;
  timeoutMs: number;
  /** A multiple of the tick. */
  deadlineMs: number;
  owner: SessionOwner | undefined;
  closing: boolean;
}

/** Deadlines and owners of sessions. */
export class SessionTracker {
  readonly #tickMs: number;
  readonly #sessions = new SessionMap<Session>();
  readonly #buckets = new Map<number, Set<bigint>>();
  /** Goes through a bucket that is due. A new iterator would skip all that were deleted again. */
  #overdue: Iterator<bigint, undefined> | undefined;

  /** @param tickMs granularity of expiry in milliseconds, above 0. */
  constructor(tickMs: number) {
    assert(Number.isInteger(tickMs) && tickMs > 0, "A tick is a positive number of milliseconds");
    this.#tickMs = tickMs;
  }

  /** Number of sessions, including closing ones. */
  get count(): number {
    return this.#sessions.size;
  }

  ids(): IterableIterator<bigint> {
    return this.#sessions.keys();
  }

  /** Starts to track a session, or restarts its clock with the given timeout. */
  track(id: bigint, timeoutMs: number, nowMs: number): void {
    const session = this.#sessions.get(id);
    if (session === undefined) {
      const deadlineMs = this.#deadline(nowMs, timeoutMs);
      this.#sessions.set(id, { id, timeoutMs, deadlineMs, owner: undefined, closing: false });
      this.#enter(id, deadlineMs);
      return;
    }
    session.timeoutMs = timeoutMs;
    if (!session.closing) this.#postpone(id, session, nowMs);
  }

  /**
   * Extends a session's deadline after a heartbeat. Returns false if the session is unknown or
   * closing.
   *
   * @param timeoutMs the session's timeout as the server that serves it reports it; replaces the
   *   tracked one.
   */
  touch(id: bigint, nowMs: number, timeoutMs?: number): boolean {
    const session = this.#sessions.get(id);
    if (session === undefined || session.closing) return false;
    if (timeoutMs !== undefined) session.timeoutMs = timeoutMs;
    this.#postpone(id, session, nowMs);
    return true;
  }

  /** Removes a session, because its closeSession transaction has been applied. */
  remove(id: bigint): void {
    const session = this.#sessions.get(id);
    if (session === undefined) return;
    this.#leave(id, session.deadlineMs);
    this.#sessions.delete(id);
  }

  has(id: bigint): boolean {
    return this.#sessions.has(id);
  }

  replaceOwner(former: SessionOwner, next: SessionOwner): void {
    for (const session of this.#sessions.values())
      if (session.owner === former) session.owner = next;
  }

  owner(id: bigint): SessionOwner | undefined {
    return this.#sessions.get(id)?.owner;
  }

  /** Assigns a session to another server. Returns false if the session is unknown or closing. */
  setOwner(id: bigint, owner: SessionOwner): boolean {
    const session = this.#sessions.get(id);
    if (session === undefined || session.closing) return false;
    session.owner = owner;
    return true;
  }

  /**
   * Checks whether `owner` may write for the session. Returns 0, `sessionExpired` or
   * `sessionMoved`. A session without an owner is assigned to the first server that asks.
   */
  check(id: bigint, owner: SessionOwner): ErrorCode {
    const session = this.#sessions.get(id);
    if (session === undefined || session.closing) return ErrorCode.sessionExpired;
    session.owner ??= owner;
    return session.owner === owner ? ErrorCode.ok : ErrorCode.sessionMoved;
  }

  /** Stops the clock of a session whose closeSession is pending. */
  setClosing(id: bigint): void {
    const session = this.#sessions.get(id);
    if (session === undefined || session.closing) return;
    session.closing = true;
    this.#leave(id, session.deadlineMs);
  }

  /** Returns the session that expired first, if there is one, and marks it as closing. */
  takeExpired(nowMs: number): bigint | undefined {
    let id = this.#overdue?.next().value;
    if (id === undefined) {
      const firstMs = this.nextExpiryMs() ?? Infinity;
      this.#overdue = firstMs <= nowMs ? this.#buckets.get(firstMs)?.values() : undefined;
      id = this.#overdue?.next().value;
    }
    if (id !== undefined) this.setClosing(id);
    return id;
  }

  /** Returns the sessions that are not closing, grouped by deadline, earliest first. */
  *deadlines(): Steps<(readonly [deadlineMs: number, ids: readonly bigint[]])[]> {
    // A session may move to another bucket between two steps, but keeps its place in this map.
    const groups = yield* groupInSteps(this.#sessions, ([id, { deadlineMs, closing }]) => [
      closing ? Infinity : deadlineMs,
      id,
    ]);
    groups.delete(Infinity);
    return yield* sortInSteps(yield* listInSteps(groups), ([left], [right]) => left - right);
  }

  /** Returns the time of the next expiry; undefined if no session has a deadline. */
  nextExpiryMs(): number | undefined {
    let next: number | undefined;
    for (const deadlineMs of this.#buckets.keys()) {
      if (next === undefined || deadlineMs < next) next = deadlineMs;
    }
    return next;
  }

  #deadline(nowMs: number, timeoutMs: number): number {
    return (Math.floor((nowMs + timeoutMs) / this.#tickMs) + 1) * this.#tickMs;
  }

  #postpone(id: bigint, session: Session, nowMs: number): void {
    const deadlineMs = this.#deadline(nowMs, session.timeoutMs);
    if (deadlineMs === session.deadlineMs) return;
    this.#leave(id, session.deadlineMs);
    session.deadlineMs = deadlineMs;
    this.#enter(id, deadlineMs);
  }

  #enter(id: bigint, deadlineMs: number): void {
    const bucket = this.#buckets.get(deadlineMs);
    if (bucket === undefined) this.#buckets.set(deadlineMs, new Set([id]));
    else bucket.add(id);
  }

  #leave(id: bigint, deadlineMs: number): void {
    const bucket = this.#buckets.get(deadlineMs);
    if (bucket === undefined) return;
    bucket.delete(id);
    if (bucket.size === 0) this.#buckets.delete(deadlineMs);
  }
}
