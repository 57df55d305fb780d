/**
 * The leader's tracking of global sessions: which server may write for a session, and when it
 * expires. A new leader gives every session a full timeout.
 */
import { SessionTracker, type SessionOwner } from "../../tree/index.ts";
import { ErrorCode, JuteReader, OpCode } from "../../wire/index.ts";
import type { SessionClock } from "./session-clock.ts";

/**
 * The most expired sessions whose end is proposed and not applied. Clients' writes queue behind.
 */
const EXPIRING_MAX = 500;

export class LeaderSessions {
  /** Start of this server's leadership, in monotonic ms. */
  readonly startedAtMs: number;
  readonly #tracker: SessionTracker;
  readonly #clock: SessionClock;
  readonly #expiring = new Set<bigint>();
  #hasOverdue = false;

  constructor(tickTimeMs: number, clock: SessionClock) {
    this.#tracker = new SessionTracker(tickTimeMs);
    this.#clock = clock;
    this.startedAtMs = clock.monotonicMs();
  }

  /** Gives each session a full timeout from now on. */
  trackAll(sessions: ReadonlyMap<bigint, number>): void {
    for (const [id, timeoutMs] of sessions) this.#tracker.track(id, timeoutMs, this.#clock.nowMs());
  }

  touch(id: bigint): void {
    this.#tracker.touch(id, this.#clock.nowMs());
  }

  /** Handles a learner's report: session id and timeout, repeated. */
  touchAll(report: Buffer): void {
    const reader = new JuteReader(report);
    while (reader.remaining >= 12) {
      const id = reader.readLong();
      this.#tracker.touch(id, this.#clock.nowMs(), reader.readInt());
    }
  }

  /** Returns the server that serves a session; undefined while it is unknown. */
  ownerOf(id: bigint): SessionOwner | undefined {
    return this.#tracker.owner(id);
  }

  /** Yields the sessions that are known to be served by others than `owner`. */
  *ownedElsewhere(owner: SessionOwner): Generator<bigint> {
    for (const id of this.#tracker.ids()) {
      const other = this.#tracker.owner(id);
      if (other !== undefined && other !== owner) yield id;
    }
  }

  /** Moves a session to `owner`; returns false when there is no such session. */
  reopen(id: bigint, timeoutMs: number, owner: SessionOwner): boolean {
    return (
      this.#tracker.touch(id, this.#clock.nowMs(), timeoutMs) && this.#tracker.setOwner(id, owner)
    );
  }

  /** Returns 0 if `owner` may submit a request of `type` for session `id`, else the error code. */
  admit(id: bigint, type: number, owner: SessionOwner, body: Buffer): number {
    if (type === OpCode.createSession) {
      this.#tracker.track(id, new JuteReader(body).readInt(), this.#clock.nowMs());
      this.#tracker.setOwner(id, owner);
      return ErrorCode.ok;
    }
    if (type === OpCode.closeSession) {
      this.#tracker.setClosing(id);
      return ErrorCode.ok;
    }
    return this.#tracker.check(id, owner);
  }

  has(id: bigint): boolean {
    return this.#tracker.has(id);
  }

  remove(id: bigint): void {
    this.#tracker.remove(id);
    this.#expiring.delete(id);
  }

  /** Whether the last `expire` may have left sessions whose time is up. */
  get hasOverdue(): boolean {
    return this.#hasOverdue;
  }

  /** Returns some of the sessions whose time is up; each is returned once. */
  expire(countMax: number): bigint[] {
    const room = Math.min(countMax, EXPIRING_MAX - this.#expiring.size);
    const expired = room > 0 ? this.#tracker.expire(this.#clock.nowMs(), room) : [];
    for (const id of expired) this.#expiring.add(id);
    this.#hasOverdue = expired.length >= room;
    return expired;
  }

  /** Returns the sessions by the time that they have left, in ms; the shortest time comes first. */
  timesLeft(): readonly (readonly [leftMs: number, ids: Iterable<bigint>])[] {
    const nowMs = this.#clock.nowMs();
    return this.#tracker.deadlines().map(([deadlineMs, ids]) => [deadlineMs - nowMs, ids]);
  }
}
