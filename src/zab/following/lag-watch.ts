/**
 * Bounds the age of the data that a learner serves. Heartbeats overtake a link's backlog, so leases
 * do not notice one. But each heartbeat names the leader's newest commit, and a learner that still
 * lacks it after `syncLimit` is stale. It keeps replicating, because a quorum may need it.
 */
import { Fifo } from "../../base/index.ts";
import type { PeerContext } from "../peer-context.ts";

export class LagWatch {
  readonly #context: PeerContext;
  /** Commits that have not arrived, with the earliest time at which each may have been named. */
  readonly #awaited = new Fifo<{ readonly zxid: bigint; readonly atMs: number }>();

  constructor(context: PeerContext) {
    this.#context = context;
  }

  /** Call after the heartbeat's confirmation is applied. That also dates a delayed heartbeat. */
  receiveHeartbeat(zxid: bigint): void {
    const { contact, history, nowMs, leaderZxid = 0n } = this.#context;
    this.#context.leaderZxid = zxid;
    if (zxid <= history.last || (zxid <= leaderZxid && this.#awaited.length > 0)) return;
    const atMs = Math.min(nowMs, Math.max(contact.confirmedAtMs, contact.servingSinceMs));
    this.#awaited.push({ zxid, atMs });
  }

  tick(): void {
    const { contact, history, nowMs, timing } = this.#context;
    while ((this.#awaited.peek()?.zxid ?? Infinity) <= history.last) this.#awaited.shift();
    const lagMs = nowMs - (this.#awaited.peek()?.atMs ?? nowMs);
    contact.isStale = lagMs > timing.syncLimitTicks * timing.tickMs;
  }
}
