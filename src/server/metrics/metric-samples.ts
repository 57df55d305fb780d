/**
 * Turns a row of the table and a reading of the server into Prometheus samples: name, labels,
 * value. As in ZooKeeper 3.9, a summary has the median, and a detailed summary has two more
 * quantiles. They cover the last one to two minutes, and are NaN when nothing was measured in that
 * time.
 */
import type { Stream, Summary } from "../../base/index.ts";
import type { HistogramRow, LabelledRow, MetricRow, Reading } from "./metric-row.ts";

/** One line of the exposition. */
export interface Sample {
  readonly name: string;
  readonly labels: Readonly<Record<string, string | number>>;
  readonly value: number;
}

export type FixedRow = Exclude<MetricRow, LabelledRow>;

const noLabels = {};

/** Upper bounds of histogram buckets, as binary logarithms of milliseconds: 62.5 µs to 16.4 s. */
const octaves = Array.from({ length: 19 }, (_, index) => index - 4);

export function* samplesOf(row: MetricRow, reading: Reading): Stream<Sample> {
  if (!isLabelled(row)) {
    yield* fixedSamplesOf(row, reading);
    return;
  }
  const { name, label } = row;
  for (const entry of row.readAll(reading)) {
    yield entry && { name, labels: { [label]: entry[0] }, value: entry[1] };
  }
}

export function isLabelled(row: MetricRow): row is LabelledRow {
  return "label" in row && (row.type === "counter" || row.type === "gauge");
}

/** Reads a row with a limited number of samples at once, so that they agree with each other. */
export function fixedSamplesOf(row: FixedRow, reading: Reading): Sample[] {
  const { carried } = reading;
  const samples = measuredSamples(row, reading);
  if (carried === undefined || carried.size === 0) return samples;
  return samples.map((one) => ({ ...one, value: one.value + (carried.get(seriesOf(one)) ?? 0) }));
}

/** Returns the name of a sample with its labels, such as `a{b="c"}`. */
export function seriesOf({ name, labels }: Sample): string {
  const texts = Object.entries(labels).map(([label, text]) => `${label}="${text}"`);
  return texts.length === 0 ? name : `${name}{${texts.join(",")}}`;
}

function measuredSamples(row: FixedRow, reading: Reading): Sample[] {
  const { name } = row;
  if (row.type === "summary") {
    if ("read" in row) return summarySamples(name, row.read(reading), noLabels, row.isDetailed);
    return [...row.readAll(reading)].flatMap(([key, summary]) => {
      return summarySamples(name, summary, { [row.label]: key }, false);
    });
  }
  if (row.type === "histogram") return histogramSamples(row, reading);
  const value = row.read(reading);
  return value === null ? [] : [{ name, labels: noLabels, value }];
}

function summarySamples(
  name: string,
  summary: Summary,
  labels: Sample["labels"],
  isDetailed: boolean,
): Sample[] {
  const samples = (isDetailed ? [0.5, 0.9, 0.99] : [0.5]).map((quantile) => {
    return { name, labels: { ...labels, quantile }, value: summary.quantile(quantile, "window") };
  });
  return [
    ...samples,
    { name: `${name}_count`, labels, value: summary.count },
    { name: `${name}_sum`, labels, value: summary.sum },
  ];
}

function histogramSamples({ name, label, readAll }: HistogramRow, reading: Reading): Sample[] {
  const samples: Sample[] = [];
  for (const [key, summary] of readAll(reading)) {
    const labels = label === null ? noLabels : { [label]: key };
    for (const octave of octaves) {
      const le = 2 ** octave / 1000;
      const value = summary.countBelow(octave);
      samples.push({ name: `${name}_bucket`, labels: { ...labels, le }, value });
    }
    samples.push(
      { name: `${name}_bucket`, labels: { ...labels, le: "+Inf" }, value: summary.count },
      { name: `${name}_count`, labels, value: summary.count },
      { name: `${name}_sum`, labels, value: summary.sum / 1000 },
    );
  }
  return samples;
}
