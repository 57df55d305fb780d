/**
 * Polls an ensemble for all users of the Overview page. It has no timer: it queries the members
 * only on request, and at most about once a second.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { Members } from "../../admin/index.ts";
import { gatherStatus, evaluateStatus, type Probe, type Status } from "../../diagnose/index.ts";
import type { EnsembleContext, EnsembleContextOptions } from "../ensemble-context.ts";
import { EventList } from "./event-list.ts";
import { MemberPast } from "./member-past.ts";
import { compareProbes } from "./seen-events.ts";

/** One poll of all members. The lists have the order of `status.members`. */
export interface StatusSnapshot {
  readonly atMs: number;
  readonly status: Status;
  readonly probes: readonly Probe[];
  readonly pasts: readonly MemberPast[];
}

const FRESH_MS = 900;
/** The shorter timeout for polls after a member has timed out. */
const PATIENCE_MS = 2000;
/** If member discovery takes longer than this, the previous result is used. */
const SEARCH_WAIT_MS = 100;

export class StatusPoller {
  readonly events = new EventList();
  readonly #options: EnsembleContextOptions;
  #pasts = new Map<string, MemberPast>();
  #members: Members | undefined;
  #search: Promise<Members> | undefined;
  #last: StatusSnapshot | undefined;
  #freshUntilMs = -Infinity;
  #changes = 0;
  #looking: Promise<StatusSnapshot> | undefined;

  constructor(ensemble: EnsembleContext) {
    this.#options = ensemble.options;
  }

  async look(): Promise<StatusSnapshot> {
    const isFresh = this.#options.clock.monotonicMs() < this.#freshUntilMs;
    if (this.#last !== undefined && (isFresh || this.#changes > 0)) return this.#last;
    this.#looking ??= this.#lookAgain().finally(() => (this.#looking = undefined));
    return this.#looking;
  }

  /**
   * Runs a change based on a fresh poll. Meanwhile all pages keep that snapshot, so that the brief
   * leaderless period of a leadership transfer does not show as an outage.
   */
  async change<Result>(work: (snapshot: StatusSnapshot) => Promise<Result>): Promise<Result> {
    this.#freshUntilMs = -Infinity;
    const snapshot = await this.look();
    this.#changes += 1;
    try {
      return await work(snapshot);
    } finally {
      this.#changes -= 1;
      this.#freshUntilMs = -Infinity;
    }
  }

  async #lookAgain(): Promise<StatusSnapshot> {
    const { target, clock } = this.#options;
    const before = this.#last?.status;
    const isSlow = before?.members.some(({ problem }) => {
      return problem === "silent" || problem === "unreachable";
    });
    const timeoutMs = Math.min(PATIENCE_MS, target.options.timeoutMs ?? PATIENCE_MS);
    const options = isSlow === true ? { ...target.options, timeoutMs } : target.options;
    const observation = await gatherStatus(await this.#find(), options);
    const { probes } = observation;
    const [status, atMs] = [evaluateStatus(observation, target.doctor), clock.wallMs()];
    const pastOf = (name: string) => this.#pasts.get(name) ?? new MemberPast(clock, this.events);
    this.#pasts = new Map(probes.map(({ member: { name } }) => [name, pastOf(name)]));
    const pasts = probes.map(({ member }) => pastOf(member.name));
    const reported = await Promise.all(
      probes.map((probe, index) => pasts[index]!.update(probe, options)),
    );
    const tellers = new Set(
      probes.flatMap(({ member }, index) => (reported[index] ? member.name : [])),
    );
    for (const wording of compareProbes(before ?? status, status, tellers)) {
      this.events.add("", atMs, wording);
    }
    this.#freshUntilMs = clock.monotonicMs() + FRESH_MS;
    return (this.#last = { atMs, status, probes, pasts });
  }

  /** Discovery can be slow, because it also waits for hung servers. */
  async #find(): Promise<Members> {
    this.#search ??= this.#options.target
      .find()
      .then((found) => (this.#members = found))
      .finally(() => (this.#search = undefined));
    const known = this.#members;
    if (known === undefined) return this.#search;
    return Promise.race([this.#search.catch(() => known), delay(SEARCH_WAIT_MS, known)]);
  }
}
