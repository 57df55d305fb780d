/**
 * Formats the rows of the table in Prometheus's text format, as prom-client would. That library
 * formats a whole metric at once, and a row may have a sample for each tenant or quota.
 */
import type { Stream } from "../../base/index.ts";
import type { MetricRow, Reading } from "./metric-row.ts";
import { samplesOf, type Sample } from "./metric-samples.ts";

export const METRICS_CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

/** @param others the texts of further metrics, each without its last line end. */
export function* formatMetrics(
  rows: readonly MetricRow[],
  reading: Reading,
  others: readonly string[],
): Stream<string> {
  let separator = "";
  for (const row of rows) {
    const { name, help, type } = row;
    yield `${separator}# HELP ${name} ${escapeText(help)}\n# TYPE ${name} ${type}\n`;
    for (const sample of samplesOf(row, reading)) yield sample && formatSample(sample);
    separator = "\n";
  }
  for (const text of others) yield `\n${text}\n`;
}

function formatSample({ name, labels, value }: Sample): string {
  const texts = Object.entries(labels).map(([label, text]) => {
    return `${label}="${escapeText(String(text)).replaceAll('"', '\\"')}"`;
  });
  return `${name}${texts.length === 0 ? "" : `{${texts.join(",")}}`} ${formatValue(value)}\n`;
}

function formatValue(value: number): string {
  if (Number.isNaN(value)) return "Nan";
  if (Number.isFinite(value)) return String(value);
  return value < 0 ? "-Inf" : "+Inf";
}

function escapeText(text: string): string {
  return text.replaceAll("\\", "\\\\").replaceAll("\n", "\\n");
}
