/**
 * Collects one member's metric and event history. An Ensemble server reports it on its admin port.
 * For any other, the console derives it from the counters of consecutive polls.
 */
import { askOwnAdmin } from "../../admin/index.ts";
import type { AskOptions, AdminName, AdminAnswer } from "../../admin/index.ts";
import type { Clock } from "../../base/index.ts";
import { growthOf, reportOf, requestRatesOf } from "../../diagnose/index.ts";
import type { Probe, Reading } from "../../diagnose/index.ts";
import { POLL_GAP_MS_MAX, type EventList } from "./event-list.ts";
import { MemberSamples, HISTORY_SECONDS } from "./member-samples.ts";
import { formatEvent } from "./server-events.ts";

const APACHE = "Apache ZooKeeper keeps no history";

/** An admin port that drops packets would slow every poll. */
const RETRY_MS = 10_000;
/** A smaller clock difference may just be response latency. */
const SKEW_MS_MIN = 3000;

type Ask = <Name extends AdminName>(
  name: Name,
  parameters?: Readonly<Record<string, string>>,
) => Promise<AdminAnswer<Name> | null>;

export class MemberHistory {
  readonly samples = new MemberSamples();
  /** Why the member does not report its history; null if it does, or is unreachable. */
  blocker: string | null = null;
  readonly #clock: Clock;
  readonly #events: EventList;
  #retryAtMs = -Infinity;
  #reading: Reading | undefined;
  #sampledAtMs = -Infinity;
  #seen = { started_ms: 0, last: 0 };

  constructor(clock: Clock, events: EventList) {
    this.#clock = clock;
    this.#events = events;
  }

  /** Returns whether the member reported its own history. */
  async update(probe: Probe, options: AskOptions): Promise<boolean> {
    const report = reportOf(probe);
    const atMs = this.#clock.wallMs();
    this.samples.evictBefore(atMs / 1000 - HISTORY_SECONDS - 10);
    const before = this.#reading;
    const { monitor } = probe;
    this.#reading = report && monitor ? { atMs, report, monitor } : undefined;
    if (report === undefined) {
      // Do not blame the admin port when the whole server is down.
      if (this.blocker !== APACHE) this.blocker = null;
      this.#retryAtMs = -Infinity;
      return false;
    }
    const ask: Ask = async (name, parameters = {}) => {
      const answer = await askOwnAdmin(probe.member, report, name, { ...options, parameters });
      if (answer.ok) return answer.value;
      this.blocker = answer.message;
      this.#retryAtMs = this.#clock.monotonicMs() + RETRY_MS;
      return null;
    };
    if (!report.hasDetails) this.blocker = APACHE;
    const isDue = report.hasDetails && this.#clock.monotonicMs() >= this.#retryAtMs;
    if (isDue && (await this.#fetch(ask, probe.member.name, report.id))) return true;
    if (before && this.#reading) this.#compare(before, this.#reading);
    return false;
  }

  async #fetch(ask: Ask, name: string, id: number | null): Promise<boolean> {
    let reported = await ask("events", { after: String(this.#seen.last) });
    const hasRestarted = reported?.started_ms !== this.#seen.started_ms && this.#seen.last > 0;
    if (reported !== null && hasRestarted) reported = await ask("events");
    if (reported === null) return false;
    this.#seen = { started_ms: reported.started_ms, last: reported.last };
    const nowMs = this.#clock.wallMs();
    const skewMs = Math.abs(nowMs - reported.now_ms) < SKEW_MS_MIN ? 0 : nowMs - reported.now_ms;
    for (const event of reported.events) {
      const wording = formatEvent(event, id);
      if (wording !== null) this.#events.add(name, event.time_ms + skewMs, wording);
    }
    // The newest seconds of the last response may have been empty still.
    const seconds = Math.ceil(Math.abs(nowMs - this.#sampledAtMs) / 1000) + 3;
    const lists = await ask("samples", { seconds: String(Math.min(HISTORY_SECONDS, seconds)) });
    if (lists === null) return true;
    const from = Math.round((lists.from_ms + skewMs) / 1000);
    for (const [index, requests] of lists.requests.entries()) {
      this.samples.put(from + index, {
        requests,
        writeMs: lists.write_p99_ms[index] ?? null,
        syncMs: lists.sync_mean_ms[index] ?? null,
        outstanding: lists.outstanding[index] ?? null,
      });
    }
    [this.#sampledAtMs, this.blocker] = [nowMs, null];
    return true;
  }

  /** ZooKeeper's percentiles cover its whole uptime, so write latency is a mean here. */
  #compare(before: Reading, after: Reading): void {
    if (after.atMs - before.atMs > POLL_GAP_MS_MAX) return;
    const meanOf = (name: string): number | null => {
      const growth = growthOf({ before, after }, name);
      return growth === null || growth.count === 0 ? null : growth.sum / growth.count;
    };
    const sample = {
      requests: requestRatesOf({ before, after }).requests,
      writeMs: meanOf("updatelatency"),
      syncMs: meanOf("fsynctime"),
      outstanding: after.report.outstanding,
    };
    const end = Math.floor(after.atMs / 1000);
    for (let second = Math.floor(before.atMs / 1000); second < end; second++) {
      this.samples.put(second, sample);
    }
  }
}
