/**
 * Reads a server's counters once a second, and turns their changes into samples and events.
 * Requests pay nothing for it.
 */
import type { Clock, Summary } from "../../base/index.ts";
import type { QuorumConfig } from "../../wire/index.ts";
import { PAUSE_THRESHOLD_MS, type EventRing, type ServerEvent } from "./event-ring.ts";
import type { SampleRing } from "./sample-ring.ts";

/** The state of a server, and its counters since the start or since their last reset. */
export interface HistoryReading {
  readonly isServing: boolean;
  readonly requests: number;
  readonly outstanding: number;
  /** A copy, which later writes do not change. */
  readonly writeMs: Summary;
  readonly syncCount: number;
  readonly syncSumMs: number;
  readonly slowSyncs: number;
  readonly expiredSessions: number;
  /** The codes of the causes in `/readyz` that are faults, and not steps of an election. */
  readonly problems: readonly string[];
  readonly members: QuorumConfig;
}

export interface RecorderOptions {
  readonly clock: Clock;
  readonly samples: SampleRing;
  readonly events: EventRing;
  readonly read: () => HistoryReading;
  /** Called after each reading. */
  readonly recorded?: () => void;
}

const COUNTED = [
  ["sessions_expired", "expiredSessions"],
  ["slow_syncs", "slowSyncs"],
] as const;

/** Counts make at most one event in this time, so that they do not push the others out. */
const COUNT_EVERY_MS = 10_000;

export class HistoryRecorder {
  readonly #options: RecorderOptions;
  #last: HistoryReading;
  #lastMs: number;
  readonly #reported = new Map<string, { readonly total: number; readonly atMs: number }>();
  #timer: NodeJS.Timeout | undefined;

  constructor(options: RecorderOptions) {
    this.#options = options;
    this.#last = { ...options.read(), problems: [] };
    this.#lastMs = options.clock.monotonicMs();
  }

  /** Records at each full second of the wall clock, so that no second is skipped by drift. */
  start(): void {
    const pastMs = this.#options.clock.wallMs() % 1000;
    // A timer may fire a little early.
    const waitMs = (pastMs > 950 ? 2000 : 1000) - pastMs;
    this.#timer = setTimeout(() => {
      this.record();
      this.#options.recorded?.();
      this.start();
    }, waitMs).unref();
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  record(): void {
    const { clock, samples, events, read } = this.#options;
    const before = this.#last;
    const now = read();
    const nowMs = clock.monotonicMs();
    const passedMs = nowMs - this.#lastMs;
    [this.#last, this.#lastMs] = [now, nowMs];
    events.heartbeat();
    for (const event of [...changesOf(before, now), ...this.#counts(now)]) events.add(event);
    const wasReset = now.requests < before.requests || now.syncCount < before.syncCount;
    const hasServed = now.isServing || now.requests > before.requests;
    if (!hasServed || wasReset || passedMs > PAUSE_THRESHOLD_MS) return;
    samples.put(Math.floor((clock.wallMs() + 50) / 1000) - 1, {
      requests: Math.round(((now.requests - before.requests) * 1000) / passedMs),
      write_p99_ms: now.writeMs.quantileSince(before.writeMs, 0.99),
      sync_mean_ms: (now.syncSumMs - before.syncSumMs) / (now.syncCount - before.syncCount),
      outstanding: now.outstanding,
    });
  }

  *#counts(now: HistoryReading): Generator<ServerEvent> {
    for (const [kind, counter] of COUNTED) {
      const { total, atMs } = this.#reported.get(kind) ?? { total: 0, atMs: -Infinity };
      if (now[counter] === total || this.#lastMs - atMs < COUNT_EVERY_MS) continue;
      this.#reported.set(kind, { total: now[counter], atMs: this.#lastMs });
      if (now[counter] > total) yield { kind, count: now[counter] - total };
    }
  }
}

function* changesOf(before: HistoryReading, now: HistoryReading): Generator<ServerEvent> {
  for (const code of now.problems) {
    if (!before.problems.includes(code)) yield { kind: "problem", code };
  }
  for (const code of before.problems) {
    if (!now.problems.includes(code)) yield { kind: "problem_over", code };
  }
  if (now.members === before.members) return;
  const was = rolesOf(before.members);
  const is = rolesOf(now.members);
  const isSame = String(was.voters) === String(is.voters);
  if (!isSame || String(was.observers) !== String(is.observers)) yield { kind: "members", ...is };
}

function rolesOf({ servers }: QuorumConfig): { voters: bigint[]; observers: bigint[] } {
  const ids = [...servers.keys()].sort((left, right) => Number(left - right));
  const votes = (sid: bigint): boolean => servers.get(sid)?.role === "participant";
  return { voters: ids.filter(votes), observers: ids.filter((sid) => !votes(sid)) };
}
