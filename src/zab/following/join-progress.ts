/**
 * Tracks whether a learner makes progress while it joins its leader. This decides how long the
 * learner keeps trying. It also reports progress (PROGRESS) to Ensemble leaders, which take it as a
 * sign of life.
 */
import { PacketType } from "../../wire/index.ts";
import type { PeerContext } from "../peer-context.ts";
import { pingIntervalMs } from "../peer-options.ts";
import type { LinkId } from "../ready.ts";

export class JoinProgress {
  readonly #context: PeerContext;
  /** When joining last made progress, or began. */
  #atMs: number;
  /** When the last report was sent. The leader does not know of any later progress. */
  #reportedAtMs = 0;

  constructor(context: PeerContext) {
    this.#context = context;
    this.#atMs = context.nowMs;
  }

  get idleMs(): number {
    return this.#context.nowMs - this.#atMs;
  }

  /** Whether there has been no progress for too long. */
  get hasStalled(): boolean {
    const { timing } = this.#context;
    return this.idleMs > timing.initLimitTicks * timing.tickMs;
  }

  /** Notes that the leader begins to send its history. The leader knows this without a report. */
  begin(): void {
    this.note();
    this.#reportedAtMs = this.#atMs;
  }

  note(): void {
    this.#atMs = this.#context.nowMs;
  }

  /** Reports progress to the leader from time to time, if there is any since the last report. */
  report(link: LinkId): void {
    const { nowMs, timing, history, outbox } = this.#context;
    if (this.#atMs <= this.#reportedAtMs || nowMs - this.#reportedAtMs < pingIntervalMs(timing))
      return;
    this.#reportedAtMs = nowMs;
    outbox.send(link, PacketType.progress, history.last);
  }
}
