/** The short table of a run: a line per row with Ensemble's figures and ratios. */
import { formatShort } from "../numbers.ts";
import { summaryOf, titleOf, type RowResult, type Summary, type Table } from "../report.ts";

const RIVALS = [
  { side: "apache", label: "ZK" },
  { side: "etcd", label: "etcd" },
  { side: "other", label: "other" },
] as const;

const FIGURES = [
  { name: "Ops", head: "Ops/s", of: (summary: Summary) => summary.opsPerSecond },
  { name: "CPU", head: "CPU µs", of: (summary: Summary) => summary.serverCpuUsPerOp },
  { name: "p99", head: "p99 ms", of: (summary: Summary) => summary.p99Ms },
  { name: "RSS", head: "RSS MiB", of: (summary: Summary) => summary.rssBytes / 2 ** 20 },
] as const;

/** Builds the table for the documentation. It leaves out sides that were not measured. */
export function buildFigures(results: readonly RowResult[]): Table {
  return build(results, () => "");
}

/** Builds the same table with a verdict on each row. */
export function buildOverview(results: readonly RowResult[]): Table {
  return build(results, evaluate);
}

function build(results: readonly RowResult[], verdictOf: typeof evaluate): Table {
  const head = FIGURES.flatMap((figure) => [
    figure.head,
    ...RIVALS.map(({ label }) => `${figure.name} ÷ ${label}`),
  ]);
  const lines = results.flatMap((result) => {
    const ours = summaryOf(result, "ours");
    if (ours === undefined) return [];
    const rivals = RIVALS.map(({ side }) => summaryOf(result, side));
    const cells = FIGURES.flatMap(({ of }) => [
      formatShort(of(ours)),
      ...rivals.map((rival) => (rival === undefined ? "" : formatShort(of(ours) / of(rival)))),
    ]);
    const floor = summaryOf(result, "floor");
    cells.push(floor === undefined ? "" : formatShort(ours.opsPerSecond / floor.opsPerSecond));
    return [[titleOf(result), ...cells, verdictOf(result, ours)]];
  });
  return [["Row", ...head, "Ops ÷ floor", "Verdict"], ...lines].map((cells) =>
    cells.filter((_, at) => lines.some((line) => line[at] !== "")),
  );
}

function evaluate(result: RowResult, ours: Summary): string {
  if (RIVALS.every(({ side }) => summaryOf(result, side) === undefined)) return "";
  const behind = RIVALS.filter(({ side }) => {
    const rival = summaryOf(result, side);
    if (rival === undefined) return false;
    return result.row.kind === "rate"
      ? ours.p99Ms >= rival.p99Ms
      : ours.opsPerSecond <= rival.opsPerSecond;
  }).map(({ label }) => label);
  const place = behind.length === 0 ? "ahead" : `**behind** ${behind.join(", ")}`;
  const { target } = result.row;
  const apache = summaryOf(result, "apache");
  if (target === undefined || apache === undefined) return place;
  const ratio = (figure: keyof Summary): number => ours[figure] / apache[figure];
  const { opsMin = 0, cpuMax = Infinity, rssMax } = target;
  const missed = [
    ratio("opsPerSecond") < opsMin && `ops ≥ ${opsMin}`,
    ratio("serverCpuUsPerOp") > cpuMax && `CPU ≤ ${cpuMax}`,
    ratio("rssBytes") > rssMax && `RSS ≤ ${formatShort(rssMax)}`,
  ].filter(Boolean);
  return `${place}; ${missed.length === 0 ? "targets met" : `**misses** ${missed.join(", ")}`}`;
}
