/**
 * Metrics as `mntr` and the admin server's `monitor` show them: a name and a value per line
 * (ZooKeeper 3.9 `MetricsProvider.dump`). The default provider shows minimum, mean and quantiles of
 * all measured values. The Prometheus provider has its own sample names, labels and time windows.
 *
 * With the default provider, all numbers except means and fractions are whole, because tools infer
 * the type of a field from its first value.
 */
import type { Stream, Summary } from "../../base/index.ts";
import type { MntrFormat } from "../../config/index.ts";
import type { MetricRow, Reading } from "./metric-row.ts";
import { isLabelled, samplesOf, seriesOf, type FixedRow, type Sample } from "./metric-samples.ts";

/**
 * Name of the line without the prefix `zk_`, its value, and whether the value is floating-point in
 * Java. Java prints such a value with a decimal point even when it is whole.
 */
export type MetricPair = readonly [name: string, value: number, isDecimal: boolean];

const quantiles: readonly (readonly [name: string, q: number])[] = [
  ["p50", 0.5],
  ["p95", 0.95],
  ["p99", 0.99],
  ["p999", 0.999],
];

/** Gauges whose values are not whole numbers. */
const fractions: ReadonlySet<string> = new Set(["avg_latency", "connection_drop_probability"]);

export function* formatMetricPairs(
  rows: readonly MetricRow[],
  reading: Reading,
  format: MntrFormat,
): Stream<MetricPair> {
  if (format === "none") return;
  const names = new Set<string>();
  for (const row of format === "prometheus" ? [] : rows) {
    for (const pair of defaultPairs(row, reading)) {
      if (pair !== undefined) names.add(pair[0]);
      yield pair;
    }
  }
  if (format === "default") return;
  for (const row of rows) {
    for (const sample of samplesOf(row, reading)) {
      yield sample && (format === "prometheus" ? pairOfSample(sample) : addedPair(sample, names));
    }
  }
}

/** Returns what a sample adds to the default pairs, which have these names. */
function addedPair(sample: Sample, names: ReadonlySet<string>): MetricPair | undefined {
  const { name, labels, value } = sample;
  if (seriesOf(sample) === name) return names.has(name) ? undefined : pairOfSample(sample);
  // The default quantiles cover all time, which hides trouble that has just begun.
  const isRecent = labels["quantile"] === 0.99 && !Number.isNaN(value);
  return isRecent ? mean(`ensemble_recent_p99_${name}`, value) : undefined;
}

function* defaultPairs(row: MetricRow, reading: Reading): Stream<MetricPair> {
  if (!isLabelled(row)) {
    yield* fixedPairs(row, reading);
    return;
  }
  for (const entry of row.readAll(reading)) {
    yield entry && whole(nameWithKey(entry[0], row.name), entry[1]);
  }
}

function fixedPairs(row: FixedRow, reading: Reading): MetricPair[] {
  if (row.type === "histogram") return [];
  if (row.type === "summary") {
    if ("read" in row) return summaryPairs(row.name, row.read(reading), row.isDetailed);
    return [...row.readAll(reading)].flatMap(([key, summary]) => {
      return summaryPairs(nameWithKey(key, row.name), summary, false);
    });
  }
  const value = row.read(reading);
  if (value === null) return [];
  return [fractions.has(row.name) ? mean(row.name, value) : whole(row.name, value)];
}

/**
 * Users choose the keys, and telegraf discards the whole answer for one name with an unusual
 * character. So such a character is written as its code: `a_20_b` for `a b`.
 */
function nameWithKey(key: string, name: string): string {
  const plain = key.replaceAll(/^\W|[^\w.-]/gu, (odd) => `_${odd.codePointAt(0)?.toString(16)}_`);
  return `${plain}_${name}`;
}

function summaryPairs(name: string, summary: Summary, isDetailed: boolean): MetricPair[] {
  const pairs: MetricPair[] = [
    mean(`avg_${name}`, summary.mean),
    whole(`min_${name}`, summary.min),
    whole(`max_${name}`, summary.max),
    whole(`cnt_${name}`, summary.count),
    whole(`sum_${name}`, summary.sum),
  ];
  if (!isDetailed) return pairs;
  for (const [prefix, q] of quantiles) {
    const value = summary.count === 0 ? 0 : summary.quantile(q);
    pairs.push(whole(`${prefix}_${name}`, value));
  }
  return pairs;
}

function pairOfSample(sample: Sample): MetricPair {
  return [seriesOf(sample), sample.value, true];
}

function mean(name: string, value: number): MetricPair {
  return [name, Math.round(value * 10_000) / 10_000, true];
}

function whole(name: string, value: number): MetricPair {
  return [name, Math.round(value), false];
}
