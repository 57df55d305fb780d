/** Collects the results of life cycles, and rates their medians against the targets. */
import { formatCount, formatMebibytes, formatShort, median } from "../numbers.ts";
import type { SideName } from "../side.ts";
import type { Measured, Step } from "./life-cycle.ts";

interface Row {
  readonly side: SideName;
  readonly nodes: number;
  readonly step: Step | "compress";
}

type Metric = keyof Measured;
type Ratio = readonly [what: string, ratio: number, max: number];

const COLUMNS: readonly (readonly [Metric, string])[] = [
  ["seconds", "Time s"],
  ["cpuSeconds", "CPU s"],
  ["senderSeconds", "Sender CPU s"],
  ["peakBytes", "Memory MiB"],
  ["megabytesPerSecond", "Writes MB/s"],
  ["p99Ms", "p99 ms"],
  ["maxMs", "Pause ms"],
];

/** Two failover pauses count as the same up to this ratio. */
const SAME_PAUSE = 1.25;

const lineOf = (cells: readonly string[]): string =>
  `| ${cells.map((cell) => cell.padStart(12)).join(" | ")} |`;
const titles = ["Znodes", "Step", "System", ...COLUMNS.map(([, title]) => title)];

export const TABLE_HEAD = `${lineOf(titles)}\n${lineOf(titles.map(() => "---:"))}`;

export function formatRow({ side, nodes, step }: Row, result: Partial<Measured> | string): string {
  const head = [formatCount(nodes), step, side === "ours" ? "Ensemble" : "ZooKeeper"];
  if (typeof result === "string") return `${lineOf(head)} ${result}`;
  const cells = COLUMNS.map(([metric]) => {
    const value = result[metric] ?? NaN;
    if (Number.isNaN(value)) return "";
    return metric === "peakBytes" ? formatMebibytes(value) : formatShort(value);
  });
  return lineOf([...head, ...cells]);
}

export class Results {
  readonly #rows = new Map<string, { row: Row; rounds: Partial<Measured>[] }>();

  add(row: Row, measured: Partial<Measured>): void {
    const rounds = this.#rows.get(keyOf(row))?.rounds ?? [];
    this.#rows.set(keyOf(row), { row, rounds: [...rounds, measured] });
  }

  formatMedians(): string[] {
    return Array.from(this.#rows.values(), ({ row }) => formatRow(row, this.#mediansOf(row)));
  }

  /** Leaves out the targets for which a measurement is missing. */
  formatTargets(): string[] {
    return [...this.#rows.values()].flatMap(({ row }) =>
      (row.side === "ours" && row.nodes > 0 ? this.#ratiosOf(row) : [])
        .filter(([, ratio]) => Number.isFinite(ratio))
        .map(([what, ratio, max]) => {
          const verdict = `target ≤ ${formatShort(max)}: ${ratio <= max ? "met" : "MISSED"}`;
          return formatRow(row, `${what}: ${formatShort(ratio)}, ${verdict}`);
        }),
    );
  }

  #ratiosOf(row: Row): Ratio[] {
    const { step, nodes } = row;
    const own = this.#mediansOf(row);
    const to = (other: Partial<Row>, metric: Metric): number =>
      own[metric] / this.#mediansOf({ ...row, ...other })[metric];
    // ZooKeeper's backup is a snapshot on request.
    const apache = { side: "apache", step: step === "backup" ? "snapshot" : step } as const;
    const ratios: Ratio[] = [];
    if (step === "compress") return ratios;
    if (step === "start" || step === "join" || step === "restart") {
      ratios.push(["time / ZooKeeper's", to(apache, "seconds"), 1 / 3]);
      ratios.push(["memory / ZooKeeper's", to(apache, "peakBytes"), 1 / 2]);
    } else if (step === "failover") {
      ratios.push(["pause / an empty tree's", to({ nodes: 0 }, "maxMs"), SAME_PAUSE]);
    } else if (step === "backup") {
      const { cpuSeconds } = this.#mediansOf({ ...row, step: "compress" });
      ratios.push(["CPU / compression alone", own.cpuSeconds / cpuSeconds, 1.5]);
      ratios.push([
        "the same with the sender",
        (own.cpuSeconds + own.senderSeconds) / cpuSeconds,
        1.5,
      ]);
    } else if (step === "restore") {
      ratios.push(["time / a start's", to({ step: "start" }, "seconds"), 3]);
    }
    return [
      ...ratios,
      ["p99 / ZooKeeper's", to(apache, "p99Ms"), 1],
      ["CPU / that of a tenth of the data", to({ nodes: nodes / 10 }, "cpuSeconds"), 12],
      ["memory / that of a tenth of the data", to({ nodes: nodes / 10 }, "peakBytes"), 12],
    ];
  }

  /** A metric that was not measured is NaN. */
  #mediansOf(row: Row): Record<Metric, number> {
    const rounds = this.#rows.get(keyOf(row))?.rounds ?? [];
    const medians = COLUMNS.map(([metric]) => [
      metric,
      median(rounds.flatMap((round) => round[metric] ?? [])),
    ]);
    return Object.fromEntries(medians) as Record<Metric, number>;
  }
}

function keyOf({ side, nodes, step }: Row): string {
  return `${side} ${nodes} ${step}`;
}
