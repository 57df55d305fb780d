/** The last 15 minutes of one member's metrics, by the console's clock. No I/O. */
import type { PlotMetric, Line } from "../api/overview.ts";

export const HISTORY_SECONDS = 900;

export type Sample = Readonly<Record<PlotMetric, number | null>>;

/** The seconds from `from`, in `count` steps of `step` seconds. */
export interface Steps {
  readonly from: number;
  readonly step: number;
  readonly count: number;
}

/** A plot is a few hundred pixels wide. */
const STEPS_MAX = 180;
const SPAN_SECONDS_MIN = 15;
const NOW_SECONDS = 5;

const mean = (values: number[]): number => values.reduce((sum, it) => sum + it) / values.length;
const highest = (values: number[]): number => Math.max(...values);

/** A peak of one second must stay visible in a longer step. */
const combine = { requests: mean, writeMs: highest, syncMs: mean, outstanding: highest };

export class MemberSamples {
  readonly #bySecond = new Map<number, Sample>();

  /** Infinity without a sample. */
  get firstSecond(): number {
    return Math.min(...this.#bySecond.keys());
  }

  put(second: number, sample: Sample): void {
    if (Object.values(sample).some((value) => value !== null)) this.#bySecond.set(second, sample);
  }

  evictBefore(first: number): void {
    for (const second of this.#bySecond.keys()) if (second < first) this.#bySecond.delete(second);
  }

  lineOf(metric: PlotMetric, { from, step, count }: Steps, nowSecond: number): Line {
    const values = Array.from({ length: count }, (_, index) => {
      return this.#valueOf(metric, from + index * step, step);
    });
    return { values, now: this.#valueOf(metric, nowSecond - NOW_SECONDS, NOW_SECONDS) };
  }

  #valueOf(metric: PlotMetric, from: number, seconds: number): number | null {
    const all = Array.from({ length: seconds }, (_, index) => this.#bySecond.get(from + index));
    const values = all.flatMap((sample) => sample?.[metric] ?? []);
    return values.length === 0 ? null : Math.round(combine[metric](values) * 100) / 100;
  }
}

/**
 * Returns the steps that cover the history, up to 15 minutes. They begin at a multiple of
 * their length, so that a point keeps its value while the plot moves.
 */
export function stepsFor(firstSecond: number, nowSecond: number): Steps {
  const span = Math.min(HISTORY_SECONDS, Math.max(SPAN_SECONDS_MIN, nowSecond - firstSecond));
  const step = Math.ceil(span / STEPS_MAX);
  const from = Math.floor((nowSecond - span) / step) * step;
  return { from, step, count: Math.ceil((nowSecond - from) / step) };
}
