/** The last events of a server, as the admin command `events` shows them. */
import { Fifo, type Clock } from "../../base/index.ts";
import type { PeerEvent } from "../../zab/index.ts";

/** Whoever reaches the admin port sees these, so they hold no path, data or value of a setting. */
export type ServerEvent =
  | { readonly kind: "started" }
  | { readonly kind: "stood_still"; readonly ms: number }
  | {
      readonly kind: "looking";
      readonly hand_over: boolean;
      /** The leader that it had, which may be the server itself. */
      readonly leader_id: bigint;
      readonly reason: string;
      readonly stood_still: boolean;
    }
  | {
      readonly kind: "serving";
      readonly role: string;
      readonly leader_id: bigint;
      readonly epoch: number;
    }
  | {
      readonly kind: "learner_lost";
      readonly learner_id: bigint;
      readonly cause: string;
      readonly stood_still: boolean;
    }
  | { readonly kind: "problem" | "problem_over"; readonly code: string }
  | { readonly kind: "sessions_expired" | "slow_syncs"; readonly count: number }
  | {
      readonly kind: "settings";
      readonly applied: readonly string[];
      readonly awaiting_restart: readonly string[];
    }
  | {
      readonly kind: "members";
      readonly voters: readonly bigint[];
      readonly observers: readonly bigint[];
    };

type Entry = { readonly id: number; readonly time_ms: number } & ServerEvent;

/** The oldest event makes room for a new one. */
const EVENTS_MAX = 1000;

/** A longer gap between two heartbeats means that the process was paused. */
export const PAUSE_THRESHOLD_MS = 2500;

const modes = { leading: "leader", following: "follower", observing: "observer" } as const;

export class EventRing {
  /** Lets a reader detect a restart, which resets the ids. */
  readonly startedMs: number;
  readonly #clock: Clock;
  readonly #entries = new Fifo<Entry>();
  #lastId = 0;
  #isServing = false;
  #leaderId = -1n;
  #heartbeatMs: number | undefined;
  #resumedMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.startedMs = Math.floor(clock.wallMs());
    this.add({ kind: "started" });
  }

  get lastId(): number {
    return this.#lastId;
  }

  /** Call once a second, to detect process pauses. */
  heartbeat(): void {
    const nowMs = this.#clock.monotonicMs();
    const passedMs = nowMs - (this.#heartbeatMs ?? nowMs);
    this.#heartbeatMs = nowMs;
    if (passedMs <= PAUSE_THRESHOLD_MS) return;
    this.#resumedMs = nowMs;
    this.add({ kind: "stood_still", ms: Math.round(passedMs) });
  }

  add(event: ServerEvent): void {
    this.#lastId += 1;
    this.#entries.push({ id: this.#lastId, time_ms: Math.floor(this.#clock.wallMs()), ...event });
    if (this.#entries.length > EVENTS_MAX) this.#entries.shift();
  }

  /** Keeps the end and the start of service, but not each attempt to join a leader in between. */
  addRole(event: PeerEvent & { kind: "role" }): void {
    const { role, serving, epoch, leader = -1n, isHandOver, reason = "" } = event;
    if (serving && role !== "looking") {
      this.#leaderId = leader;
      this.add({ kind: "serving", role: modes[role], leader_id: leader, epoch });
    } else if (this.#isServing) {
      const cause = { leader_id: this.#leaderId, reason, stood_still: this.#hasJustResumed() };
      this.add({ kind: "looking", hand_over: isHandOver, ...cause });
    }
    this.#isServing = serving;
  }

  addLoss({ sid, cause }: PeerEvent & { kind: "learner-lost" }): void {
    const why = { cause: cause ?? "closed", stood_still: this.#hasJustResumed() };
    this.add({ kind: "learner_lost", learner_id: sid, ...why });
  }

  /** Returns the events with a higher id, the oldest first. */
  after(id: number): Entry[] {
    return this.#entries.slice().filter((entry) => entry.id > id);
  }

  /** After a pause, peers appear to have timed out. That event may precede the heartbeat. */
  #hasJustResumed(): boolean {
    if (this.#heartbeatMs !== undefined) this.heartbeat();
    return this.#clock.monotonicMs() - this.#resumedMs <= PAUSE_THRESHOLD_MS;
  }
}
