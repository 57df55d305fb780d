/** Handles the calls of the Load and Checks pages. All users share the server queries. */
import { setTimeout as delay } from "node:timers/promises";
import { sampleLoad, sumLoad, type Load } from "../../diagnose/index.ts";
import { describeFullness, describeQuota, formatTimeShare } from "../../health/index.ts";
import type { ChecksView, diagnosisCalls } from "../api/diagnosis.ts";
import type { EnsembleContext } from "../ensemble-context.ts";
import type { Handlers } from "../handler.ts";

const PERIOD_MS = 1000;
/** After a longer pause, the last sample would give the mean of the whole pause. */
const SAMPLE_AGE_MS_MAX = 5000;
const ROWS_MAX = 25;

export const diagnosisHandlers: Handlers<typeof diagnosisCalls> = {
  async load(_, { ensemble }) {
    const { paths, clients, tenants: all, ...load } = await ensemble.part(LoadMeter).measure();
    const linked = paths.slice(0, ROWS_MAX).map((row) => {
      return { ...row, treePath: ensemble.treePathOf(row.path.replace(/\/\*$/u, "") || "/") };
    });
    const fullCount = all.filter(({ quotaShare }) => describeFullness(quotaShare) !== null).length;
    const tenants = all.flatMap(({ timeShare, quotaShare, ...row }, at) => {
      const isFull = describeFullness(quotaShare) !== null;
      const words = { time: formatTimeShare(timeShare), quota: describeQuota(quotaShare) };
      return at < fullCount + ROWS_MAX ? { ...row, ...words, isFull } : [];
    });
    return { ...load, paths: linked, clients: clients.slice(0, ROWS_MAX), tenants };
  },

  checks: (_, { ensemble }) => ensemble.part(Checker).check(),
};

class Checker {
  readonly #ensemble: EnsembleContext;
  #checking: Promise<ChecksView> | undefined;

  constructor(ensemble: EnsembleContext) {
    this.#ensemble = ensemble;
  }

  /** Callers share a run in progress, but never get the result of a finished one. */
  check(): Promise<ChecksView> {
    // Loaded lazily: only the checks need the server's code.
    return (this.#checking ??= import("./run-checks.ts")
      .then(({ runChecks }) => runChecks(this.#ensemble))
      .finally(() => (this.#checking = undefined)));
  }
}

class LoadMeter {
  readonly #ensemble: EnsembleContext;
  #last: Awaited<ReturnType<typeof sampleLoad>> = [];
  #lastMs = -Infinity;
  #measuring: Promise<Load> | undefined;

  constructor(ensemble: EnsembleContext) {
    this.#ensemble = ensemble;
  }

  /** Waits a second, and returns the load in it. */
  measure(): Promise<Load> {
    return (this.#measuring ??= this.#measure().finally(() => (this.#measuring = undefined)));
  }

  async #measure(): Promise<Load> {
    if (this.#ensemble.options.clock.monotonicMs() - this.#lastMs > SAMPLE_AGE_MS_MAX)
      await this.#sample();
    const earlier = this.#last;
    await delay(PERIOD_MS);
    await this.#sample();
    return sumLoad(earlier, this.#last);
  }

  async #sample(): Promise<void> {
    const { target, clock } = this.#ensemble.options;
    this.#last = await sampleLoad(
      await target.find(),
      this.#ensemble.askOptions,
      clock,
      this.#last,
    );
    this.#lastMs = clock.monotonicMs();
  }
}
