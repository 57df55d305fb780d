/** Per-second metrics for the last 900 seconds, in a fixed ring buffer of 22 kB. */

export const SAMPLE_SECONDS_MAX = 900;

const METRICS = ["requests", "write_p99_ms", "sync_mean_ms", "outstanding"] as const;

type Metric = (typeof METRICS)[number];
type Lists = Record<Metric, (number | null)[]>;

/** NaN stands for a time that had nothing to measure. */
export type Sample = Readonly<Record<Metric, number>>;

export class SampleRing {
  /** The second since 1970 that each slot holds. */
  readonly #seconds = new Float64Array(SAMPLE_SECONDS_MAX).fill(Number.NaN);
  readonly #values = new Float32Array(SAMPLE_SECONDS_MAX * METRICS.length);

  put(second: number, sample: Sample): void {
    const slot = second % SAMPLE_SECONDS_MAX;
    this.#seconds[slot] = second;
    this.#values.set(
      METRICS.map((metric) => sample[metric]),
      slot * METRICS.length,
    );
  }

  /** Returns a series for each metric. A second without a value has null. */
  read(from: number, count: number): Lists {
    const listOf = (column: number) =>
      Array.from({ length: count }, (_, index) => this.#valueAt(from + index, column));
    return Object.fromEntries(METRICS.map((metric, column) => [metric, listOf(column)])) as Lists;
  }

  #valueAt(second: number, column: number): number | null {
    const slot = second % SAMPLE_SECONDS_MAX;
    if (this.#seconds[slot] !== second) return null;
    const value = this.#values[slot * METRICS.length + column]!;
    return Number.isNaN(value) ? null : Math.round(value * 1000) / 1000;
  }
}
