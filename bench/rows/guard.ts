/**
 * The guard against a slower server. It compares the ratio of processor time per operation,
 * Ensemble to ZooKeeper, with the one in `baseline.json`. Noise moves single rounds, and
 * slower code moves all. So a row fails only if every one of its rounds is above the limit.
 */
import { BaselineFile } from "../baseline-file.ts";
import { serverCpuUsPerOp } from "../loads/meter.ts";
import { formatShort } from "../numbers.ts";
import { BUSY_SHARE, doubtsOf, summaryOf, type RowResult } from "../report.ts";
import type { Row } from "./rows.ts";

/** Ratios by the names of rows. */
type Baseline = Readonly<Record<string, unknown>>;

export const baselineFile = new BaselineFile<unknown>("bench/rows/baseline.json");

const COLUMN = "CPU ÷ ZK";
const FACTOR_MAX = 1.3;
/** Other work on the machine shifts the ratio in all rounds alike, so it widens the limit. */
const BUSY_FACTOR_MAX = 2;

export class Guard {
  readonly #recorded = new Map<string, number>();

  /** @throws Error if `baseline` has no ratio for one of `rows`. */
  constructor(baseline: Baseline, rows: readonly Row[]) {
    for (const { name } of rows) {
      const ratio = baseline[name];
      if (typeof ratio !== "number" || !(ratio > 0)) {
        throw new Error(
          `Cannot guard ${name}: ${baselineFile.name} has no ratio for it. ` +
            `Record one with "npm run bench -- --rows ${name} --record".`,
        );
      }
      this.#recorded.set(name, ratio);
    }
  }

  /** Returns true as soon as one round is within its limit. */
  passes(result: RowResult): boolean {
    return this.#pairRounds(result).some(({ ratio, limit }) => ratio <= limit);
  }

  /** Returns the verdict on a row, with its reasons. */
  describe(result: RowResult): string {
    const rounds = this.#pairRounds(result).map(
      ({ ratio, limit, isBusy }) =>
        `${formatShort(ratio)} (limit ${formatShort(limit)}${isBusy ? ", BUSY machine" : ""})`,
    );
    return `${result.row.name} ${this.passes(result) ? "passes" : "FAILS"}: ${COLUMN} is ${rounds.join(", ")}`;
  }

  #pairRounds({ row, series }: RowResult) {
    const roundsOf = (name: string) => series.find(({ side }) => side === name)?.rounds ?? [];
    const recorded = this.#recorded.get(row.name) ?? NaN;
    return roundsOf("ours").map((ours, round) => {
      const apache = roundsOf("apache")[round]!;
      const isBusy = Math.max(ours.othersCpuShare, apache.othersCpuShare) > BUSY_SHARE;
      const limit = recorded * (isBusy ? BUSY_FACTOR_MAX : FACTOR_MAX);
      return { ratio: serverCpuUsPerOp(ours) / serverCpuUsPerOp(apache), limit, isBusy };
    });
  }
}

/** Returns the ratios of the rows that were measured beside ZooKeeper, without any doubt. */
export function ratiosOf(results: readonly RowResult[]): Baseline {
  const ratios = results.flatMap((result) => {
    const [ours, apache] = [summaryOf(result, "ours"), summaryOf(result, "apache")];
    if (ours === undefined || apache === undefined || doubtsOf(result).length > 0) return [];
    const ratio = ours.serverCpuUsPerOp / apache.serverCpuUsPerOp;
    return [[result.row.name, Number(ratio.toPrecision(3))] as const];
  });
  return Object.fromEntries(ratios);
}
