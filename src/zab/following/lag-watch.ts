/**
 * Bounds the age of the data that a learner serves. Heartbeats overtake a link's backlog, so leases
 * do not notice one. But each heartbeat names the leader's newest commit, and a learner that still
 * lacks it after `syncLimit` is stale. It keeps replicating, because a quorum may need it.
 *
 * In socket buffers and proxies, heartbeats are as late as the data. The age of the newest
 * confirmation bounds that delay, so it counts as lag too.
 */
import { Fifo } from "../../base/index.ts";
import type { PeerContext } from "../peer-context.ts";

/** After a pause, the next confirmation takes a few heartbeats, and more via an observer master. */
const CONFIRMATION_WAIT_MS = 1000;

export class LagWatch {
  readonly #context: PeerContext;
  /** Commits that have not arrived, with the earliest time at which each may have been named. */
  readonly #awaited = new Fifo<{ readonly zxid: bigint; readonly atMs: number }>();
  /** When this server noticed that its newest confirmation is older than `syncLimit`. */
  #overdueAtMs: number | undefined;

  constructor(context: PeerContext) {
    this.#context = context;
  }

  /** Call after the heartbeat's confirmation is applied. That also dates a delayed heartbeat. */
  receiveHeartbeat(zxid: bigint): void {
    const { history, leaderZxid = 0n } = this.#context;
    this.#context.leaderZxid = zxid;
    if (zxid <= history.last || (zxid <= leaderZxid && this.#awaited.length > 0)) return;
    this.#awaited.push({ zxid, atMs: this.#confirmedAtMs() });
  }

  tick(): void {
    const { contact, history, nowMs, timing } = this.#context;
    while ((this.#awaited.peek()?.zxid ?? Infinity) <= history.last) this.#awaited.shift();
    const lagMs = nowMs - (this.#awaited.peek()?.atMs ?? nowMs);
    const limitMs = timing.syncLimitTicks * timing.tickMs;
    const isOverdue = nowMs - this.#confirmedAtMs() > limitMs;
    this.#overdueAtMs = isOverdue ? (this.#overdueAtMs ?? nowMs) : undefined;
    contact.isStale =
      lagMs > limitMs || nowMs - (this.#overdueAtMs ?? nowMs) > CONFIRMATION_WAIT_MS;
  }

  #confirmedAtMs(): number {
    const { contact, nowMs } = this.#context;
    return Math.min(nowMs, Math.max(contact.confirmedAtMs, contact.servingSinceMs));
  }
}
