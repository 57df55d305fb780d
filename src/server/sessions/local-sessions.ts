/**
 * Sessions that only this server knows (ZooKeeper 3.9 `LocalSessionTracker`). They are opened, kept
 * alive and expired here without a transaction, so they cost the ensemble nothing. They may own no
 * ephemeral nodes. The sessions of read-only mode are local, too.
 *
 * Unlike in ZooKeeper, they survive an election: a client that returns to this server in time
 * resumes its session.
 */
import { SessionTracker } from "../../tree/index.ts";
import type { SessionClock } from "./session-clock.ts";

export class LocalSessions {
  /** The sessions whose clients may hold ZooKeeper's password. */
  readonly guessable = new Set<bigint>();
  /** The tenants' logins that a session has used. A global one has them in the tree. */
  readonly marks = new Map<bigint, readonly string[]>();
  readonly #tickTimeMs: number;
  readonly #clock: SessionClock;
  #tracker: SessionTracker;

  constructor(tickTimeMs: number, clock: SessionClock) {
    this.#tickTimeMs = tickTimeMs;
    this.#clock = clock;
    this.#tracker = new SessionTracker(tickTimeMs);
  }

  get count(): number {
    return this.#tracker.count;
  }

  has(id: bigint): boolean {
    return this.#tracker.has(id);
  }

  open(id: bigint, timeoutMs: number): void {
    this.#tracker.track(id, timeoutMs, this.#clock.nowMs());
  }

  /** Records a heartbeat or a reconnect; returns false if there is no such session here. */
  touch(id: bigint, timeoutMs: number): boolean {
    return this.#tracker.touch(id, this.#clock.nowMs(), timeoutMs);
  }

  /** Removes a session that is over, or that becomes global. */
  remove(id: bigint): void {
    this.#tracker.remove(id);
    this.guessable.delete(id);
    this.marks.delete(id);
  }

  /** Gives each session a full timeout, after a time in which nobody was served. */
  renew(): void {
    const nowMs = this.#clock.nowMs();
    for (const id of this.#tracker.ids()) this.#tracker.touch(id, nowMs);
  }

  clear(): void {
    this.#tracker = new SessionTracker(this.#tickTimeMs);
    this.guessable.clear();
    this.marks.clear();
  }

  /** Ends a session whose time is up, if there is one, and returns its id. */
  takeExpired(): bigint | undefined {
    const id = this.#tracker.takeExpired(this.#clock.nowMs());
    if (id !== undefined) this.remove(id);
    return id;
  }
}
