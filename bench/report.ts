/**
 * Turns measured rounds into the detailed table: a line per row and side, then lines of ratios.
 * Figures are medians over the rounds of a side. The spread of the throughput (lowest to highest
 * round) stands beside it, so that a reader sees how far to trust a ratio.
 */
import { serverCpuUsPerOp, type LoadResult } from "./loads/meter.ts";
import { formatCount, formatMebibytes, formatShort, median, sum } from "./numbers.ts";
import type { ContenderName } from "./rows/contender.ts";
import type { Row } from "./rows/rows.ts";

/** All rounds of one side. */
export interface Series {
  readonly side: ContenderName;
  readonly rounds: readonly LoadResult[];
}

/** The rounds of all sides in one row. */
export interface RowResult {
  readonly row: Row;
  readonly series: readonly Series[];
  /** True if ZooKeeper was still compiling when the rounds began. */
  readonly isJvmCold?: boolean;
}

/** The medians of a series. */
export interface Summary {
  readonly opsPerSecond: number;
  readonly opsPerSecondMin: number;
  readonly opsPerSecondMax: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Processor time of all servers together, per operation. */
  readonly serverCpuUsPerOp: number;
  readonly loadCpuUsPerOp: number;
  /** Resident memory of one server: the mean over the servers. */
  readonly rssBytes: number;
  /** Peak resident memory of the server that had the most. */
  readonly rssPeakBytes: number;
  /**
   * Share (0..1) of the machine's processor time that neither the servers nor the load generator
   * used.
   */
  readonly othersCpuShare: number;
}

/** A table: the first row is the head. */
export type Table = readonly (readonly string[])[];

/** A machine is busy if other processes take more than this share of it. */
export const BUSY_SHARE = 0.15;

const HEAD = [
  "Row",
  "Side",
  "Ops/s",
  "Spread",
  "p50 ms",
  "p99 ms",
  "Server CPU µs/op",
  "Load CPU µs/op",
  "RSS MiB/server",
  "Peak RSS MiB",
  "Others' CPU",
] as const;

/** Returns the medians of a series, which must have at least one round. */
export function summarise({ rounds }: Series): Summary {
  const of = (pick: (round: LoadResult) => number): number[] => rounds.map(pick);
  const throughput = of((round) => round.opsPerSecond);
  const rssOf = ({ servers }: LoadResult): number =>
    sum(servers.map((each) => each.rssBytes)) / servers.length;
  const peaks = rounds.flatMap(({ servers }) => servers.map((each) => each.rssPeakBytes));
  return {
    opsPerSecond: median(throughput),
    opsPerSecondMin: Math.min(...throughput),
    opsPerSecondMax: Math.max(...throughput),
    p50Ms: median(of((round) => round.p50Ms)),
    p99Ms: median(of((round) => round.p99Ms)),
    serverCpuUsPerOp: median(of(serverCpuUsPerOp)),
    loadCpuUsPerOp: median(of((round) => (round.loadCpuSeconds / round.ops) * 1e6)),
    rssBytes: median(of(rssOf)),
    rssPeakBytes: Math.max(...peaks),
    othersCpuShare: median(of((round) => round.othersCpuShare)),
  };
}

/** Returns the medians of one side, if it was measured. */
export function summaryOf({ series }: RowResult, name: ContenderName): Summary | undefined {
  const found = series.find(({ side }) => side === name);
  return found && summarise(found);
}

/** Returns the reasons not to trust the figures of a row. */
export function doubtsOf({ series, isJvmCold }: RowResult): string[] {
  // The kernel's work for one side's disk can reach that share. Other programs burden all sides.
  const shares = series.flatMap(({ rounds }) => rounds.map((round) => round.othersCpuShare));
  const isBusy = median(shares) > BUSY_SHARE;
  return [...(isJvmCold === true ? ["cold JVM"] : []), ...(isBusy ? ["busy machine"] : [])];
}

/** Returns the name of a row, with those reasons. */
export function titleOf(result: RowResult): string {
  const doubts = doubtsOf(result).join(", ");
  return doubts === "" ? result.row.name : `${result.row.name} (${doubts})`;
}

/** Builds the whole table, with the ratios of Ensemble to each other side. */
export function buildTable(results: readonly RowResult[]): Table {
  const lines: string[][] = [[...HEAD]];
  for (const result of results) {
    const { series } = result;
    lines.push(
      ...series.map((each) => [titleOf(result), each.side, ...figureCells(summarise(each))]),
    );
    const ours = summaryOf(result, "ours");
    if (ours === undefined) continue;
    for (const other of series.filter(({ side }) => side !== "ours")) {
      lines.push([titleOf(result), `÷ ${other.side}`, ...ratioCells(ours, summarise(other))]);
    }
  }
  return lines;
}

/** Formats the table as aligned text. */
export function formatText(table: Table): string {
  return align(table)
    .map((row) => row.join("  "))
    .join("\n");
}

/** Formats the table in Markdown. */
export function formatMarkdown(table: Table): string {
  const [head = [], ...body] = align(table);
  const rules = head.map(({ length }, at) =>
    (isNumeric(table, at) ? ":" : "").padStart(length, "-"),
  );
  return [head, rules, ...body].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}

function figureCells(summary: Summary): string[] {
  return [
    formatCount(summary.opsPerSecond),
    `${formatCount(summary.opsPerSecondMin)}–${formatCount(summary.opsPerSecondMax)}`,
    formatShort(summary.p50Ms),
    formatShort(summary.p99Ms),
    formatShort(summary.serverCpuUsPerOp),
    formatShort(summary.loadCpuUsPerOp),
    formatMebibytes(summary.rssBytes),
    formatMebibytes(summary.rssPeakBytes),
    `${formatCount(summary.othersCpuShare * 100)} %`,
  ];
}

function ratioCells(ours: Summary, other: Summary): string[] {
  const ratio = (pick: (summary: Summary) => number): string =>
    `${formatShort(pick(ours) / pick(other))}×`;
  return [
    ratio((summary) => summary.opsPerSecond),
    "",
    ratio((summary) => summary.p50Ms),
    ratio((summary) => summary.p99Ms),
    ratio((summary) => summary.serverCpuUsPerOp),
    "",
    ratio((summary) => summary.rssBytes),
    ratio((summary) => summary.rssPeakBytes),
    "",
  ];
}

/** Pads the cells: text is aligned left, numbers right. */
function align(table: Table): Table {
  return table.map((row) =>
    row.map((cell, at) => {
      const width = Math.max(3, ...table.map((each) => each[at]!.length));
      return isNumeric(table, at) ? cell.padStart(width) : cell.padEnd(width);
    }),
  );
}

function isNumeric(table: Table, column: number): boolean {
  return table.slice(1).every((row) => /^(-?\d|$)/.test(row[column]!));
}
