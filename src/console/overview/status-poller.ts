/**
 * Polls an ensemble for all users of the Overview page. It has no timer: it queries the members
 * only on request, and at most about once a second.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { Members } from "../../admin/index.ts";
import { gatherStatus, evaluateStatus, type Probe, type Status } from "../../diagnose/index.ts";
import type { EnsembleContext, EnsembleContextOptions } from "../ensemble-context.ts";
import { EventList } from "./event-list.ts";
import { MemberHistory } from "./member-history.ts";
import { compareProbes } from "./inferred-events.ts";

/** One poll of all members. The lists have the order of `status.members`. */
export interface StatusSnapshot {
  readonly atMs: number;
  readonly status: Status;
  readonly probes: readonly Probe[];
  readonly histories: readonly MemberHistory[];
}

const FRESH_MS = 900;
/** The shorter timeout for polls after a member has timed out. */
const SLOW_MEMBER_TIMEOUT_MS = 2000;
/** If member discovery takes longer than this, the previous result is used. */
const DISCOVERY_WAIT_MS = 100;

export class StatusPoller {
  readonly events = new EventList();
  readonly #options: EnsembleContextOptions;
  #histories = new Map<string, MemberHistory>();
  #members: Members | undefined;
  #discovery: Promise<Members> | undefined;
  #last: StatusSnapshot | undefined;
  #freshUntilMs = -Infinity;
  #changes = 0;
  #polling: Promise<StatusSnapshot> | undefined;

  constructor(ensemble: EnsembleContext) {
    this.#options = ensemble.options;
  }

  async poll(): Promise<StatusSnapshot> {
    const isFresh = this.#options.clock.monotonicMs() < this.#freshUntilMs;
    if (this.#last !== undefined && (isFresh || this.#changes > 0)) return this.#last;
    this.#polling ??= this.#refresh().finally(() => (this.#polling = undefined));
    return this.#polling;
  }

  /**
   * Runs a change based on a fresh poll. Meanwhile all pages keep that snapshot, so that the brief
   * leaderless period of a leadership transfer does not show as an outage.
   */
  async change<Result>(work: (snapshot: StatusSnapshot) => Promise<Result>): Promise<Result> {
    this.#freshUntilMs = -Infinity;
    const snapshot = await this.poll();
    this.#changes += 1;
    try {
      return await work(snapshot);
    } finally {
      this.#changes -= 1;
      this.#freshUntilMs = -Infinity;
    }
  }

  async #refresh(): Promise<StatusSnapshot> {
    const { target, clock } = this.#options;
    const before = this.#last?.status;
    const isSlow = before?.members.some(({ problem }) => {
      return problem === "silent" || problem === "unreachable";
    });
    const timeoutMs = Math.min(
      SLOW_MEMBER_TIMEOUT_MS,
      target.options.timeoutMs ?? SLOW_MEMBER_TIMEOUT_MS,
    );
    const options = isSlow === true ? { ...target.options, timeoutMs } : target.options;
    const observation = await gatherStatus(await this.#find(), options);
    const { probes } = observation;
    const status = evaluateStatus(observation, target.doctor);
    const atMs = clock.wallMs();
    const historyOf = (name: string) =>
      this.#histories.get(name) ?? new MemberHistory(clock, this.events);
    this.#histories = new Map(probes.map(({ member: { name } }) => [name, historyOf(name)]));
    const histories = probes.map(({ member }) => historyOf(member.name));
    const reported = await Promise.all(
      probes.map((probe, index) => histories[index]!.update(probe, options)),
    );
    const selfReporting = new Set(
      probes.flatMap(({ member }, index) => (reported[index] ? member.name : [])),
    );
    for (const wording of compareProbes(before ?? status, status, selfReporting)) {
      this.events.addNoticed(this.#last?.atMs ?? atMs, atMs, wording);
    }
    this.#freshUntilMs = clock.monotonicMs() + FRESH_MS;
    return (this.#last = { atMs, status, probes, histories });
  }

  /** Discovery can be slow, because it also waits for hung servers. */
  async #find(): Promise<Members> {
    this.#discovery ??= this.#options.target
      .find()
      .then((found) => (this.#members = found))
      .finally(() => (this.#discovery = undefined));
    const known = this.#members;
    if (known === undefined) return this.#discovery;
    return Promise.race([this.#discovery.catch(() => known), delay(DISCOVERY_WAIT_MS, known)]);
  }
}
